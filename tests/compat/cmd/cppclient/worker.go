package main

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

const stepTimeout = 60 * time.Second

// A worker is a process that contends for the lock. After SIGUSR1 it stops itself the next time
// that it owns the lock. It prints these lines:
//
//	started                     SIGUSR1 can be sent.
//	pausing KEY                 It owns the lock with that key, and is about to stop.
//	resumed LOST EARLIER FRESH  Its first check reported a loss; a write with the guard from
//	                            before the pause succeeded; a write with a new guard succeeded.
//	leader VALUE                In an election, its observer has seen this leader.
type worker struct {
	command *exec.Cmd
	input   io.Writer
	lines   chan string
}

func startWorker(program string, args ...string) (*worker, error) {
	w := &worker{command: exec.Command(program, args...), lines: make(chan string, 100)}
	w.command.Stderr = os.Stderr
	w.command.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	output, err := w.command.StdoutPipe()
	if err != nil {
		return nil, err
	}
	if w.input, err = w.command.StdinPipe(); err != nil {
		return nil, err
	}
	if err := w.command.Start(); err != nil {
		return nil, err
	}
	go func() {
		defer close(w.lines)
		for scanner := bufio.NewScanner(output); scanner.Scan(); {
			w.lines <- scanner.Text()
		}
	}()
	return w, nil
}

// expect returns the remainder of the next line, which must begin with word.
func (w *worker) expect(word string) (string, error) {
	select {
	case line := <-w.lines:
		if remainder, ok := strings.CutPrefix(line, word); ok {
			return strings.TrimSpace(remainder), nil
		}
		return "", fmt.Errorf("%s printed %q instead of %q", w.command.Path, line, word)
	case <-time.After(stepTimeout):
		return "", fmt.Errorf("%s did not print %q", w.command.Path, word)
	}
}

func (w *worker) signal(signal syscall.Signal) { _ = w.command.Process.Signal(signal) }

func (w *worker) kill() {
	w.signal(syscall.SIGKILL)
	_ = w.command.Wait()
}
