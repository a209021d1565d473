package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"etcdpp/tests/compat/internal/cluster"
	"etcdpp/tests/compat/internal/wait"
)

var lives = []life{
	{name: "one", members: 1, args: []string{"--snapshot-count=100"}, live: liveAlone},
	{name: "full", members: 1, args: []string{"--quota-backend-bytes=16000000"}, live: runOutOfSpace},
	{name: "slow", members: 1, args: []string{"--warning-apply-duration=1ns", "--warning-unary-request-duration=1ns"}, live: beSlow},
	{name: "down", members: 1, live: goDown},
	{name: "refused", members: 1, live: refuseChanges, before: manyDescriptors},
	{name: "three", members: 3, args: []string{"--snapshot-count=100", "--snapshot-catchup-entries=50", "--unsafe-no-fsync"}, live: liveTogether},
}

// A cluster of three: members come and go, one is caught up by a snapshot, each kind of change of leader happens.
func liveTogether(c *cluster.Cluster) error {
	steps := []struct {
		name string
		do   func(*cluster.Cluster) error
	}{
		{"a member of another cluster", callFromStranger},
		{"a learner that becomes a voter", growByOne},
		{"a snapshot to a slow follower", catchUp},
		{"moving the leadership", moveLeader},
		{"a leader that is killed", killLeader},
		{"removing a member", removeOne},
		{"the end", stopAll},
	}
	for _, one := range steps {
		if err := one.do(c); err != nil {
			return fmt.Errorf("%s: %w", one.name, err)
		}
	}
	return nil
}

// The member begins with four fifths of its file descriptors in use. Bash has room for 255.
const manyDescriptors = `ulimit -n 250
for number in {10..209}; do eval "exec $number</dev/null"; done`

// A cluster that waits for its second member takes no third one, and keeps its first.
func refuseChanges(c *cluster.Cluster) error {
	member := c.Members[0]
	id, err := member.ID()
	if err != nil {
		return err
	}
	return errors.Join(
		member.Do(func(ctx context.Context, one *clientv3.Client) error {
			if _, err := one.MemberAdd(ctx, []string{"http://127.0.0.1:1"}); err != nil {
				return err
			}
			_, added := one.MemberAdd(ctx, []string{"http://127.0.0.1:2"})
			_, removed := one.MemberRemove(ctx, id)
			return errors.Join(refused(added, "not enough started members"), refused(removed, "not enough started members"))
		}),
		member.Stop())
}

func callFromStranger(c *cluster.Cluster) error {
	request, err := http.NewRequest(http.MethodPost, c.Members[0].PeerURL+"/raft", http.NoBody)
	if err != nil {
		return err
	}
	for name, value := range map[string]string{"X-Server-From": "1234567890abcdef", "X-Server-Version": "3.7.5",
		"X-Min-Cluster-Version": "3.0.0", "X-Etcd-Cluster-ID": "1234567890abcdef"} {
		request.Header.Set(name, value)
	}
	answer, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	if answer.StatusCode != http.StatusPreconditionFailed {
		return fmt.Errorf("a stranger was answered %s", answer.Status)
	}
	return nil
}

// change asks until the members do it: they take a change only after they have been connected for five seconds, and a
// promotion only once the learner has caught up.
func change(member *cluster.Member, work func(context.Context, *clientv3.Client) error) error {
	return wait.Until(cluster.ReadyWithin, 500*time.Millisecond, func() error { return member.Do(work) })
}

func growByOne(c *cluster.Cluster) error {
	first := c.Members[0]
	added, err := c.NewMember(first.Binary)
	if err != nil {
		return err
	}
	var id uint64
	if err := change(first, func(ctx context.Context, one *clientv3.Client) error {
		answer, err := one.MemberAddAsLearner(ctx, []string{added.PeerURL})
		if err == nil {
			id = answer.Member.ID
		}
		return err
	}); err != nil {
		return err
	}
	early := first.Do(func(ctx context.Context, one *clientv3.Client) error {
		_, err := one.MemberPromote(ctx, id)
		return err
	})
	if err := refused(early, "in sync with leader"); err != nil {
		return err
	}
	c.Members = append(c.Members, added)
	added.Args = append(added.Args, c.InitialCluster(), "--initial-cluster-state=existing")
	if err := added.StartReady(cluster.ReadyWithin); err != nil {
		return err
	}
	if err := change(first, func(ctx context.Context, one *clientv3.Client) error {
		_, err := one.MemberPromote(ctx, id)
		return err
	}); err != nil {
		return err
	}
	return change(first, func(ctx context.Context, one *clientv3.Client) error {
		_, err := one.MemberUpdate(ctx, id, []string{added.PeerURL, "http://127.0.0.1:1"})
		return err
	})
}

// follower is a member that does not lead, and leader the one that does.
func roles(c *cluster.Cluster) (leader, follower *cluster.Member, err error) {
	place, err := c.Leader()
	if err != nil {
		return nil, nil, err
	}
	return c.Members[place], c.Members[(place+1)%len(c.Members)], nil
}

func catchUp(c *cluster.Cluster) error {
	leader, slow, err := roles(c)
	if err != nil {
		return err
	}
	if err := slow.Kill(); err != nil {
		return err
	}
	if err := leader.Do(write(300)); err != nil {
		return err
	}
	if err := slow.StartReady(cluster.ReadyWithin); err != nil {
		return err
	}
	return slow.WaitLog("applied snapshot", cluster.ReadyWithin)
}

func moveLeader(c *cluster.Cluster) error {
	leader, next, err := roles(c)
	if err != nil {
		return err
	}
	id, err := next.ID()
	if err != nil {
		return err
	}
	return leader.Do(func(ctx context.Context, one *clientv3.Client) error {
		_, err := one.MoveLeader(ctx, id)
		return err
	})
}

func killLeader(c *cluster.Cluster) error {
	leader, other, err := roles(c)
	if err != nil {
		return err
	}
	if err := leader.Kill(); err != nil {
		return err
	}
	if err := change(other, write(1)); err != nil {
		return err
	}
	return leader.StartReady(cluster.ReadyWithin)
}

func removeOne(c *cluster.Cluster) error {
	_, gone, err := roles(c)
	if err != nil {
		return err
	}
	id, err := gone.ID()
	if err != nil {
		return err
	}
	leader, _, err := roles(c)
	if err != nil {
		return err
	}
	if err := change(leader, func(ctx context.Context, one *clientv3.Client) error {
		_, err := one.MemberRemove(ctx, id)
		return err
	}); err != nil {
		return err
	}
	_, err = gone.WaitExit(cluster.ReadyWithin)
	return err
}

func stopAll(c *cluster.Cluster) error {
	var all error
	for _, member := range c.Members {
		all = errors.Join(all, member.Stop())
	}
	return all
}
