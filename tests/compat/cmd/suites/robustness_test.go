package main

import (
	"strings"
	"testing"
)

func TestRetriesOnlyValidScenariosThatWereTooSlow(t *testing.T) {
	valid := strings.Join(validations, "\n") + "\n"
	const slow = "    traffic.go:1: Requiring minimal 100.0 qps before failpoint x, got 42.5 qps\n"
	for name, c := range map[string]struct {
		suite   outcome
		output  string
		outcome outcome
		final   bool
	}{
		"valid":               {passed, valid, passed, false},
		"slow":                {failed, slow + valid, failed, false},
		"slow and other hash": {failed, slow + "    main_test.go:1: hash\n" + valid, failed, true},
		"slow and assertion":  {failed, slow + "\tError Trace:\n" + valid, failed, true},
		"slow and panic":      {failed, slow + valid + "panic: x\n", failed, true},
		"slow, not validated": {failed, slow + validations[0], failed, true},
		"not validated":       {passed, validations[0], failed, true},
		"unknown failure":     {failed, valid, failed, true},
	} {
		got := judgeRobustness(result{outcome: c.suite}, c.output)
		if got.outcome != c.outcome || got.final != c.final {
			t.Errorf("%s: got %+v", name, got)
		}
	}
}
