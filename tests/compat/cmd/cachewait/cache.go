package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"go.uber.org/zap"

	clientv3 "go.etcd.io/etcd/client/v3"
)

const (
	// askPause is the least time between two of the API server's requests for progress.
	askPause   = 100 * time.Millisecond
	writePause = 2 * time.Millisecond
	// readPause is the most that a reader rests between two reads.
	readPause = 30 * time.Millisecond
	resource  = "/registry/pods"
	other     = "/registry/leases/node"
)

// cache knows how far its watch is.
type cache struct {
	client *clientv3.Client
	ctx    context.Context
	asked  chan struct{} // a read has begun to wait

	mu       sync.Mutex
	changed  *sync.Cond
	revision int64
	waiting  int
	broken   error
}

// newCache must be followed, and asked for, until the context ends.
func newCache(ctx context.Context, endpoints []string) (*cache, error) {
	client, err := clientv3.New(clientv3.Config{
		Endpoints: endpoints, DialTimeout: 5 * time.Second, Logger: zap.NewNop(),
	})
	if err != nil {
		return nil, err
	}
	c := &cache{client: client, ctx: clientv3.WithRequireLeader(ctx), asked: make(chan struct{}, 1)}
	c.changed = sync.NewCond(&c.mu)
	return c, nil
}

// readThroughCache returns how long each read waited for the cache.
func readThroughCache(endpoints []string, readers int, lasts time.Duration) ([]time.Duration, error) {
	// Not a deadline: the server would get it too, and may report a timeout before ctx has ended.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	time.AfterFunc(lasts, cancel)
	c, err := newCache(ctx, endpoints)
	if err != nil {
		return nil, err
	}
	defer c.client.Close()

	var group sync.WaitGroup
	group.Go(c.follow)
	group.Go(c.ask)
	group.Go(c.write)
	var all []time.Duration
	for range readers {
		group.Go(func() {
			waits := c.read()
			c.mu.Lock()
			defer c.mu.Unlock()
			all = append(all, waits...)
		})
	}
	group.Wait()
	if c.broken == nil && len(all) == 0 {
		c.broken = errors.New("no read was answered")
	}
	return all, c.broken
}

// fail keeps the first error that is not the end of the measurement.
func (c *cache) fail(err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err != nil && c.ctx.Err() == nil && c.broken == nil {
		c.broken = err
	}
}

// follow watches the resource. An event of a revision that a notice or an event
// before it has covered is an error.
func (c *cache) follow() {
	options := []clientv3.OpOption{clientv3.WithPrefix(), clientv3.WithProgressNotify()}
	for response := range c.client.Watch(c.ctx, resource+"/", options...) {
		c.fail(response.Err())
		reached := int64(0)
		if response.IsProgressNotify() {
			reached = response.Header.Revision
		}
		c.mu.Lock()
		for _, event := range response.Events {
			if event.Kv.ModRevision <= c.revision && c.broken == nil {
				c.broken = fmt.Errorf("an event of %d came after a notice of %d", event.Kv.ModRevision, c.revision)
			}
			reached = event.Kv.ModRevision
		}
		c.revision = max(c.revision, reached)
		c.changed.Broadcast()
		c.mu.Unlock()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.changed.Broadcast()
}

// ask requests progress while a read waits.
func (c *cache) ask() {
	for {
		select {
		case <-c.ctx.Done():
			return
		case <-c.asked:
		}
		for c.isAwaited() && c.ctx.Err() == nil {
			c.fail(c.client.RequestProgress(c.ctx))
			time.Sleep(askPause)
		}
	}
}

func (c *cache) isAwaited() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.waiting > 0
}

// write changes another resource, and this one now and then.
func (c *cache) write() {
	for i := 0; c.ctx.Err() == nil; i++ {
		key := other
		if i%50 == 0 {
			key = resource + "/default/one"
		}
		_, err := c.client.Put(c.ctx, key, "renewed")
		c.fail(err)
		time.Sleep(writePause)
	}
}

func (c *cache) read() []time.Duration {
	var waits []time.Duration
	for {
		time.Sleep(rand.N(readPause))
		wait, done := c.readOnce()
		if !done {
			return waits
		}
		waits = append(waits, wait)
	}
}

// readOnce learns the newest revision and waits until the cache has reached it. It
// is false if that failed, or if the measurement ended before.
func (c *cache) readOnce() (time.Duration, bool) {
	newest, err := c.client.Get(c.ctx, resource)
	c.fail(err)
	if err != nil {
		return 0, false
	}
	begun := time.Now()
	reached := c.reach(newest.Header.Revision)
	return time.Since(begun), reached
}

// reach is false if the measurement ended before.
func (c *cache) reach(revision int64) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.waiting++
	defer func() { c.waiting-- }()
	for c.revision < revision {
		select {
		case c.asked <- struct{}{}:
		default:
		}
		if c.ctx.Err() != nil {
			return false
		}
		c.changed.Wait()
	}
	return true
}
