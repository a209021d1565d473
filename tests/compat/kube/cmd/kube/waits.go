package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"sync"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"etcdpp/tests/compat/kube/internal/repo"
	"etcdpp/tests/compat/kube/internal/report"
)

const (
	quietObjects = 20
	waitReaders  = 4
	waitWriters  = 2
	// writePause is how long each writer rests between two updates.
	writePause = 10 * time.Millisecond
	// readPause is the most that a reader rests between two reads.
	readPause  = 30 * time.Millisecond
	waitMetric = "apiserver_watch_cache_read_wait_seconds"
)

// reads are the ways of reading that are measured, all without a resourceVersion,
// so that the answer must be as new as the request.
var reads = []struct {
	name string
	do   func(context.Context, *kind) error
}{
	{"list", func(ctx context.Context, k *kind) error {
		return k.listExactly(ctx, metav1.ListOptions{}, quietObjects)
	}},
	{"list of one name", func(ctx context.Context, k *kind) error {
		return k.listExactly(ctx, metav1.ListOptions{FieldSelector: "metadata.name=object-00000"}, 1)
	}},
	// Kubernetes 1.38 answers it from the cache, 1.37 from etcd.
	{"get", func(ctx context.Context, k *kind) error {
		_, err := k.client.Get(ctx, "object-00000", metav1.GetOptions{})
		return err
	}},
}

// listExactly fails unless the list has exactly `objects` items.
func (k *kind) listExactly(ctx context.Context, options metav1.ListOptions, objects int) error {
	list, err := k.client.List(ctx, options)
	if err == nil && len(list.Items) != objects {
		err = fmt.Errorf("a list has %d objects, not %d", len(list.Items), objects)
	}
	return err
}

// readTimes holds how long clients waited for each of `reads`.
type readTimes [][]time.Duration

func newReadTimes() readTimes { return make(readTimes, len(reads)) }

// compareWaits measures consistent reads of one resource while another is written,
// first with Go's etcd, then with the server under test. Each has an API server of
// its own.
func compareWaits(ctx context.Context, o options, results *report.Report) error {
	goEtcd := filepath.Join(repo.Reference(), "etcd")
	reference, err := measureWaits(ctx, o, goEtcd, "go", "Go's etcd", results)
	if err != nil {
		return fmt.Errorf("Go's etcd: %w", err)
	}
	ours, err := measureWaits(ctx, o, o.etcd, "ours", "under test", results)
	if err != nil {
		return err
	}
	var slow error
	if 4*ours > reference {
		slow = fmt.Errorf("the mean wait is %s, with Go's etcd %s", ours, reference)
	}
	results.Outcome("reads do not wait until the API server requests progress", "", slow)
	return nil
}

// measureWaits reports the times and returns the mean wait.
func measureWaits(
	ctx context.Context, o options, binary, folder, title string, results *report.Report,
) (time.Duration, error) {
	o.etcd, o.work = binary, filepath.Join(o.work, folder)
	etcds, api, err := startBoth(ctx, o)
	if err != nil {
		return 0, err
	}
	defer killAll(etcds)
	defer api.stop()
	kinds, err := openKinds(ctx, api.config)
	if err != nil {
		return 0, err
	}
	for _, k := range kinds {
		for i := range quietObjects {
			if err := k.create(ctx, fmt.Sprintf("object-%05d", i)); err != nil {
				return 0, err
			}
		}
	}
	labels := map[string]string{"resource": "pods"}
	before, err := api.metric(ctx, waitMetric, labels)
	if err != nil {
		return 0, err
	}
	times, err := readBesideWrites(ctx, o.wait, kinds[0], kinds[1])
	if err != nil {
		return 0, err
	}
	after, err := api.metric(ctx, waitMetric, labels)
	if err != nil {
		return 0, err
	}
	for i, read := range reads {
		results.Pass(title+": "+read.name, describeTimes(times[i]))
	}
	waits := waitsSince(before.GetHistogram(), after.GetHistogram())
	results.Pass(title+": "+waitMetric, waits.String())
	return waits.mean(), nil
}

// readBesideWrites lets several clients read `quiet` while others update `written`.
func readBesideWrites(
	ctx context.Context, lasts time.Duration, written, quiet *kind,
) (readTimes, error) {
	// Not a deadline: a call may fail by that before ctx has ended.
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	time.AfterFunc(lasts, cancel)
	all, errs := newReadTimes(), make([]error, waitWriters+waitReaders)
	var mu sync.Mutex
	var group sync.WaitGroup
	for i := range waitWriters {
		group.Go(func() { errs[i] = written.updateUntil(ctx, fmt.Sprintf("object-%05d", i)) })
	}
	for i := range waitReaders {
		group.Go(func() {
			own := newReadTimes()
			errs[waitWriters+i] = quiet.readUntil(ctx, own)
			mu.Lock()
			defer mu.Unlock()
			for read := range own {
				all[read] = append(all[read], own[read]...)
			}
		})
	}
	group.Wait()
	for read := range all {
		if len(all[read]) == 0 {
			errs = append(errs, fmt.Errorf("no %s was answered within %s", reads[read].name, lasts))
		}
	}
	return all, errors.Join(errs...)
}

// updateUntil changes one object again and again until ctx ends.
func (k *kind) updateUntil(ctx context.Context, name string) error {
	for i := 0; ; i++ {
		err := k.relabel(ctx, name, i)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		time.Sleep(writePause)
	}
}

// readUntil reads in each way, in turn, until ctx ends.
func (k *kind) readUntil(ctx context.Context, times readTimes) error {
	for i := 0; ; i++ {
		way := i % len(reads)
		time.Sleep(rand.N(readPause))
		begun := time.Now()
		err := reads[way].do(ctx, k)
		if ctx.Err() != nil {
			return nil
		}
		if err != nil {
			return err
		}
		times[way] = append(times[way], time.Since(begun))
	}
}

func describeTimes(times []time.Duration) string {
	sorted := slices.Sorted(slices.Values(times))
	at := func(part float64) time.Duration {
		return sorted[int(part*float64(len(sorted)-1))].Round(10 * time.Microsecond)
	}
	return fmt.Sprintf("%d times, median %s, p99 %s, longest %s", len(sorted), at(0.5), at(0.99), at(1))
}
