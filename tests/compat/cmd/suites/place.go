package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"time"
)

type outcome string

const (
	passed  outcome = "PASS"
	failed  outcome = "FAIL"
	skipped outcome = "SKIP"
)

type result struct {
	outcome outcome
	detail  string
	took    time.Duration
	final   bool // The failure must not be retried.
}

// These tests expect the alarm CORRUPT or an exit where a member repairs itself.
var expectsNoRepair = regexp.MustCompile(`(?i)corrupt|BreakConsistentIndex`)

// place is the folder that looks to the suites like etcd's source tree:
// <work>/bin with the three programs, <work>/tests/fixtures, and
// <work>/tests/here<number> as working folder, so that their relative paths hold.
type place struct {
	work, reference string
	isolates        bool
	other           *place // with Go etcd as the server; nil: none
}

func newPlace(o options, isolates bool) (*place, error) {
	p := &place{isolates: isolates}
	for _, path := range []struct {
		into *string
		from string
	}{{&p.work, o.Work}, {&p.reference, o.Reference}, {&o.Etcd, o.Etcd}} {
		absolute, err := filepath.Abs(path.from)
		if err != nil {
			return nil, err
		}
		*path.into = absolute
	}
	o.Reference = p.reference
	for _, folder := range []string{"bin", "tests", "logs"} {
		if err := os.RemoveAll(filepath.Join(p.work, folder)); err != nil {
			return nil, err
		}
		if err := os.MkdirAll(filepath.Join(p.work, folder), 0o755); err != nil {
			return nil, err
		}
	}
	links := map[string]string{
		"bin/etcdctl":    o.Tool("etcdctl"),
		"bin/etcdutl":    o.Tool("etcdutl"),
		"tests/fixtures": filepath.Join(p.reference, "fixtures"),
	}
	for name, target := range links {
		if _, err := os.Stat(target); err != nil {
			return nil, err
		}
		if err := os.Symlink(target, filepath.Join(p.work, name)); err != nil {
			return nil, err
		}
	}
	if err := p.placeServer(o); err != nil {
		return nil, err
	}
	// Tests of mixed versions are skipped without the first, and one test fails
	// without the second, which etcd's modules don't have: see ../../suites/README.md.
	return p, p.linkIfThere(map[string]string{
		"bin/etcd-last-release": "etcd-last-release",
		"etcd.conf.yml.sample":  "etcd.conf.yml.sample",
	})
}

func referencePlace(o options, isolates bool) (*place, error) {
	o.Etcd = o.GoEtcd()
	o.Work += "-reference"
	return newPlace(o, isolates)
}

func (p *place) linkIfThere(links map[string]string) error {
	for name, target := range links {
		if err := os.Remove(filepath.Join(p.work, name)); err != nil && !os.IsNotExist(err) {
			return err
		}
		target = filepath.Join(p.reference, target)
		if _, err := os.Stat(target); err != nil {
			continue
		}
		if err := os.Symlink(target, filepath.Join(p.work, name)); err != nil {
			return err
		}
	}
	return nil
}

// placeServer makes bin/etcd: the server under test, or a script that hands what
// it has no command for to Go's.
func (p *place) placeServer(o options) error {
	path := filepath.Join(p.work, "bin/etcd")
	if !o.goProxies {
		return os.Symlink(o.Etcd, path)
	}
	script := fmt.Sprintf("#!/bin/sh\ncase $1 in gateway | grpc-proxy) exec '%s' \"$@\" ;; *) exec '%s' \"$@\" ;; esac\n",
		filepath.Join(p.reference, "etcd"), o.Etcd)
	return os.WriteFile(path, []byte(script), 0o755)
}

