// Command proxycheck sends the same random calls directly to one server and, through
// `etcd grpc-proxy` or `etcd gateway`, to a cluster of three. The members of the cluster
// are restarted and paused, and both sides are compacted. The two clients must see the same.
package main

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"etcdpp/tests/compat/internal/repo"
	"etcdpp/tests/compat/internal/report"
)

type options struct {
	repo.Paths
	only                 string
	goMembers            bool
	seed                 int64
	seeds, faults, calls int
}

// variant is a way to reach the cluster.
type variant struct {
	name    string
	command string
	auth    bool
}

var variants = []variant{
	{name: "proxy", command: "grpc-proxy"},
	{name: "proxy-auth", command: "grpc-proxy", auth: true},
	{name: "gateway", command: "gateway"},
}

func main() {
	var o options
	o.AddFlags("proxycheck")
	flag.StringVar(&o.only, "only", "", "run one variant: proxy, proxy-auth or gateway")
	flag.BoolVar(&o.goMembers, "go-members", false, "the servers are Go's; only the proxy is ours")
	flag.Int64Var(&o.seed, "seed", 1, "the first seed")
	flag.IntVar(&o.seeds, "seeds", 3, "runs of each variant")
	flag.IntVar(&o.faults, "faults", 2*len(faults), "faults in each run")
	flag.IntVar(&o.calls, "calls", 150, "calls before each fault, and again during it")
	flag.Parse()
	o.MustExist()

	all := report.New()
	names := []string{}
	for _, v := range variants {
		names = append(names, v.name)
		if o.only != "" && o.only != v.name {
			continue
		}
		for seed := o.seed; seed < o.seed+int64(o.seeds); seed++ {
			name := fmt.Sprintf("%s-seed-%d", v.name, seed)
			summary, err := run(o, v, seed, filepath.Join(o.Work, name))
			all.Outcome(name, summary, err)
		}
	}
	if o.only != "" && !slices.Contains(names, o.only) {
		all.Fail(o.only, "the variants are "+strings.Join(names, ", "))
	}
	os.Exit(all.Close())
}

func run(o options, v variant, seed int64, folder string) (string, error) {
	s, err := startStage(o, v, folder)
	if err != nil {
		return "", err
	}
	defer s.close()
	p := newPlay(s, seed)
	order := p.random.Perm(len(faults))
	for i := range o.faults {
		f := faults[order[i%len(faults)]]
		if err := p.round(f, o.calls); err != nil {
			return "", fmt.Errorf("round %d (%s), call %d: %w", i+1, f.name, p.calls, err)
		}
	}
	s.close()
	summary := fmt.Sprintf("%d calls, %d events, %d faults", p.calls, p.events, o.faults)
	return summary, os.RemoveAll(folder)
}
