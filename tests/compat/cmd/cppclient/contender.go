package main

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// Both kinds of contender use this TTL.
const ttl = 2 * time.Second

// contend increments the counter under the lock, until the process is killed.
func contend(endpoints []string) error {
	client, err := connect(endpoints)
	if err != nil {
		return err
	}
	pause := make(chan os.Signal, 1)
	signal.Notify(pause, syscall.SIGUSR1)
	fmt.Println("started")
	for {
		session, err := concurrency.NewSession(client, concurrency.WithTTL(int(ttl.Seconds())))
		if err != nil {
			continue
		}
		// After any error the key's state is unknown, and only a new session is safe.
		for ownOnce(session, pause) == nil {
		}
		_ = session.Close()
	}
}

func ownOnce(session *concurrency.Session, pause <-chan os.Signal) error {
	ctx, cancel := context.WithTimeout(session.Ctx(), 10*time.Second)
	defer cancel()
	mutex := concurrency.NewMutex(session, "lock")
	if err := mutex.Lock(ctx); err != nil {
		return err
	}
	select {
	case <-pause:
		fmt.Println("pausing", mutex.Key())
		_ = syscall.Kill(os.Getpid(), syscall.SIGSTOP)
		time.Sleep(100 * time.Millisecond) // The signal may stop this thread a moment later.
	default:
	}
	current, err := session.Client().Get(ctx, "count")
	if err != nil {
		return err
	}
	count, _ := parseCount(current.Kvs[0].Value)
	increment := clientv3.OpPut("count", fmt.Sprintf("%d %s", count+1, mutex.Key()))
	if _, err := session.Client().Txn(ctx).If(mutex.IsOwner()).Then(increment).Commit(); err != nil {
		return err
	}
	return mutex.Unlock(ctx)
}

// The counter's value is its number and the key of the contender that wrote it.
func parseCount(value []byte) (count int, writer string) {
	_, _ = fmt.Sscan(string(value), &count, &writer)
	return count, writer
}