// run runs one test in a process of its own and leaves nothing behind. Calls at
// the same time have different numbers.
func (p *place) run(t test, number int) result {
	folder := filepath.Join(p.work, "tests", fmt.Sprint("here", number))
	logPath := filepath.Join(p.work, "logs", t.fileName()+".log")
	if err := os.MkdirAll(folder, 0o755); err != nil {
		return result{outcome: failed, detail: err.Error()}
	}
	defer os.RemoveAll(folder)

	started := time.Now()
	output, err := p.execute(t, folder)
	if !p.isolates {
		killOrphans()
	}
	took := time.Since(started)
	if writeErr := os.WriteFile(logPath, output, 0o644); writeErr != nil {
		return result{outcome: failed, detail: writeErr.Error(), took: took}
	}
	verdict := judge(t, string(output), err)
	if t.suite == robustnessSuite {
		verdict = judgeRobustness(verdict, string(output))
		if !verdict.final {
			_ = os.RemoveAll(p.reportFolder(t)) // It takes up to 400 MB.
		}
	}
	verdict.took = took
	if verdict.outcome == failed {
		verdict.detail += " (" + logPath + ")"
	}
	return verdict
}

// reportFolder is where the robustness suite saves histories and data directories.
func (p *place) reportFolder(t test) string { return filepath.Join(p.work, "logs", t.fileName()) }

func (p *place) execute(t test, folder string) ([]byte, error) {
	ctx, cancel := context.WithTimeout(context.Background(), t.timeout+5*time.Second)
	defer cancel()
	// Tests make unix sockets there, whose paths must be short.
	temporary, err := os.MkdirTemp("", "etcd")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(temporary)
	start := exec.CommandContext
	if p.isolates {
		start = isolatedCommand
	}
	command := start(ctx, filepath.Join(p.reference, t.suite+".test"),
		"-test.v", "-test.count=1", "-test.run="+t.pattern(), "-test.timeout="+t.timeout.String(),
		"-bin-dir="+filepath.Join(p.work, "bin"))
	command.Dir = folder
	command.Env = append(os.Environ(), "TMPDIR="+temporary)
	if expectsNoRepair.MatchString(t.pattern()) {
		command.Env = append(command.Env, "ETCD_REPAIR=never")
	}
	// The members' logs go into the output, and a failed scenario's data beside it.
	if t.suite == robustnessSuite {
		command.Env = append(command.Env, "EXPECT_DEBUG=true", "RESULTS_DIR="+p.reportFolder(t))
	}
	command.WaitDelay = time.Second
	return command.CombinedOutput()
}

// leavesOnlyChildren tells whether what failed is the suites' check, after the last
// test of a process, for goroutines that still run, and these only wait for children
// that were told to stop. Where more tests follow, they are gone by then.
func leavesOnlyChildren(output string) bool {
	_, left, found := strings.Cut(output, "Unexpected goroutines running after all test(s).\n")
	return found && strings.Count(left, " instances of:\n") == strings.Count(left, "created by go.etcd.io/etcd/pkg/v3/expect.NewExpectWithEnv")
}

// judge reads the verdict of a test from the output of `-test.v`. A parent whose
// subtests were all skipped counts as skipped, though Go calls it passed.
func judge(t test, output string, err error) result {
	verdicts := map[outcome]int{}
	var own outcome
	for _, match := range verdictLine.FindAllStringSubmatch(output, -1) {
		if match[2] == t.name {
			own = outcome(match[1])
		}
		if strings.HasPrefix(match[2], t.name+"/") {
			verdicts[outcome(match[1])]++
		}
	}
	switch {
	case own == "" && err == nil:
		return result{outcome: failed, detail: "no such test"}
	case own == passed && leavesOnlyChildren(output):
		return result{outcome: passed, detail: "(its child was left to end)"}
	case own == failed || err != nil:
		return result{outcome: failed, detail: fmt.Sprint(err)}
	case own == skipped || verdicts[passed] == 0 && verdicts[skipped] > 0:
		return result{outcome: skipped}
	default:
		return result{outcome: passed}
	}
}

var verdictLine = regexp.MustCompile(`(?m)^\s*--- (PASS|FAIL|SKIP): (\S+) \(`)
