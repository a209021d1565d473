package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"etcdpp/tests/compat/internal/cluster"
	"etcdpp/tests/compat/internal/wait"
)

// lagging is the place of the member that is asked. The other two take turns as the leader.
const lagging = 2

const afterSnapshot = "after the snapshot"

type stage struct {
	name     string
	enter    func(*life) error
	isInStep bool // The member can answer writes and linearizable reads.
}

var stages = []stage{
	{"in step", (*life).fill, true},
	{"behind by log", (*life).fallBehind, false},
	{"caught up by log", (*life).receiveEntries, true},
	{"waiting for a snapshot", (*life).needSnapshot, false},
	{afterSnapshot, (*life).receiveSnapshot, false},
	{"after the next entry", (*life).writeOnce, true},
	{"after a restart", (*life).restart, true},
	{"without a leader", (*life).loseQuorum, false},
}

// life is one cluster on its way through the stages.
type life struct {
	*cluster.Cluster
	network network
	ids     []uint64
	leader  int
	// These are the leader's status when the member fell behind, and its status in this stage.
	old, current *clientv3.StatusResponse
}

// observe returns the fields of each stage that it has reached.
func observe(binary, folder string) (seen []fields, err error) {
	l := &life{}
	defer l.network.close()
	l.Cluster, err = cluster.Start(cluster.Config{
		Folder:   folder,
		Binaries: slices.Repeat([]string{binary}, 3),
		Args: []string{"--snapshot-count=10", "--snapshot-catchup-entries=50",
			"--election-timeout=2000", "--strict-reconfig-check=false", "--bcrypt-cost=4"},
		PeerURL: l.network.open,
	})
	if err != nil {
		return nil, err
	}
	defer l.Close()
	for _, member := range l.Members {
		id, err := member.ID()
		if err != nil {
			return nil, err
		}
		l.ids = append(l.ids, id)
	}
	l.network.laggingID.Store(l.ids[lagging])
	for _, stage := range stages {
		if err := stage.enter(l); err != nil {
			return seen, fmt.Errorf("%s: %w", stage.name, err)
		}
		found, err := l.askAll(binary, folder, stage.isInStep)
		if err != nil {
			return seen, fmt.Errorf("%s: %w", stage.name, err)
		}
		seen = append(seen, found)
	}
	return seen, nil
}

func eventually(check func() error) error {
	return wait.Until(cluster.ReadyWithin, 20*time.Millisecond, check)
}

// await waits until the lagging member's status fulfils the condition.
func (l *life) await(what string, holds func(*clientv3.StatusResponse) bool) error {
	return eventually(func() error {
		status, err := l.Members[lagging].Status()
		if err == nil && !holds(status) {
			err = fmt.Errorf("the member does not %s: %v", what, status)
		}
		return err
	})
}

func (l *life) awaitInStep() error {
	return l.await("catch up", func(status *clientv3.StatusResponse) bool {
		var err error
		l.current, err = l.Members[l.leader].Status()
		return err == nil && cluster.HasStorageVersion(status) &&
			status.Leader == l.ids[l.leader] && status.RaftAppliedIndex == l.current.RaftIndex
	})
}

func (l *life) lead(next int) error {
	l.leader = next
	return eventually(func() error {
		leader, err := l.Leader()
		if err != nil || leader == next {
			return err
		}
		err = l.Members[leader].Do(func(ctx context.Context, c *clientv3.Client) error {
			_, err := c.MoveLeader(ctx, l.ids[next])
			return err
		})
		return errors.Join(errors.New("another member leads"), err)
	})
}

func (l *life) write(count int) error {
	leader := l.Members[l.leader]
	err := leader.DoWithin(time.Minute, func(ctx context.Context, c *clientv3.Client) (err error) {
		for i := 0; i < count && err == nil; i++ {
			_, err = c.Put(ctx, "other", "value")
		}
		return err
	})
	if err == nil {
		l.current, err = leader.Status()
	}
	return err
}

func (l *life) fill() error {
	if err := l.lead(0); err != nil {
		return err
	}
	err := l.Members[l.leader].Do(func(ctx context.Context, c *clientv3.Client) error {
		grant := &pb.LeaseGrantRequest{ID: lease, TTL: 3600}
		_, granted := pb.NewLeaseClient(c.ActiveConnection()).LeaseGrant(ctx, grant)
		_, first := c.Put(ctx, "other", "value")
		_, second := c.Put(ctx, key, "value")
		_, compacted := c.Compact(ctx, keyRevision-1)
		return errors.Join(granted, first, second, compacted)
	})
	// Each of Go's members raises its storage version on a timer, and a snapshot has the leader's.
	for _, member := range l.Members {
		err = errors.Join(err, member.AwaitStorageVersion())
	}
	return errors.Join(err, l.awaitInStep())
}

// missWrites lets the member hear the heartbeats of a new leader, but none of its entries.
func (l *life) missWrites(count int) error {
	if err := l.awaitInStep(); err != nil {
		return err
	}
	l.old = l.current
	l.network.dropsEntries.Store(true)
	if err := errors.Join(l.lead(1-l.leader), l.write(count)); err != nil {
		return err
	}
	return l.await("follow the new leader", func(status *clientv3.StatusResponse) bool {
		return status.Leader == l.ids[l.leader]
	})
}

func (l *life) fallBehind() error { return l.missWrites(2) }

func (l *life) receiveEntries() error {
	l.network.dropsEntries.Store(false)
	err := l.awaitInStep()
	if l.network.sawSnapshot.Load() {
		return errors.New("the leader has sent a snapshot")
	}
	return err
}

func (l *life) needSnapshot() error {
	l.network.holdsSnapshots.Store(true)
	if err := l.missWrites(250); err != nil {
		return err
	}
	l.network.dropsEntries.Store(false)
	return eventually(func() error {
		if !l.network.sawSnapshot.Load() {
			return errors.New("the leader sends no snapshot")
		}
		return nil
	})
}

func (l *life) receiveSnapshot() error {
	l.network.holdsSnapshots.Store(false)
	return l.await("install the snapshot", func(status *clientv3.StatusResponse) bool {
		installing, err := l.Members[lagging].Metric("etcd_server_snapshot_apply_in_progress_total")
		return err == nil && installing == "0" &&
			status.Header.Revision == l.current.Header.Revision
	})
}

func (l *life) writeOnce() error { return errors.Join(l.write(1), l.awaitInStep()) }

// The member misses a change of the leader while it is down.
func (l *life) restart() error {
	member := l.Members[lagging]
	if err := l.awaitInStep(); err != nil {
		return err
	}
	l.old = l.current
	if err := member.Kill(); err != nil {
		return err
	}
	next := 1 - l.leader
	err := l.Members[l.leader].Do(func(ctx context.Context, c *clientv3.Client) error {
		_, err := c.MoveLeader(ctx, l.ids[next])
		return err
	})
	if err != nil {
		return err
	}
	l.leader = next
	return errors.Join(member.StartReady(cluster.ReadyWithin), l.writeOnce())
}

func (l *life) loseQuorum() error {
	if err := errors.Join(l.awaitInStep(), l.Members[0].Kill(), l.Members[1].Kill()); err != nil {
		return err
	}
	return l.await("lose its leader", func(status *clientv3.StatusResponse) bool {
		return status.Leader == 0
	})
}
