//go:build robustness

package robustness

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"testing"

	"go.etcd.io/etcd/tests/v3/framework/e2e"
	"go.etcd.io/etcd/tests/v3/robustness/failpoint"
	"go.etcd.io/etcd/tests/v3/robustness/scenarios"
	"go.uber.org/zap"
)

// snapshotFaults isolate a member until it needs its leader's snapshot.
var snapshotFaults = []failpoint.Failpoint{
	failpoint.BlackholeUntilSnapshot,
	failpoint.RaftBeforeSaveSnapPanic,
	failpoint.RaftAfterSaveSnapPanic,
	failpoint.RaftBeforeApplySnapPanic,
	failpoint.RaftAfterApplySnapPanic,
	failpoint.RaftAfterWALReleasePanic,
	failpoint.ApplyBeforeOpenSnapshot,
	isolateMinority,
}

// runAndCheck takes the place of the suite's testRobustness. It also fails if a fault that is about
// snapshots has not made the isolated member install one.
func runAndCheck(
	ctx context.Context, t *testing.T, logger *zap.Logger,
	scenario scenarios.TestScenario, cluster *e2e.EtcdProcessCluster,
) {
	testRobustness(ctx, t, logger, scenario, cluster)
	if slices.Contains(snapshotFaults, scenario.Failpoint) {
		proof := installedSnapshot(cluster)
		if proof == "" {
			t.Fatal("no isolated member has installed its leader's snapshot")
		}
		t.Log("the isolated member has installed a snapshot:", proof)
	}
	// cmd/suites looks for this line.
	t.Log("all checks have run")
}

var receivedIndex = regexp.MustCompile(
	`"received and saved database snapshot".*"incoming-snapshot-index":(\d+)`)

// installedSnapshot returns the log line in which an isolated member reports an installed
// snapshot, or "". A member that crashes during the installation either completes it when it
// starts, or finds its database at the snapshot's index.
func installedSnapshot(cluster *e2e.EtcdProcessCluster) string {
	for _, process := range cluster.Procs {
		m := process.(*member)
		if !m.wasIsolated {
			continue
		}
		index := ""
		for _, line := range m.logLines()[m.isolatedAt:] {
			says := func(text string) bool { return strings.Contains(line, `"msg":"`+text+`"`) }
			if match := receivedIndex.FindStringSubmatch(line); match != nil {
				index = match[1]
			}
			if index == "" {
				continue
			}
			if says("applied snapshot") || says("Recovering from snapshot backend") ||
				strings.Contains(line, `"msg":"restore consistentIndex","index":`+index+"}") {
				return strings.TrimSpace(line)
			}
		}
	}
	return ""
}
