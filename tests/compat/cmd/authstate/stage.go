package main

import "etcdpp/tests/compat/internal/cluster"

// ours is the place of the server under test among the members.
const ours = 1

// stage is a cluster of a Go member, one of ours and another Go member.
type stage struct {
	*cluster.Cluster
	asked []*cluster.Member // those that take requests
}

func startStage(o options, folder string) (*stage, error) {
	c, err := cluster.Start(cluster.Config{
		Folder:   folder,
		Binaries: []string{o.GoEtcd(), o.Etcd, o.GoEtcd()},
		Args:     []string{"--snapshot-count=20", "--snapshot-catchup-entries=5", "--bcrypt-cost=4"},
	})
	if err != nil {
		return nil, err
	}
	s := &stage{Cluster: c}
	for i, member := range c.Members {
		if i != ours || o.ask == "all" {
			s.asked = append(s.asked, member)
		}
	}
	return s, nil
}
