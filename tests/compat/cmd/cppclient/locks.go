package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"etcdpp/tests/compat/internal/cluster"
	"etcdpp/tests/compat/internal/wait"
)

// A contest is a cluster with two contenders of each kind.
type contest struct {
	cluster       *cluster.Cluster
	client        *clientv3.Client
	ours, theirs  []*worker
	kills, pauses int
	outlived      int // After this many pauses the key still existed.
}

func checkLocks(o options) (err error) {
	c := &contest{}
	config := cluster.Config{Folder: o.Work, Binaries: []string{o.Etcd, o.Etcd, o.Etcd}}
	if c.cluster, err = cluster.Start(config); err != nil {
		return err
	}
	defer c.cluster.Close()
	if c.client, err = connect(c.cluster.Endpoints()); err != nil {
		return err
	}
	program := filepath.Join(o.build, "test-bin/etcd_lock_worker")
	if err := checkElection(c.client, program); err != nil {
		return fmt.Errorf("election: %w", err)
	}
	if err := c.run(program, o.rounds); err != nil {
		return err
	}
	fmt.Printf("%d members killed; %d pauses of an owner, of which %d were C++ owners past their TTL\n",
		c.kills, c.pauses, 2*o.rounds)
	fmt.Printf("each of those saw the loss at its first check; the key had outlived %d of them\n", c.outlived)
	return checkHistory(c.client)
}

func (c *contest) run(program string, rounds int) error {
	defer func() {
		for _, w := range append(c.ours, c.theirs...) {
			w.kill()
		}
	}()
	if err := c.startWorkers(program); err != nil {
		return err
	}
	for round := range rounds {
		ours, theirs := c.ours[round%2], c.theirs[round%2]
		for _, fault := range []func() error{
			func() error { return c.pauseUntilKeyIsGone(ours) },
			func() error { return c.restartMember(rand.IntN(3), nil) },
			func() error { return c.pauseDuringElection(ours) },
			func() error { return c.pauseGoOwner(theirs) },
			func() error { return c.restartLeader(nil) },
		} {
			if err := fault(); err != nil {
				return fmt.Errorf("round %d: %w", round+1, err)
			}
			time.Sleep(300 * time.Millisecond)
		}
	}
	return nil
}

func (c *contest) startWorkers(program string) error {
	if _, err := c.client.Put(context.Background(), "count", "0"); err != nil {
		return err
	}
	start := func(group *[]*worker, program, mode string) error {
		w, err := startWorker(program, append([]string{mode}, c.cluster.Endpoints()...)...)
		if err != nil {
			return err
		}
		*group = append(*group, w)
		_, err = w.expect("started")
		return err
	}
	for range 2 {
		if err := start(&c.ours, program, "lock"); err != nil {
			return err
		}
		if err := start(&c.theirs, os.Args[0], "go-contender"); err != nil {
			return err
		}
	}
	return nil
}

// restartMember kills a member, calls meanwhile if there is one, and starts the member again.
func (c *contest) restartMember(index int, meanwhile func() error) error {
	member := c.cluster.Members[index]
	if err := member.Kill(); err != nil {
		return err
	}
	c.kills++
	if meanwhile == nil {
		time.Sleep(rand.N(time.Second))
	} else if err := meanwhile(); err != nil {
		return err
	}
	return member.StartReady(cluster.ReadyWithin)
}

func (c *contest) restartLeader(meanwhile func() error) error {
	leader, err := c.cluster.Leader()
	if err != nil {
		return err
	}
	return c.restartMember(leader, meanwhile)
}

func (c *contest) pauseOwner(w *worker) (key string, err error) {
	c.pauses++
	w.signal(syscall.SIGUSR1)
	return w.expect("pausing")
}

func (c *contest) waitUntilGone(key string) error {
	return wait.Until(stepTimeout, 20*time.Millisecond, func() error {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		found, err := c.client.Get(ctx, key)
		if err == nil && found.Count != 0 {
			return fmt.Errorf("the key %s of a paused owner does not expire", key)
		}
		return err
	})
}

// resume reports whether the guard from before the pause still held.
func resume(w *worker) (earlier bool, err error) {
	w.signal(syscall.SIGCONT)
	line, err := w.expect("resumed")
	if err != nil {
		return false, err
	}
	var lost, fresh bool
	if _, err := fmt.Sscan(line, &lost, &earlier, &fresh); err != nil {
		return false, err
	}
	if !lost || fresh {
		return false, fmt.Errorf("after its TTL: is_lost() is %t, a guarded write succeeded: %t", lost, fresh)
	}
	return earlier, nil
}

func (c *contest) pauseUntilKeyIsGone(w *worker) error {
	key, err := c.pauseOwner(w)
	if err != nil {
		return err
	}
	if err := c.waitUntilGone(key); err != nil {
		return err
	}
	earlier, err := resume(w)
	if earlier {
		return fmt.Errorf("the guard of the expired key %s held", key)
	}
	return err
}

// A new leader extends all leases, so the key may still exist when the TTL has passed.
// checkHistory shows that a write with the earlier guard had no rival then.
func (c *contest) pauseDuringElection(w *worker) error {
	if _, err := c.pauseOwner(w); err != nil {
		return err
	}
	return c.restartLeader(func() error {
		time.Sleep(ttl + 10*time.Millisecond)
		earlier, err := resume(w)
		if earlier {
			c.outlived++
		}
		return err
	})
}

func (c *contest) pauseGoOwner(w *worker) error {
	key, err := c.pauseOwner(w)
	if err != nil {
		return err
	}
	defer w.signal(syscall.SIGCONT)
	return c.waitUntilGone(key)
}
