package main

import (
	"context"
	"fmt"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"etcdpp/tests/compat/internal/wait"
)

// checkElection passes the leadership from Go to C++ and back, with an observer of each kind.
func checkElection(client *clientv3.Client, program string) error {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	session, err := concurrency.NewSession(client)
	if err != nil {
		return err
	}
	defer session.Close()
	election := concurrency.NewElection(session, "election")
	if err := election.Campaign(ctx, "go 1"); err != nil {
		return err
	}
	observed := election.Observe(ctx)
	w, err := startWorker(program, append([]string{"elect"}, client.Endpoints()...)...)
	if err != nil {
		return err
	}
	defer w.kill()

	won := make(chan error, 1)
	nextStep := func() error { _, err := fmt.Fprintln(w.input); return err }
	steps := []struct {
		act    func() error
		leader string
	}{
		{func() error { return waitForCandidates(ctx, client, 2) }, "go 1"},
		{func() error { return election.Resign(ctx) }, "c++ 1"},
		{func() error {
			go func() { won <- election.Campaign(ctx, "go 2") }()
			if err := waitForCandidates(ctx, client, 2); err != nil {
				return err
			}
			return nextStep()
		}, "c++ 2"},
		{func() error {
			if len(won) != 0 {
				return fmt.Errorf("Go's campaign ended while C++ was the leader")
			}
			return nextStep()
		}, "go 2"},
	}
	for _, step := range steps {
		if err := step.act(); err != nil {
			return err
		}
		ours, err := w.expect("leader")
		if err != nil {
			return err
		}
		theirs := <-observed
		if ours != step.leader || len(theirs.Kvs) != 1 || string(theirs.Kvs[0].Value) != step.leader {
			return fmt.Errorf("the leader is %q, but C++ saw %q and Go %v", step.leader, ours, theirs.Kvs)
		}
	}
	if err := <-won; err != nil {
		return err
	}
	fmt.Println("the leadership passed from Go to C++ and back, and both observers saw each value")
	return nil
}

func waitForCandidates(ctx context.Context, client *clientv3.Client, count int64) error {
	return wait.Until(stepTimeout, 10*time.Millisecond, func() error {
		found, err := client.Get(ctx, "election/", clientv3.WithPrefix())
		if err == nil && found.Count != count {
			return fmt.Errorf("%d candidates instead of %d", found.Count, count)
		}
		return err
	})
}
