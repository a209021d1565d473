package main

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"go.etcd.io/etcd/api/v3/mvccpb"
	clientv3 "go.etcd.io/etcd/client/v3"
)

// A replay follows the lock's queue through the history of the cluster.
type replay struct {
	queue        []string // The oldest key comes first.
	count        int
	ours, theirs int // These count the increments of each kind of contender.
}

// checkHistory checks that only the owner of the lock wrote, and that no increment was lost.
func checkHistory(client *clientv3.Client) error {
	ctx, cancel := context.WithTimeout(context.Background(), stepTimeout)
	defer cancel()
	if _, err := client.Put(ctx, "end", ""); err != nil {
		return err
	}
	var r replay
	for response := range client.Watch(ctx, "", clientv3.WithPrefix(), clientv3.WithRev(1)) {
		for _, event := range response.Events {
			if string(event.Kv.Key) == "end" {
				return r.report()
			}
			if err := r.apply(event); err != nil {
				return fmt.Errorf("revision %d: %w", event.Kv.ModRevision, err)
			}
		}
	}
	return fmt.Errorf("the history is incomplete")
}

func (r *replay) apply(event *clientv3.Event) error {
	key := string(event.Kv.Key)
	switch {
	case strings.HasPrefix(key, "lock/") && event.Type == mvccpb.DELETE:
		r.queue = slices.DeleteFunc(r.queue, func(other string) bool { return other == key })
	case strings.HasPrefix(key, "lock/") && event.Kv.Version == 1:
		r.queue = append(r.queue, key)
	case key == "late":
		return r.checkOwner(string(event.Kv.Value))
	case key == "count" && event.Kv.Version > 1:
		count, writer := parseCount(event.Kv.Value)
		if r.count++; count != r.count {
			return fmt.Errorf("%s wrote %d instead of %d", writer, count, r.count)
		}
		// Only the keys of C++ contenders have a serial number.
		if strings.Contains(writer, "-") {
			r.ours++
		} else {
			r.theirs++
		}
		return r.checkOwner(writer)
	}
	return nil
}

func (r *replay) checkOwner(writer string) error {
	if len(r.queue) == 0 || r.queue[0] != writer {
		return fmt.Errorf("%s wrote while the queue was %q", writer, r.queue)
	}
	return nil
}

func (r *replay) report() error {
	if r.ours == 0 || r.theirs == 0 {
		return fmt.Errorf("no contention: %d increments by C++, %d by Go", r.ours, r.theirs)
	}
	fmt.Printf("%d increments by C++ and %d by Go: none was lost, and each writer owned the lock\n", r.ours, r.theirs)
	return nil
}
