// Command workloads times single kinds of work through Go's client, for bench/e2e/workloads.py.
//
// It runs the named workloads in order against one server, checks their results, and prints their
// figures as JSON.
package main

import (
	"context"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const opsOfTxn = 100

type bench struct {
	ctx      context.Context
	endpoint string
	client   *clientv3.Client
	figures  map[string]float64
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func expect(what string, got, want int) {
	if got != want {
		log.Fatalf("got %d %s instead of %d", got, what, want)
	}
}

func inParallel(workers int, work func(worker int)) {
	var group sync.WaitGroup
	for worker := range workers {
		group.Go(func() { work(worker) })
	}
	group.Wait()
}

// connect returns a client whose connection is established.
func (b *bench) connect(endpoint string) *clientv3.Client {
	client := must(clientv3.New(clientv3.Config{Endpoints: []string{endpoint}, Logger: zap.NewNop()}))
	must(client.Get(b.ctx, "none"))
	return client
}

// measure records the median time of the runs.
func (b *bench) measure(title string, runs int, work func()) {
	times := make([]time.Duration, runs)
	for run := range times {
		began := time.Now()
		work()
		times[run] = time.Since(began)
	}
	slices.Sort(times)
	b.figures[title+", ms"] = times[runs/2].Seconds() * 1e3
}

// txn commits the operations for the numbers from first on.
func (b *bench) txn(first, count int, op func(number int) clientv3.Op) *clientv3.TxnResponse {
	ops := make([]clientv3.Op, count)
	for i := range ops {
		ops[i] = op(first + i)
	}
	return must(b.client.Txn(b.ctx).Then(ops...).Commit())
}

func (b *bench) fill(prefix string, keys, valueBytes int) {
	value := strings.Repeat("v", valueBytes)
	for first := 0; first < keys; first += opsOfTxn {
		b.txn(first, opsOfTxn, func(n int) clientv3.Op { return clientv3.OpPut(fmt.Sprint(prefix, n), value) })
	}
}

func (b *bench) txnsOfGets() {
	const keys = 20_000
	b.fill("read/", keys, 256)
	get := func(int) clientv3.Op { return clientv3.OpGet(fmt.Sprint("read/", rand.N(keys))) }
	b.measure("3,000 Txns of 100 Gets", 1, func() {
		inParallel(4, func(int) {
			for range 750 {
				expect("keys", len(b.txn(0, opsOfTxn, get).Responses[0].GetResponseRange().Kvs), 1)
			}
		})
	})
}

func (b *bench) farPuts() {
	far := b.connect(startRelay(b.endpoint, 10*time.Millisecond))
	defer far.Close()
	value := strings.Repeat("v", 1_000_000)
	b.measure("256 Puts of 1 MB, 32 at a time, from 20 ms away", 1, func() {
		inParallel(32, func(worker int) {
			for range 8 {
				must(far.Put(b.ctx, fmt.Sprint("large/", worker), value))
			}
		})
	})
}

func (b *bench) deletion() {
	const keys = 15_000
	b.fill("deleted/", keys, 8000)
	time.Sleep(time.Second)
	b.measure("a deletion of 15,000 values of 8 kB with prev_kv", 1, func() {
		deleted := must(b.client.Delete(b.ctx, "deleted/", clientv3.WithPrefix(), clientv3.WithPrevKV()))
		expect("previous values", len(deleted.PrevKvs), keys)
	})
}

func (b *bench) hash() {
	b.measure("HashKV", 5, func() { must(b.client.HashKV(b.ctx, b.endpoint, 0)) })
}

func main() {
	endpoint := flag.String("endpoint", "", "the server's host and port")
	flag.Parse()
	ctx, cancel := context.WithTimeout(context.Background(), 10*time.Minute)
	defer cancel()
	b := &bench{ctx: ctx, endpoint: *endpoint, figures: map[string]float64{}}
	b.client = b.connect(b.endpoint)
	workloads := map[string]func(){
		"resume": b.resume, "resume-far": b.resumeFar, "txns": b.txnsOfGets, "far-puts": b.farPuts,
		"deletion": b.deletion, "hash": b.hash,
	}
	for _, name := range flag.Args() {
		if workloads[name] == nil {
			log.Fatalf("unknown workload %q", name)
		}
		workloads[name]()
	}
	must(os.Stdout.Write(must(json.Marshal(b.figures))))
}
