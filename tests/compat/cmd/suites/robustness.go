package main

import (
	"regexp"
	"strings"
)

// robustnessSuite is etcd's robustness suite, as build-robustness.sh builds it. Its scenarios are
// random, so a second try that passes says nothing about a first one that failed.
const robustnessSuite = "robustness"

// validations are the lines that a scenario prints if it was validated to the end. The suite
// leaves out two of its validations, without failing, if it finds no requests in the WAL.
var validations = []string{
	"Linearization success",
	"Watch validation success",
	"Serializable validation success",
	"all checks have run",
}

var (
	// tooSlow matches the suite's complaint about the rate of requests before the fault.
	tooSlow = regexp.MustCompile(`Requiring minimal \S+ qps before failpoint .* got (\d+)`)
	// failedCheck matches every other failure. main_test.go prints nothing but errors.
	failedCheck = regexp.MustCompile(
		`(?m)^\s+main_test\.go:\d+: (.*)|Error Trace:|^panic: |^fatal error: |Unexpected gorout`)
	// ownFailure matches what suites/robustness/ reports when it ends a scenario.
	ownFailure = regexp.MustCompile(`no isolated member has .*|the server has no failpoints.*`)
	snapshot   = regexp.MustCompile(`the isolated member has installed a snapshot: .*"msg":(".*?")`)
)

// judgeRobustness refines the verdict of a scenario. A failure may be retried only if all checks
// have passed, and the machine was too slow for the rate of requests that the suite demands.
func judgeRobustness(verdict result, output string) result {
	problem := robustnessProblem(output)
	slow := tooSlow.FindStringSubmatch(output)
	switch {
	case verdict.outcome == skipped:
	case problem != "":
		return result{outcome: failed, detail: problem, final: true}
	case verdict.outcome == failed && slow != nil:
		verdict.detail = "valid, but only " + slow[1] + " requests a second before the fault"
	case verdict.outcome == failed:
		verdict.final = true
	default:
		if match := snapshot.FindStringSubmatch(output); match != nil {
			verdict.detail = "the isolated member logged " + match[1]
		}
	}
	return verdict
}

// robustnessProblem describes the first failed or missing check, or returns "".
func robustnessProblem(output string) string {
	for _, pattern := range []*regexp.Regexp{failedCheck, ownFailure} {
		if line := pattern.FindString(output); line != "" {
			return strings.TrimSpace(line[:min(len(line), 160)])
		}
	}
	for _, line := range validations {
		if !strings.Contains(output, line) {
			return `the output lacks "` + line + `"`
		}
	}
	return ""
}
