// Command lagcheck compares the headers of responses, and all of Status, with those of Go's etcd
// while a member falls behind and catches up. Clients such as Patroni recognize a stale member by
// these fields.
package main

import (
	"flag"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"etcdpp/tests/compat/internal/repo"
	"etcdpp/tests/compat/internal/report"
)

// fields maps "route call message field" to the value of that field.
type fields map[string]string

// A difference is intended, and docs/internals/behaviour.md names it.
type difference struct {
	stage      string // If it is empty, the difference is in every stage.
	field      *regexp.Regexp
	goes, ours string // If one is empty, it stands for any value.
}

var intended = []difference{
	// Go's etcd reports the state before a snapshot until it applies another entry.
	{afterSnapshot, regexp.MustCompile(`raft_term$|raftTerm$|raftAppliedIndex$`), old, current},
}

func isIntended(stage, field, goes, ours string) bool {
	return slices.ContainsFunc(intended, func(d difference) bool {
		return (d.stage == "" || d.stage == stage) && d.field.MatchString(field) &&
			(d.goes == "" || d.goes == goes) && (d.ours == "" || d.ours == ours)
	})
}

func compare(stage string, goes, ours fields) error {
	all := maps.Clone(goes)
	maps.Copy(all, ours)
	var lines []string
	for _, field := range slices.Sorted(maps.Keys(all)) {
		if goes[field] != ours[field] && !isIntended(stage, field, goes[field], ours[field]) {
			lines = append(lines, fmt.Sprintf("%s: %q, Go %q", field, ours[field], goes[field]))
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return fmt.Errorf("%d fields differ\n  %s", len(lines), strings.Join(lines, "\n  "))
}

func main() {
	var paths repo.Paths
	paths.AddFlags("lagcheck")
	verbose := flag.Bool("v", false, "print each field of the server under test")
	flag.Parse()
	paths.MustExist()

	results := report.New()
	goes, err := observe(paths.GoEtcd(), filepath.Join(paths.Work, "go"))
	results.Outcome("Go's etcd passes through all stages", "", err)
	ours, err := observe(paths.Etcd, filepath.Join(paths.Work, "ours"))
	results.Outcome("ours passes through all stages", "", err)
	for i, stage := range stages[:min(len(goes), len(ours))] {
		detail := fmt.Sprintf("%d fields", len(ours[i]))
		results.Outcome(stage.name, detail, compare(stage.name, goes[i], ours[i]))
		if *verbose {
			for _, field := range slices.Sorted(maps.Keys(ours[i])) {
				fmt.Printf("  %s: %s\n", field, ours[i][field])
			}
		}
	}
	os.Exit(results.Close())
}
