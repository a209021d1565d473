package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"etcdpp/tests/compat/internal/etcdproc"
	"etcdpp/tests/compat/internal/report"
)

const (
	// readsPerSecond and otherResources are about an API server's.
	readsPerSecond = 100
	otherResources = 60
	loadSeconds    = 2
	// costLimit is by how much notices may change the throughput and the CPU time.
	costLimit = 0.02
)

// side is a server with or without the notices, and a cache that reads from it
// while it is loaded.
type side struct {
	server *etcdproc.Server
	cache  *cache
}

// figures is what etcd_load prints.
type figures struct {
	PerSecond float64 `json:"per_second"`
	CPU       float64 `json:"server_cpu_us_per_call"`
}

// compareCosts takes the medians of two ratios: of puts a second, and of the server's
// CPU time for each.
func (o *options) compareCosts(results *report.Report) error {
	var puts, cpu []float64
	for pair := range o.cost {
		got, err := o.loadPair(pair % 2)
		if err != nil {
			return err
		}
		puts = append(puts, got[1].PerSecond/got[0].PerSecond)
		cpu = append(cpu, got[1].CPU/got[0].CPU)
	}
	reportRatios(results, "puts a second", puts)
	reportRatios(results, "CPU time of a put", cpu)
	return nil
}

// loadPair loads a new server without notices and one with them. Both run at the same
// time: a shared machine changes from second to second by more than the notices cost.
// The side with the index `first` begins a moment earlier.
func (o *options) loadPair(first int) ([2]figures, error) {
	var got [2]figures
	ctx, cancel := context.WithCancel(context.Background())
	var group sync.WaitGroup
	defer group.Wait()
	defer cancel()
	var sides [2]side
	order := []int{first, 1 - first}
	for _, i := range order {
		one, err := o.startSide(ctx, &group, i == 1)
		if one.server != nil {
			defer func() { _ = one.server.Kill() }()
		}
		if err != nil {
			return got, err
		}
		sides[i] = one
	}
	var failures [2]error
	var loads sync.WaitGroup
	for _, i := range order {
		loads.Go(func() { got[i], failures[i] = sides[i].load(ctx, o.Etcd) })
	}
	loads.Wait()
	return got, errors.Join(failures[:]...)
}

func (o *options) startSide(ctx context.Context, group *sync.WaitGroup, notices bool) (side, error) {
	folder := filepath.Join(o.Work, fmt.Sprintf("notices-%t", notices))
	if err := os.RemoveAll(folder); err != nil {
		return side{}, err
	}
	server, err := etcdproc.New(etcdproc.Config{Binary: o.Etcd,
		DataDir: filepath.Join(folder, "data"), LogPath: filepath.Join(folder, "server.log"),
		Args: []string{"--quota-backend-bytes=8000000000"},
		Env:  []string{fmt.Sprintf("ETCDPP_PROGRESS_ON_READ=%t", notices)}})
	if err != nil {
		return side{}, err
	}
	if err := server.StartReady(time.Minute); err != nil {
		return side{server: server}, err
	}
	c, err := newCache(ctx, []string{server.Endpoint()})
	if err != nil {
		return side{server: server}, err
	}
	group.Go(c.follow)
	group.Go(c.ask)
	for i := range otherResources {
		watch := c.client.Watch(c.ctx, fmt.Sprintf("/registry/resource-%02d/", i),
			clientv3.WithPrefix(), clientv3.WithProgressNotify())
		group.Go(func() {
			for range watch {
			}
		})
	}
	return side{server, c}, nil
}

// load writes as fast as the server answers, while the cache is read.
func (s side) load(ctx context.Context, etcd string) (figures, error) {
	reading, stop := context.WithCancel(ctx)
	var group sync.WaitGroup
	group.Go(func() { s.cache.readSteadily(reading) })
	defer group.Wait()
	defer stop()
	var got figures
	output, err := etcdproc.Run(ctx, filepath.Join(filepath.Dir(etcd), "etcd_load"),
		"--endpoint="+s.server.Endpoint(), "--op=put", fmt.Sprintf("--seconds=%d", loadSeconds),
		fmt.Sprintf("--pid=%d", s.server.Pid()))
	if err == nil {
		err = json.Unmarshal([]byte(output), &got)
	}
	return got, err
}

// readSteadily begins a read at each tick, whether or not those before are answered.
func (c *cache) readSteadily(ctx context.Context) {
	ticker := time.NewTicker(time.Second / readsPerSecond)
	defer ticker.Stop()
	var group sync.WaitGroup
	defer group.Wait()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			group.Go(func() { _, _ = c.readOnce() })
		}
	}
}

func reportRatios(results *report.Report, what string, ratios []float64) {
	slices.Sort(ratios)
	part := func(of float64) float64 { return 100 * (ratios[int(of*float64(len(ratios)-1))] - 1) }
	median := (part(0.5) + 100*(ratios[len(ratios)/2]-1)) / 2
	detail := fmt.Sprintf("%+.1f%% with notices, half of %d pairs between %+.1f%% and %+.1f%%",
		median, len(ratios), part(0.25), part(0.75))
	var err error
	if max(median, -median) > 100*costLimit {
		err = fmt.Errorf("%s", detail)
	}
	results.Outcome(what, detail, err)
}
