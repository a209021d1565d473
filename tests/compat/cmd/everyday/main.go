// Command everyday makes the load of Kubernetes' API servers, for bench/e2e/everyday.py.
//
// Each member has one API server, with a connection and a prev_kv watch for each resource. An
// update is a linearizable read and a guarded Txn. Each line of standard input is "rate N SECONDS"
// (N updates a second) or "parallel N SECONDS" (N at a time), and gets one line of JSON.
package main

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.etcd.io/etcd/client/pkg/v3/transport"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

const (
	resources  = 20
	objects    = 1980 // A multiple of the connections, so that each object has one writer.
	valueBytes = 4096
	timeout    = 20 * time.Second
)

type load struct {
	servers [][]*clientv3.Client // By member and resource.
	value   string
	locks   [objects]sync.Mutex
	updates atomic.Int64
	events  atomic.Int64
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func prefix(resource int) string { return fmt.Sprintf("/registry/resource-%d/", resource) }

func (l *load) addServer(config clientv3.Config) {
	var clients []*clientv3.Client
	for resource := range resources {
		client := must(clientv3.New(config))
		watch := client.Watch(clientv3.WithRequireLeader(context.Background()), prefix(resource),
			clientv3.WithPrefix(), clientv3.WithPrevKV(), clientv3.WithProgressNotify(),
			clientv3.WithCreatedNotify())
		<-watch
		go func() {
			for response := range watch {
				l.events.Add(int64(len(response.Events)))
			}
			log.Fatal("a watch has ended")
		}()
		clients = append(clients, client)
	}
	l.servers = append(l.servers, clients)
}

// update changes the next object, and returns how long the write took.
func (l *load) update() time.Duration {
	object := int(l.updates.Add(1)) % objects
	l.locks[object].Lock()
	defer l.locks[object].Unlock()
	client := l.servers[object%len(l.servers)][object%resources]
	key := fmt.Sprintf("%sdefault/object-%d", prefix(object%resources), object)
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	var revision int64
	if found := must(client.Get(ctx, key)).Kvs; len(found) > 0 {
		revision = found[0].ModRevision
	}
	begun := time.Now()
	written := must(client.Txn(ctx).If(clientv3.Compare(clientv3.ModRevision(key), "=", revision)).
		Then(clientv3.OpPut(key, l.value)).Else(clientv3.OpGet(key)).Commit())
	if !written.Succeeded {
		log.Fatalf("the read of %s was stale", key)
	}
	return time.Since(begun)
}

// run starts an update for each turn, with `writers` at most in flight.
func (l *load) run(writers int, nextTurn func() bool) map[string]int64 {
	var mutex sync.Mutex
	var times []time.Duration
	var all sync.WaitGroup
	free := make(chan struct{}, writers)
	for nextTurn() {
		free <- struct{}{}
		all.Go(func() {
			took := l.update()
			mutex.Lock()
			defer mutex.Unlock()
			times = append(times, took)
			<-free
		})
	}
	all.Wait()
	l.awaitEvents()
	slices.Sort(times)
	return map[string]int64{
		"updates": int64(len(times)),
		"p50_us":  times[len(times)/2].Microseconds(),
		"p99_us":  times[len(times)*99/100].Microseconds(),
	}
}

func (l *load) awaitEvents() {
	wanted := l.updates.Load() * int64(len(l.servers))
	for end := time.Now().Add(timeout); l.events.Load() != wanted; time.Sleep(time.Millisecond) {
		if time.Now().After(end) {
			log.Fatalf("the watches got %d events, not %d", l.events.Load(), wanted)
		}
	}
}

func (l *load) runPhase(kind string, count int, length time.Duration) map[string]int64 {
	next := time.Now()
	end := next.Add(length)
	if kind == "parallel" {
		return l.run(count, func() bool { return time.Now().Before(end) })
	}
	return l.run(objects, func() bool {
		next = next.Add(time.Second / time.Duration(count))
		time.Sleep(time.Until(next))
		return !next.After(end)
	})
}

func main() {
	var files transport.TLSInfo
	endpoints := flag.String("endpoints", "", "the members' URLs, separated by commas")
	flag.StringVar(&files.CertFile, "cert", "", "the clients' certificate")
	flag.StringVar(&files.KeyFile, "key", "", "its key")
	flag.StringVar(&files.TrustedCAFile, "cacert", "", "the CA of the members")
	flag.Parse()
	value := make([]byte, valueBytes)
	must(rand.Read(value))
	l := &load{value: string(value)}
	for endpoint := range strings.SplitSeq(*endpoints, ",") {
		l.addServer(clientv3.Config{
			Endpoints: []string{endpoint}, TLS: must(files.ClientConfig()), Logger: zap.NewNop(),
			DialKeepAliveTime: 30 * time.Second, DialKeepAliveTimeout: 10 * time.Second,
		})
	}
	created := 0
	l.run(64, func() bool { created++; return created <= objects })
	fmt.Println("{}")
	for {
		var kind string
		var count int
		var seconds float64
		if _, err := fmt.Scanln(&kind, &count, &seconds); err != nil {
			return
		}
		length := time.Duration(seconds * float64(time.Second))
		_ = json.NewEncoder(os.Stdout).Encode(l.runPhase(kind, count, length))
	}
}
