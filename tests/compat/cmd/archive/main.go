// Command archive has our server write an archive, destroys it, restores it, and
// starts our server and Go's on what came of it: nothing that was acknowledged a
// second before is lost, and all members have equal data and HashKV. The disk of an
// archive may also be in trouble for a while: the server's clients do not notice.
package main

import (
	"flag"
	"os"
	"path/filepath"
	"strings"
	"time"

	"etcdpp/tests/compat/internal/hostrestore"
	"etcdpp/tests/compat/internal/outage"
	"etcdpp/tests/compat/internal/repo"
	"etcdpp/tests/compat/internal/report"
)

type options struct {
	repo.Paths
	utl    string
	only   string
	keys   int
	rounds int

	trouble string
	lasts   time.Duration
}

func main() {
	var o options
	o.AddFlags("archive")
	flag.StringVar(&o.utl, "etcdutl", filepath.Join(repo.Root(), "build/release/bin/etcdutl"),
		"the etcdutl under test")
	flag.StringVar(&o.only, "only", "", "only checks whose name contains this")
	flag.IntVar(&o.keys, "keys", 1000, "keys in the restored data")
	flag.IntVar(&o.rounds, "rounds", 3, "times that all members are killed under writes")
	flag.StringVar(&o.trouble, "trouble", "", "only troubles of the storage whose name contains this")
	flag.DurationVar(&o.lasts, "lasts", outage.Lasts, "how long each of them lasts")
	flag.Parse()

	o.MustExist()
	results := report.New()
	if strings.Contains("restored", o.only) {
		o.checkRestored(results)
	}
	if strings.Contains("killed", o.only) {
		o.checkKilled(results)
	}
	if strings.Contains("hosts", o.only) {
		folder := filepath.Join(o.Work, "hosts")
		detail, err := hostrestore.Check(hostrestore.Config{Etcd: o.Etcd, Etcdutl: o.utl,
			Folder: folder, Args: []string{"--archive-to=" + filepath.Join(folder, "archive")}})
		results.Outcome(hostrestore.Name, detail, err)
	}
	if strings.Contains("troubles", o.only) {
		o.checkTroubles(results)
	}
	os.Exit(results.Close())
}
