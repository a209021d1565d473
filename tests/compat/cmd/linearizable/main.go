// Command linearizable has clients read and write shared keys, each client through one member, and
// judges their history. The scenes of tests/e2e/consistency make the faults meanwhile.
//
// For each line of its input, it waits until every member has answered its clients, and prints
// "served". When the input ends, it judges, and exits with 1 if the history cannot have happened.
package main

import (
	"bufio"
	"flag"
	"fmt"
	"log"
	"os"
	"strings"
	"time"

	"etcdpp/tests/compat/internal/wait"
)

const (
	clients    = 6
	sharedKeys = 5
	// After fewer answers of a member, the next fault would test nothing.
	minAnswers = 20
	timeout    = time.Minute
)

func main() {
	endpoints := flag.String("endpoints", "", "the members' client URLs, separated by commas")
	drawing := flag.String("drawing", "history.html", "shows a history that is not linearizable")
	flag.Parse()
	if err := run(strings.Split(*endpoints, ","), *drawing); err != nil {
		log.Fatal(err)
	}
}

func run(endpoints []string, drawing string) error {
	h, err := newHistory(endpoints)
	if err != nil {
		return err
	}
	defer h.close()
	h.record()
	for input := bufio.NewScanner(os.Stdin); input.Scan(); {
		if err := h.awaitAnswers(); err != nil {
			return err
		}
		fmt.Println("served")
	}
	h.stop()
	if err := wait.Until(timeout, 50*time.Millisecond, h.readAll); err != nil {
		return err
	}
	return h.judge(drawing)
}

// awaitAnswers also waits for clients whose calls the previous fault has swallowed.
func (h *history) awaitAnswers() error {
	before := h.answersOf()
	return wait.Until(timeout, 50*time.Millisecond, func() error {
		for i, now := range h.answersOf() {
			if done := now - before[i]; done < minAnswers {
				return fmt.Errorf("m%d has answered only %d operations", i+1, done)
			}
		}
		return nil
	})
}
