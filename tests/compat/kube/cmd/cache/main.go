// Command cache runs the cache of Kubernetes' API server on an etcd, without the API
// server around it. It lists Pods consistently for a while, as other keys are written,
// and prints how long the lists took and the cache's own metric of its waits.
//
// Usage: go run ./cmd/cache ENDPOINT[,ENDPOINT...] DURATION
package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/kubernetes"
	"go.uber.org/zap"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apiserver/pkg/apis/example"
	"k8s.io/apiserver/pkg/storage"
	"k8s.io/apiserver/pkg/storage/cacher/metrics"
	"k8s.io/component-base/metrics/legacyregistry"
)

const (
	pods       = 20
	readers    = 4
	writePause = 5 * time.Millisecond
	// readPause is the most that a reader rests between two lists.
	readPause  = 30 * time.Millisecond
	waitMetric = "apiserver_watch_cache_read_wait_seconds"
)

func main() {
	if len(os.Args) != 3 {
		fmt.Fprintln(os.Stderr, "usage: cache ENDPOINT[,ENDPOINT...] DURATION")
		os.Exit(2)
	}
	lasts, err := time.ParseDuration(os.Args[2])
	if err == nil {
		err = measure(strings.Split(os.Args[1], ","), lasts)
	}
	if err != nil {
		fmt.Fprintln(os.Stderr, "cache:", err)
		os.Exit(1)
	}
}

func measure(endpoints []string, lasts time.Duration) error {
	metrics.Register()
	client, err := kubernetes.New(clientv3.Config{
		Endpoints: endpoints, DialTimeout: 10 * time.Second, Logger: zap.NewNop(),
	})
	if err != nil {
		return err
	}
	cached, err := newCache(client)
	if err != nil {
		return err
	}
	for i := range pods {
		pod := &example.Pod{ObjectMeta: metav1.ObjectMeta{Name: fmt.Sprintf("pod-%02d", i), Namespace: "default"}}
		err := cached.Create(context.Background(), keyOf(pod), pod, &example.Pod{}, 0)
		if err != nil && !storage.IsExist(err) {
			return err
		}
	}
	times, err := listBesideWrites(client, cached, lasts)
	if err != nil {
		return err
	}
	at := func(part float64) time.Duration { return times[int(part*float64(len(times)-1))] }
	fmt.Printf("%d lists: median %s, p99 %s, longest %s\n", len(times), at(0.5), at(0.99), at(1))
	return printWaits()
}

// listBesideWrites returns how long each list took, ascending.
func listBesideWrites(client *kubernetes.Client, cached storage.Interface, lasts time.Duration) ([]time.Duration, error) {
	// Not a deadline: the server would get it too, and may report a timeout before ctx has ended.
	ctx, cancel := context.WithCancel(context.Background())
	defer cancel()
	time.AfterFunc(lasts, cancel)
	var group sync.WaitGroup
	var mu sync.Mutex
	var all []time.Duration
	var failed error
	group.Go(func() {
		for ctx.Err() == nil {
			_, _ = client.Put(ctx, "/registry/leases/kube-node-lease/one", "renewed")
			time.Sleep(writePause)
		}
	})
	for range readers {
		group.Go(func() {
			for {
				time.Sleep(rand.N(readPause))
				begun := time.Now()
				err := listAll(ctx, cached)
				if ctx.Err() != nil {
					return
				}
				mu.Lock()
				all = append(all, time.Since(begun))
				if err != nil {
					failed = err
					cancel()
				}
				mu.Unlock()
			}
		})
	}
	group.Wait()
	if failed == nil && len(all) == 0 {
		failed = fmt.Errorf("no list was answered within %s", lasts)
	}
	slices.Sort(all)
	return all, failed
}

func listAll(ctx context.Context, cached storage.Interface) error {
	var list example.PodList
	options := storage.ListOptions{Recursive: true, Predicate: storage.Everything}
	err := cached.GetList(ctx, resourcePrefix+"/default/", options, &list)
	if err == nil && len(list.Items) != pods {
		err = fmt.Errorf("%d pods are listed, not %d", len(list.Items), pods)
	}
	return err
}

func printWaits() error {
	families, err := legacyregistry.DefaultGatherer.Gather()
	if err != nil {
		return err
	}
	for _, family := range families {
		if family.GetName() != waitMetric {
			continue
		}
		for _, metric := range family.GetMetric() {
			waits := metric.GetHistogram()
			mean := 1000 * waits.GetSampleSum() / float64(waits.GetSampleCount())
			fmt.Printf("%s: %d lists waited, mean %.2f ms", waitMetric, waits.GetSampleCount(), mean)
			for _, bucket := range waits.GetBucket()[:4] {
				fmt.Printf(", %d up to %g ms", bucket.GetCumulativeCount(), 1000*bucket.GetUpperBound())
			}
			fmt.Println()
		}
	}
	return nil
}
