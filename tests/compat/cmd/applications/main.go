// Command applications runs many small programs on clientv3, each with a client of its own, and
// prints a line of JSON for each outcome. tests/e2e/failover/judge.py compares the outcomes.
//
// The first line of its input opens the long-lived streams, and the second line begins the calls.
// It exits when its input ends.
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"log"
	"os"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
)

var (
	endpoints = flag.String("endpoints", "", "URLs, separated by commas")
	user      = flag.String("user", "", "NAME:PASSWORD")
	deadline  = flag.Duration("deadline", 12*time.Second, "of the programs that have a deadline")
	output    sync.Mutex
)

// emit prints a Record of tests/harness/callers.py.
func emit(kind, program string, err error) {
	now := float64(time.Now().UnixMicro()) / 1e6
	line := map[string]any{"kind": kind, "value": program, "begun_s": now, "took_s": 0}
	line["member"] = *endpoints
	if err != nil {
		line["error"] = err.Error()
	}
	output.Lock()
	defer output.Unlock()
	must(0, json.NewEncoder(os.Stdout).Encode(line))
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// A variant says how a program is run.
type variant struct {
	suffix                                string
	isEarly, hasDeadline, requiresALeader bool
}

var variants = []variant{
	{suffix: ""},
	{suffix: ", deadline", hasDeadline: true},
	{suffix: ", leader", requiresALeader: true},
	{suffix: ", deadline, leader", hasDeadline: true, requiresALeader: true},
	{suffix: ", open", isEarly: true},
	{suffix: ", open, leader", isEarly: true, requiresALeader: true},
}

// An application is one copy of a program.
type application struct {
	*clientv3.Client
	variant
	name   string
	lease  clientv3.LeaseID
	isOpen func()          // A stream calls it once the server has confirmed the stream.
	calls  <-chan struct{} // It is closed when the calls begin.
}

func (a *application) run(body program) {
	ctx := context.Background()
	if a.requiresALeader {
		ctx = clientv3.WithRequireLeader(ctx)
	}
	if a.hasDeadline {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, *deadline)
		defer cancel()
	}
	emit("begin", a.name, nil)
	emit("end", a.name, body(ctx, a))
	a.isOpen()
}

// remark reports something that the program has seen and survived.
func (a *application) remark(what string) {
	emit("remark", a.name, errors.New(what))
}

func connect() *clientv3.Client {
	config := clientv3.Config{
		Endpoints:   strings.Split(*endpoints, ","),
		DialTimeout: time.Minute,
		Logger:      zap.NewNop(),
	}
	config.Username, config.Password, _ = strings.Cut(*user, ":")
	return must(clientv3.New(config))
}

// A schedule starts the applications.
type schedule struct {
	streams, calls chan struct{}
	opened, ended  sync.WaitGroup
}

// add prepares a copy for each endpoint. The client takes its connections in turn, so some copy
// meets the troubled member.
func (s *schedule) add(name string, body program, how variant) {
	client, start, ttl := connect(), s.calls, int64(3600)
	if how.isEarly {
		start, ttl = s.streams, renewedTTL
	}
	var opening sync.Mutex // A login between two streams would take a turn, too.
	for range client.Endpoints() {
		a := &application{Client: client, variant: how, name: name + how.suffix, calls: s.calls}
		a.lease, a.isOpen = must(client.Grant(context.Background(), ttl)).ID, func() {}
		if how.isEarly {
			s.opened.Add(1)
			a.isOpen = sync.OnceFunc(func() {
				opening.Unlock()
				s.opened.Done()
			})
		}
		s.ended.Go(func() {
			<-start
			if how.isEarly {
				opening.Lock()
			}
			a.run(body)
		})
	}
}

func main() {
	flag.Parse()
	all := schedule{streams: make(chan struct{}), calls: make(chan struct{})}
	for _, how := range variants {
		for name, body := range streams {
			all.add(name, body, how)
		}
		for name, body := range calls {
			if !how.isEarly {
				all.add(name, body, how)
			}
		}
	}
	input := bufio.NewScanner(os.Stdin)
	emit("connected", "", nil)
	input.Scan()
	close(all.streams)
	all.opened.Wait()
	emit("open", "", nil)
	input.Scan()
	close(all.calls)
	go func() {
		all.ended.Wait()
		emit("idle", "", nil)
	}()
	for input.Scan() {
	}
}
