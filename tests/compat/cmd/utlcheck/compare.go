package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"etcdpp/tests/compat/internal/report"
)

// outcome is what a command line did, without what differs from run to run.
type outcome struct {
	status string
	stdout string
	errors string // the "Error:" lines
	log    string // levels, messages and fields
	files  string // those that it made or removed, with their modes
}

func (o *options) compare(results *report.Report, files string, line commandLine) {
	theirs, err := o.run(filepath.Join(o.Reference, "etcdutl"), files, line)
	if err != nil {
		results.Fail(line.words, err.Error())
		return
	}
	ours, err := o.run(o.utl, files, line)
	if err != nil {
		results.Fail(line.words, err.Error())
		return
	}
	if o.verbose {
		fmt.Printf("%s\n  Go   %q\n  ours %q\n", line.words, theirs, ours)
	}
	difference := theirs.difference(ours)
	switch {
	case line.instead == unknown && !ours.isFailure():
		results.Fail(line.words, "ours exits with 0")
	case difference == "":
		results.Pass(line.words, "")
	case line.instead == unknown, line.instead != "" && theirs.isFailure() == ours.isFailure():
		results.Pass(line.words, "differs: "+line.instead)
	default:
		results.Fail(line.words, difference)
	}
}

func (o outcome) isFailure() bool { return o.status != "exit status 0" }

func (o outcome) difference(ours outcome) string {
	for _, part := range []struct{ name, theirs, ours string }{
		{"status", o.status, ours.status},
		{"stdout", o.stdout, ours.stdout},
		{"errors", o.errors, ours.errors},
		{"log", o.log, ours.log},
		{"files", o.files, ours.files},
	} {
		if part.theirs != part.ours {
			return fmt.Sprintf("%s:\n  Go   %q\n  ours %q", part.name, part.theirs, part.ours)
		}
	}
	return ""
}

// run runs the command line in a copy of the files.
func (o *options) run(program, files string, line commandLine) (outcome, error) {
	folder := filepath.Join(o.Work, "run")
	if err := os.RemoveAll(folder); err != nil {
		return outcome{}, err
	}
	if out, err := exec.Command("cp", "-r", "--sparse=always", files, folder).CombinedOutput(); err != nil {
		return outcome{}, fmt.Errorf("cp: %w: %s", err, out)
	}
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()
	command := exec.CommandContext(ctx, program, strings.Fields(line.words)...)
	command.Dir = folder
	var stdout, stderr bytes.Buffer
	command.Stdout, command.Stderr = &stdout, &stderr
	var exit *exec.ExitError
	if err := command.Run(); err != nil && !errors.As(err, &exit) {
		return outcome{}, err
	}
	before, err := list(files)
	if err != nil {
		return outcome{}, err
	}
	after, err := list(folder)
	return outcome{
		status: fmt.Sprintf("exit status %d", command.ProcessState.ExitCode()),
		stdout: stdout.String(),
		errors: errorLines(stderr.String()),
		log:    logLines(stderr.String()),
		files:  missing(after, before, "+") + missing(before, after, "-"),
	}, err
}

func errorLines(stderr string) string {
	var kept strings.Builder
	for line := range strings.Lines(stderr) {
		if strings.HasPrefix(line, "Error: ") {
			kept.WriteString(line)
		}
	}
	return kept.String()
}

var (
	// Of Go's lines only those of the tool count, not those of the database and of raft.
	toolCaller = regexp.MustCompile(`^(snapshot|membership|schema|etcdutl|utl|files|restore|backend/backend)\b`)
	// What no two runs have in common; and another program's copy of a database has other sizes.
	varying = regexp.MustCompile(`"(took|current-db-size[a-z-]*)": ("[^"]*"|-?\d+)`)
)

// logLines keeps levels, messages and fields.
func logLines(stderr string) string {
	var kept strings.Builder
	for line := range strings.Lines(stderr) {
		columns := strings.SplitN(strings.TrimSpace(line), "\t", 4)
		if len(columns) == 4 && toolCaller.MatchString(columns[2]) {
			fmt.Fprintf(&kept, "%s %s\n", columns[1], varying.ReplaceAllString(columns[3], `"$1": …`))
		}
	}
	return kept.String()
}

// missing are the lines of a that b does not have, behind a mark.
func missing(a, b []string, mark string) string {
	var lines strings.Builder
	for _, line := range a {
		if !slices.Contains(b, line) {
			lines.WriteString(mark + line + "\n")
		}
	}
	return lines.String()
}

// list names all files with what their owner may do: Go's lets others read .snap files,
// ours does not. Sizes may differ, too.
func list(folder string) ([]string, error) {
	var names []string
	err := filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			relative, _ := filepath.Rel(folder, path)
			names = append(names, fmt.Sprintf("%s %s", info.Mode()&^0o077, relative))
		}
		return err
	})
	return names, err
}
