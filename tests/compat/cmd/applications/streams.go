package main

import (
	"cmp"
	"context"
	"errors"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// The judge puts "old" there before the streams open, and other values after the calls begin.
	watchedKey = "watched"
	// Such a lease is renewed during a trouble of 20 s, and outlasts it.
	renewedTTL = 48
)

var errClosed = errors.New("the channel is closed")

// watch succeeds with the first new event.
func watch(wantsProgress bool) program {
	return func(ctx context.Context, a *application) error {
		watcher := clientv3.NewWatcher(a.Client) // The copies must not share a stream.
		defer watcher.Close()
		options := []clientv3.OpOption{clientv3.WithCreatedNotify()}
		if wantsProgress {
			options = append(options, clientv3.WithProgressNotify())
		}
		for response := range watcher.Watch(ctx, watchedKey, options...) {
			switch {
			case response.Err() != nil:
				return response.Err()
			case response.Created:
				a.isOpen()
			case len(response.Events) == 0:
				if !wantsProgress {
					a.remark("a response without events")
				}
			case string(response.Events[0].Kv.Value) == "old":
				a.remark("an event from before the watch")
			default:
				return nil
			}
		}
		return cmp.Or(ctx.Err(), errClosed)
	}
}

// keepAlive succeeds with the first renewal after the calls have begun.
func keepAlive(ctx context.Context, a *application) error {
	lessor := clientv3.NewLease(a.Client) // The copies must not share a stream.
	defer lessor.Close()
	renewals, err := lessor.KeepAlive(ctx, a.lease)
	if err != nil {
		return err
	}
	for range renewals {
		a.isOpen()
		select {
		case <-a.calls:
			return nil
		default:
		}
	}
	return cmp.Or(ctx.Err(), errClosed)
}

var streams = map[string]program{
	"Watch":               watch(false),
	"Watch with progress": watch(true),
	"KeepAlive":           keepAlive,
}
