package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	history     = 145_000
	busyKeys    = 14_500
	quietEvents = 10
)

// writeHistory rewrites the busy keys, and changes the quiet prefix after each tenth of that. It
// returns the first revision.
func (b *bench) writeHistory(changes int) int64 {
	const writers, puts = 50, 10
	first := must(b.client.Get(b.ctx, "none")).Header.Revision + 1
	value := strings.Repeat("v", 256)
	put := func(n int) clientv3.Op { return clientv3.OpPut(fmt.Sprint("busy/", n%busyKeys), value) }
	for part := range quietEvents {
		inParallel(writers, func(writer int) {
			for n := writer * puts; n < changes/quietEvents; n += writers * puts {
				b.txn(n, puts, put)
			}
		})
		must(b.client.Put(b.ctx, fmt.Sprint("quiet/", part), value))
	}
	return first
}

// besideWriter runs work while another client writes 200 keys a second.
func (b *bench) besideWriter(work func()) {
	writer := b.connect(b.endpoint)
	defer writer.Close()
	stop := make(chan struct{})
	go func() {
		for ticks := time.Tick(5 * time.Millisecond); ; {
			select {
			case <-stop:
				return
			case <-ticks:
				must(writer.Put(b.ctx, "other", "v"))
			}
		}
	}()
	time.Sleep(time.Second)
	work()
	stop <- struct{}{}
}

func receive(watch clientv3.WatchChan, events int) {
	got := 0
	for response := range watch {
		if got += len(response.Events); got >= events {
			break
		}
	}
	expect("events", got, events)
}

func (b *bench) resumeQuiet(title string, from int64) {
	b.measure(title, 3, func() {
		ctx, cancel := context.WithCancel(b.ctx)
		defer cancel()
		receive(b.client.Watch(ctx, "quiet/", clientv3.WithPrefix(), clientv3.WithRev(from)), quietEvents)
	})
}

func (b *bench) resume() {
	from := b.writeHistory(history)
	clients := make([]*clientv3.Client, 16)
	for i := range clients {
		clients[i] = b.connect(b.endpoint)
		defer clients[i].Close()
	}
	b.besideWriter(func() {
		b.resumeQuiet("a quiet prefix resumes 145,000 changes back", from)
		b.measure("500 single keys resume that far back", 1, func() {
			inParallel(500, func(n int) {
				client, key := clients[n%len(clients)], fmt.Sprint("busy/", n*29)
				receive(client.Watch(b.ctx, key, clientv3.WithRev(from)), history/busyKeys)
			})
		})
	})
}

func (b *bench) resumeFar() {
	from := b.writeHistory(10 * history)
	b.besideWriter(func() { b.resumeQuiet("a quiet prefix resumes 1,450,000 changes back", from) })
}
