// Command kube runs Kubernetes' own API server on the server under test, fills
// it through client-go while the server is killed and started again, and checks
// that lists and watches show exactly what was acknowledged.
package main

import (
	"context"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"etcdpp/tests/compat/kube/internal/etcdproc"
	"etcdpp/tests/compat/kube/internal/repo"
	"etcdpp/tests/compat/kube/internal/report"
)

type options struct {
	etcd, apiServer, work string
	objects, workers      int
	members               int
	gates                 string
	keep                  bool
	wait                  time.Duration
	cost                  int   // rounds
	quota                 int64 // MB
	restore               bool

	etcdFlags, apiFlags []string // that a scene adds
}

// wholeLimit is the time that a scene may take with one API server.
const wholeLimit = 20 * time.Minute

func main() {
	var o options
	flag.StringVar(&o.etcd, "etcd", repo.ServerUnderTest(), "the server under test")
	reference := flag.Bool("reference", false, "test Go etcd instead, the one that build.sh makes")
	built := filepath.Join(repo.Reference(), "kube-apiserver")
	apiServers := flag.String("apiserver", built+","+built+"-next",
		"the API servers, which take turns; by default those that kube/build.sh makes")
	flag.StringVar(&o.work, "work", repo.Work("kube"), "folder for logs and data")
	flag.IntVar(&o.objects, "objects", 5000, "objects of each kind")
	flag.IntVar(&o.workers, "workers", 8, "clients that write at the same time")
	flag.BoolVar(&o.keep, "keep", false, "keep the data folder of a run that passed")
	flag.StringVar(&o.gates, "gates", "ShardedListAndWatch=true", "the API server's --feature-gates")
	flag.DurationVar(&o.wait, "wait", 0,
		"instead, measure for this time how long consistent reads wait, beside Go's etcd")
	flag.IntVar(&o.cost, "cost", 0,
		"instead, measure in so many rounds what the notices that end these waits cost writers")
	flag.Int64Var(&o.quota, "quota", 0,
		"instead, fill etcd up to this quota in MB, delete objects, and wait until writes work again")
	flag.BoolVar(&o.restore, "restore", false,
		"instead, destroy etcd's data under the API server and restore it from its archive")
	flag.IntVar(&o.members, "members", 1, "members of etcd, for -wait and -restore")
	flag.Parse()
	if *reference {
		o.etcd = filepath.Join(repo.Reference(), "etcd")
	}
	o.etcd = existing(o.etcd)
	work, err := filepath.Abs(o.work)
	exitOn(err)
	results := report.New()
	for _, apiServer := range strings.Split(*apiServers, ",") {
		name := filepath.Base(apiServer)
		fmt.Println("==", name)
		o.apiServer, o.work = existing(apiServer), filepath.Join(work, name)
		ctx, cancel := context.WithTimeout(context.Background(), wholeLimit)
		if err := o.scene()(ctx, o, results); err != nil {
			results.Fail("the run came to its end", err.Error())
		}
		cancel()
	}
	os.Exit(results.Close())
}

// existing returns the absolute path of a file, or exits if there is no such file.
func existing(path string) string {
	absolute, err := filepath.Abs(path)
	exitOn(err)
	_, err = os.Stat(absolute)
	exitOn(err)
	return absolute
}

func exitOn(err error) {
	if err != nil {
		fmt.Fprintln(os.Stderr, "kube:", err)
		os.Exit(2)
	}
}

func (o *options) scene() func(context.Context, options, *report.Report) error {
	switch {
	case o.wait > 0:
		return compareWaits
	case o.cost > 0:
		return compareCosts
	case o.quota > 0:
		return fillQuota
	case o.restore:
		return destroyAndRestore
	default:
		return play
	}
}

// play is the whole scene. An error is what made going on pointless; what is
// checked goes to results.
func play(ctx context.Context, o options, results *report.Report) error {
	o.members = 1
	etcds, api, err := startBoth(ctx, o)
	if err != nil {
		return err
	}
	etcd := etcds[0]
	defer etcd.Kill()
	defer api.stop()
	results.Pass("kube-apiserver is ready", api.version)

	kinds, err := openKinds(ctx, api.config)
	if err != nil {
		return err
	}
	if err := fill(ctx, o, etcd, kinds, results); err != nil {
		return err
	}
	for _, k := range kinds {
		checkLists(ctx, k, results)
		results.Outcome(k.name+": the cache answers consistent reads", "", k.checkCache(ctx, api))
	}
	results.Outcome("events expire with their leases", "", eventsExpire(ctx, kinds[0]))
	if err := restartBoth(ctx, etcd, api); err != nil {
		return err
	}
	for _, k := range kinds {
		results.Outcome(k.name+": a fresh API server lists the same", "", k.compareWithList(ctx, wholeList()))
		results.Outcome(k.name+": etcd streams its lists", "", k.checkStream(ctx, api))
	}
	api.stop()
	results.Outcome("etcd ends when told to", "", etcd.Stop())
	results.Outcome("etcd has begun no repair", "", etcd.CheckNoRepair())
	if !o.keep {
		_ = os.RemoveAll(etcd.DataDir)
	}
	return nil
}

// restartBoth leaves nothing in memory anywhere: what is listed afterwards was
// in etcd's data folder.
func restartBoth(ctx context.Context, etcd *etcdproc.Server, api *apiServer) error {
	api.stop()
	if err := etcd.Kill(); err != nil {
		return err
	}
	if err := etcd.StartReady(time.Minute); err != nil {
		return err
	}
	return api.start(ctx)
}
