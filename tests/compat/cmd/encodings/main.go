// Command encodings sends requests in unusual but legal encodings through our member of a cluster
// that also has a member of Go's etcd and one of its last release. No request may be refused for
// its encoding, and all members must end with the same keys, leases, users and roles.
package main

import (
	"errors"
	"flag"
	"fmt"
	"math/rand"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"etcdpp/tests/compat/internal/cluster"
	"etcdpp/tests/compat/internal/repo"
	"etcdpp/tests/compat/internal/report"
)

// roundSize is the number of requests between two comparisons of HashKV. A compaction follows
// each comparison, so it cannot hide a difference.
const roundSize = 2000

type options struct {
	repo.Paths
	requests int
	seed     int64
	oddities []oddity
}

func main() {
	o := options{oddities: allOddities}
	o.AddFlags("encodings")
	flag.IntVar(&o.requests, "requests", 100_000, "how many to send")
	flag.Int64Var(&o.seed, "seed", 1, "of the requests and their encodings")
	flag.Func("only", fmt.Sprint("use only one of ", allOddities), func(name string) error {
		if !slices.Contains(allOddities, oddity(name)) {
			return errors.New("no such kind of encoding")
		}
		o.oddities = []oddity{oddity(name)}
		return nil
	})
	flag.Parse()
	o.MustExist()

	all := report.New()
	all.Outcome(fmt.Sprintf("seed-%d", o.seed), fmt.Sprint(o.requests, " requests"), run(o))
	os.Exit(all.Close())
}

func run(o options) error {
	c, err := cluster.Start(cluster.Config{
		Folder:   o.Work,
		Binaries: []string{o.Etcd, o.GoEtcd(), filepath.Join(o.Reference, "etcd-last-release")},
		Args:     []string{"--bcrypt-cost=4"},
	})
	if err != nil {
		return err
	}
	defer c.Close()
	if err := printVersions(c); err != nil {
		return err
	}
	s, err := newSender(c.Members[0].Endpoint(), o.oddities, rand.New(rand.NewSource(o.seed)))
	if err != nil {
		return err
	}
	defer s.raw.Close()
	for sent := 0; sent < o.requests; {
		count := min(roundSize, o.requests-sent)
		sent += count
		if err := round(c, s, count); err != nil {
			return errors.Join(fmt.Errorf("within %d requests: %w", sent, err), exited(c))
		}
	}
	if err := errors.Join(s.switchAuth(), s.checkCounts()); err != nil {
		return err
	}
	return c.CompareBuckets("key", "lease", "auth", "authUsers", "authRoles")
}

func round(c *cluster.Cluster, s *sender, count int) error {
	if err := s.sendRandom(count); err != nil {
		return err
	}
	if err := exited(c); err != nil {
		return errors.New("a member has exited")
	}
	if err := c.Agree(); err != nil {
		return fmt.Errorf("the members do not come to the same revision and hash: %w", err)
	}
	return s.compact()
}

func printVersions(c *cluster.Cluster) error {
	var all []string
	for _, member := range c.Members {
		versions, err := member.Versions()
		if err != nil {
			return err
		}
		all = append(all, member.Name+" "+versions.Server)
	}
	fmt.Printf("  members: %s; requests go to m0\n", strings.Join(all, ", "))
	return nil
}

// exited names the members that are no longer running.
func exited(c *cluster.Cluster) error {
	var all []error
	for _, member := range c.Members {
		if !member.Running() {
			all = append(all, fmt.Errorf("%s has exited: see %s", member.Name, member.LogPath))
		}
	}
	return errors.Join(all...)
}
