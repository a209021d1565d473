//go:build robustness

package robustness

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.etcd.io/etcd/tests/v3/framework/e2e"
	"go.etcd.io/etcd/tests/v3/robustness/failpoint"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/report"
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

// crashAfterWALRelease sets the failpoint only when the partition has ended. Our member reaches it
// after each snapshot of its own, and the suite cannot isolate a member that has crashed already.
type crashAfterWALRelease struct{ failpoint.Failpoint }

func (crashAfterWALRelease) Inject(
	ctx context.Context, t *testing.T, _ *zap.Logger, cluster *e2e.EtcdProcessCluster,
	_ time.Time, _ identity.Provider,
) ([]report.ClientReport, error) {
	const untilSnapshot = true
	follower := cluster.Procs[(cluster.WaitLeader(t)+1)%len(cluster.Procs)]
	if err := failpoint.Blackhole(ctx, t, follower, cluster, untilSnapshot); err != nil {
		return nil, err
	}
	if err := follower.Failpoints().SetupHTTP(ctx, "raftAfterWALRelease", "panic"); err != nil {
		return nil, err
	}
	// Wait also reports the exit code of the crash as an error.
	err := follower.Wait(ctx)
	if err != nil && !strings.Contains(err.Error(), "unexpected exit code") {
		return nil, fmt.Errorf("the member has not crashed: %w", err)
	}
	return nil, follower.Start(ctx)
}

// runAndCheck takes the place of the suite's testRobustness. It also fails if a fault that is about
// snapshots has not made the isolated member install one.
func runAndCheck(
	ctx context.Context, t *testing.T, logger *zap.Logger,
	scenario scenarios.TestScenario, cluster *e2e.EtcdProcessCluster,
) {
	needsSnapshot := slices.Contains(snapshotFaults, scenario.Failpoint)
	if scenario.Failpoint == failpoint.RaftAfterWALReleasePanic {
		scenario.Failpoint = crashAfterWALRelease{scenario.Failpoint}
	}
	testRobustness(ctx, t, logger, scenario, cluster)
	if needsSnapshot {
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
