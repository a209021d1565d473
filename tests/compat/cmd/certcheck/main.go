// Command certcheck makes random chains of certificates, good ones and bad ones, and
// asks Go's TLS and the server under test about each: as a client that shows it, and as a
// member that is dialled and shows it. Both must let in the same ones, and send the same
// alerts to the others.
package main

import (
	"flag"
	"fmt"
	"os"

	"etcdpp/tests/compat/internal/repo"
	"etcdpp/tests/compat/internal/report"
)

type options struct {
	repo.Paths
	seed   int64
	seeds  int
	chains int
	hybrid bool
}

func main() {
	var o options
	o.AddFlags("certcheck")
	flag.Int64Var(&o.seed, "seed", 1, "of the first run")
	flag.IntVar(&o.seeds, "seeds", 1, "runs")
	flag.IntVar(&o.chains, "chains", 300, "chains in a run")
	flag.BoolVar(&o.hybrid, "hybrid", false, "also check the key exchange; needs programs with OpenSSL 3.5")
	flag.Parse()
	if _, err := os.Stat(o.Etcd); err != nil {
		fmt.Fprintln(os.Stderr, "certcheck:", err)
		os.Exit(2)
	}
	all := report.New()
	for seed := o.seed; seed < o.seed+int64(o.seeds); seed++ {
		run(o, seed, all)
	}
	os.Exit(all.Close())
}

func run(o options, seed int64, all *report.Report) {
	name := func(way string) string { return fmt.Sprintf("%s, seed %d", way, seed) }
	s, err := newStage(o, seed)
	if err != nil {
		all.Fail(name("certificates"), err.Error())
		return
	}
	defer s.close()
	for _, way := range []struct {
		name string
		ask  func() ([]outcome, error)
	}{{"shown by clients", s.askAsClients}, {"shown by members", s.askAsMembers}} {
		outcomes, err := way.ask()
		if err == nil {
			err = compare(outcomes)
		}
		all.Outcome(name(way.name), counts(outcomes), err)
	}
	if o.hybrid {
		if err := s.checkKeyExchanges(all); err != nil {
			all.Fail("key exchange", err.Error())
		}
	}
}
