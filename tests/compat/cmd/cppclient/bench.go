package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"etcdpp/tests/compat/internal/cluster"
)

// These equal the values in bench/client/main.cc.
const (
	valueBytes = 256
	warmUp     = 300 * time.Millisecond
)

type samples struct{ rates, cpuMicros []float64 }

// compareCalls measures both clients in turn against one server, and prints the medians.
func compareCalls(o options) error {
	c, err := cluster.Start(cluster.Config{Folder: o.Work, Binaries: []string{o.Etcd}})
	if err != nil {
		return err
	}
	defer c.Close()
	fmt.Println("| call | threads | calls/s, Go | calls/s, C++ | CPU for each, Go | CPU for each, C++ | C++ / Go |")
	fmt.Println("|---|---|---|---|---|---|---|")
	for _, call := range []string{"get", "put"} {
		for _, threads := range []string{"1", "16"} {
			args := []string{c.Endpoints()[0], call, threads, fmt.Sprint(o.duration.Seconds())}
			var ours, theirs samples
			for range o.rounds {
				if err := theirs.measure(os.Args[0], append([]string{"go-load"}, args...)); err != nil {
					return err
				}
				if err := ours.measure(filepath.Join(o.build, "bin/etcd_client_load"), args); err != nil {
					return err
				}
			}
			ourCPU, theirCPU := median(ours.cpuMicros), median(theirs.cpuMicros)
			fmt.Printf("| %s | %s | %.0f | %.0f | %.1f µs | %.1f µs | %.2f |\n", call, threads,
				median(theirs.rates), median(ours.rates), theirCPU, ourCPU, ourCPU/theirCPU)
		}
	}
	return nil
}

func (s *samples) measure(program string, args []string) error {
	command := exec.Command(program, args...)
	command.Stderr = os.Stderr
	output, err := command.Output()
	if err != nil {
		return fmt.Errorf("%s: %w", program, err)
	}
	var calls, seconds, cpuSeconds float64
	if _, err := fmt.Sscan(string(output), &calls, &seconds, &cpuSeconds); err != nil {
		return err
	}
	s.rates = append(s.rates, calls/seconds)
	s.cpuMicros = append(s.cpuMicros, cpuSeconds*1e6/calls)
	return nil
}

func median(values []float64) float64 {
	return slices.Sorted(slices.Values(values))[len(values)/2]
}

// load takes the arguments of bench/client/main.cc, and does and prints the same.
func load(args []string) error {
	client, err := connect(args[:1])
	if err != nil {
		return err
	}
	threads, _ := strconv.Atoi(args[2])
	duration, _ := time.ParseDuration(args[3] + "s")
	var calls atomic.Int64
	failed := make(chan error, threads)
	for i := range threads {
		go func() {
			key, value := fmt.Sprint("bench/", i), strings.Repeat("x", valueBytes)
			err := callOnce(client, true, key, value)
			for ; err == nil; calls.Add(1) {
				err = callOnce(client, args[1] == "put", key, value)
			}
			failed <- err
		}()
	}
	time.Sleep(warmUp)
	callsBefore, begin, cpuBefore := calls.Load(), time.Now(), cpuTime()
	select {
	case err := <-failed:
		return err
	case <-time.After(duration):
	}
	fmt.Println(calls.Load()-callsBefore, time.Since(begin).Seconds(), (cpuTime() - cpuBefore).Seconds())
	return nil
}

// The timeout is the default of the C++ client.
func callOnce(client *clientv3.Client, isPut bool, key, value string) error {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	if isPut {
		_, err := client.Put(ctx, key, value)
		return err
	}
	got, err := client.Get(ctx, key)
	if err == nil && (len(got.Kvs) != 1 || string(got.Kvs[0].Value) != value) {
		return fmt.Errorf("%s has the wrong value", key)
	}
	return err
}

func cpuTime() time.Duration {
	var usage syscall.Rusage
	_ = syscall.Getrusage(syscall.RUSAGE_SELF, &usage)
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}
