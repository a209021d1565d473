package main

import (
	"context"
	"errors"
	"slices"
	"syscall"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"etcdpp/tests/compat/internal/cluster"
)

// fault disturbs the cluster. It leaves a quorum running, and returns the function that repairs
// the remainder. `used` is the member that has served the client so far, `other` another one.
type fault struct {
	name  string
	begin func(c *cluster.Cluster, used, other *cluster.Member) (repair func() error, err error)
}

var faults = []fault{
	{"kill the member in use", func(_ *cluster.Cluster, used, _ *cluster.Member) (func() error, error) {
		return restarter(used), used.Kill()
	}},
	{"stop the member in use", func(_ *cluster.Cluster, used, _ *cluster.Member) (func() error, error) {
		return restarter(used), used.Stop()
	}},
	{"pause the member in use", func(_ *cluster.Cluster, used, _ *cluster.Member) (func() error, error) {
		return pause(used)
	}},
	{"pause another member", func(_ *cluster.Cluster, _, other *cluster.Member) (func() error, error) {
		return pause(other)
	}},
	{"restart all members", func(c *cluster.Cluster, _, _ *cluster.Member) (func() error, error) {
		c.Close()
		for _, member := range c.Members {
			if err := member.Start(); err != nil {
				return nil, err
			}
		}
		return func() error { return nil }, c.WaitReady()
	}},
}

func restarter(member *cluster.Member) func() error {
	return func() error { return member.StartReady(cluster.ReadyWithin) }
}

func pause(member *cluster.Member) (func() error, error) {
	err := syscall.Kill(member.Pid(), syscall.SIGSTOP)
	time.Sleep(100 * time.Millisecond) // The signal takes effect asynchronously.
	return func() error { return syscall.Kill(member.Pid(), syscall.SIGCONT) }, err
}

// disturb begins the fault, and waits until the client is served again.
func (p *play) disturb(f fault) (repair func() error, err error) {
	used, err := p.memberInUse()
	if err != nil {
		return nil, err
	}
	members := p.three.Members
	other := (used + 1 + p.random.Intn(len(members)-1)) % len(members)
	if repair, err = f.begin(p.three, members[used], members[other]); err != nil {
		return nil, err
	}
	for _, pair := range p.streams {
		pair.noteFault()
	}
	return repair, p.proxied.awaitService()
}

func (p *play) memberInUse() (used int, err error) {
	err = p.proxied.as("root", callTimeout, func(ctx context.Context) error {
		status, err := p.proxied.Maintenance.Status(ctx, &pb.StatusRequest{})
		used = slices.Index(p.memberIDs, status.GetHeader().GetMemberId())
		return err
	})
	if err == nil && used < 0 {
		err = errors.New("the status is not that of a member")
	}
	return used, err
}
