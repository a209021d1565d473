// Command cppclient runs the C++ client library beside Go's clientv3.
//
//	cppclient locks [FLAGS]   both contend for a lock and in an election, with faults
//	cppclient bench [FLAGS]   calls a second and CPU time for each
//
// The Go contenders and the Go load are this program too, each in a process of its own.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"etcdpp/tests/compat/internal/repo"
)

type options struct {
	repo.Paths
	build    string
	duration time.Duration
	rounds   int
}

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "FAILED:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) == 0 {
		args = []string{""}
	}
	switch args[0] {
	case "locks":
		return checkLocks(parse(args[1:], 10, 0))
	case "bench":
		return compareCalls(parse(args[1:], 5, 2*time.Second))
	case "go-contender":
		return contend(args[1:])
	case "go-load":
		return load(args[1:])
	}
	return fmt.Errorf("usage: cppclient locks|bench [FLAGS]")
}

func parse(args []string, rounds int, duration time.Duration) options {
	var o options
	o.AddFlags("cppclient")
	flag.StringVar(&o.build, "build", filepath.Join(repo.Root(), "build/release"), "the build with the C++ programs")
	flag.IntVar(&o.rounds, "rounds", rounds, "how often each fault or measurement is repeated")
	flag.DurationVar(&o.duration, "duration", duration, "bench: how long each measurement takes")
	_ = flag.CommandLine.Parse(args) // It exits after an error.
	return o
}

func connect(endpoints []string) (*clientv3.Client, error) {
	return clientv3.New(clientv3.Config{Endpoints: endpoints, Logger: zap.NewNop()})
}
