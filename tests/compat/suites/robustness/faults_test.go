//go:build robustness

package robustness

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"go.etcd.io/etcd/server/v3/etcdserver"
	"go.etcd.io/etcd/tests/v3/framework/e2e"
	"go.etcd.io/etcd/tests/v3/robustness/failpoint"
	"go.etcd.io/etcd/tests/v3/robustness/identity"
	"go.etcd.io/etcd/tests/v3/robustness/report"
	"go.etcd.io/etcd/tests/v3/robustness/scenarios"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"
)

// faults are injected into clusters of three, on the traffic that the suite draws.
var faults = map[string]failpoint.Failpoint{
	"Kill":                      failpoint.KillFailpoint,
	"Blackhole":                 failpoint.BlackholePeerNetwork,
	"BlackholeUntilSnapshot":    failpoint.BlackholeUntilSnapshot,
	"Delay":                     failpoint.DelayPeerNetwork,
	"Drop":                      failpoint.DropPeerNetwork,
	"MemberReplace":             failpoint.MemberReplace,
	"MemberDowngrade":           failpoint.MemberDowngrade,
	"MemberDowngradeUpgrade":    failpoint.MemberDowngradeUpgrade,
	"afterCommit":               failpoint.AfterCommitPanic,
	"afterStartDBTxn":           failpoint.BackendAfterStartDBTxnPanic,
	"afterWritebackBuf":         failpoint.BackendAfterWritebackBufPanic,
	"applyBeforeOpenSnapshot":   failpoint.ApplyBeforeOpenSnapshot,
	"beforeApplyOneConfChange":  failpoint.BeforeApplyOneConfChangeSleep,
	"beforeCommit":              failpoint.BeforeCommitPanic,
	"beforeSendWatchResponse":   failpoint.SleepBeforeSendWatchResponse,
	"beforeStartDBTxn":          failpoint.BackendBeforeStartDBTxnPanic,
	"beforeWritebackBuf":        failpoint.BackendBeforeWritebackBufPanic,
	"commitAfterPreCommitHook":  failpoint.BackendAfterPreCommitHookPanic,
	"commitBeforePreCommitHook": failpoint.BackendBeforePreCommitHookPanic,
	"defragBeforeCopy":          failpoint.DefragBeforeCopyPanic,
	"defragBeforeRename":        failpoint.DefragBeforeRenamePanic,
	"raftAfterApplySnap":        failpoint.RaftAfterApplySnapPanic,
	"raftAfterSave":             failpoint.RaftAfterSavePanic,
	"raftAfterSaveSleep":        failpoint.RaftAfterSaveSleep,
	"raftAfterSaveSnap":         failpoint.RaftAfterSaveSnapPanic,
	"raftAfterWALRelease":       failpoint.RaftAfterWALReleasePanic,
	"raftBeforeApplySnap":       failpoint.RaftBeforeApplySnapPanic,
	"raftBeforeFollowerSend":    failpoint.RaftBeforeFollowerSendPanic,
	"raftBeforeLeaderSend":      failpoint.RaftBeforeLeaderSendPanic,
	"raftBeforeSave":            failpoint.RaftBeforeSavePanic,
	"raftBeforeSaveSleep":       failpoint.RaftBeforeSaveSleep,
	"raftBeforeSaveSnap":        failpoint.RaftBeforeSaveSnapPanic,
}

// compactionFaults need traffic that does not compact, and a cluster without proxies.
// The suite's own exploration never offers both.
var compactionFaults = map[string]failpoint.Failpoint{
	"compactBeforeCommitScheduledCompact": failpoint.CompactBeforeCommitScheduledCompactPanic,
	"compactAfterCommitScheduledCompact":  failpoint.CompactAfterCommitScheduledCompactPanic,
	"compactBeforeCommitBatch":            failpoint.CompactBeforeCommitBatchPanic,
	"compactAfterCommitBatch":             failpoint.CompactAfterCommitBatchPanic,
	"compactBeforeSetFinishedCompact":     failpoint.CompactBeforeSetFinishedCompactPanic,
	"compactAfterSetFinishedCompact":      failpoint.CompactAfterSetFinishedCompactPanic,
}

// TestEachFault injects every fault of the suite once. TestRobustnessExploratory picks its faults
// at random, and reaches one for snapshots in only a few of a hundred scenarios.
func TestEachFault(t *testing.T) {
	testRunner.BeforeTest(t)
	for _, name := range slices.Sorted(maps.Keys(faults)) {
		t.Run(name, func(t *testing.T) { run(t, draw(t, faults[name])) })
	}
	for _, name := range slices.Sorted(maps.Keys(compactionFaults)) {
		t.Run(name, func(t *testing.T) {
			scenario := draw(t, compactionFaults[name])
			scenario.Profile.Compaction = nil
			scenario.Cluster.PeerProxy = false
			scenario.Cluster.ServerConfig.CompactionBatchLimit = 10
			run(t, scenario)
		})
	}
}

// TestMixedSnapshot sends a snapshot between the server under test and etcd's last release.
func TestMixedSnapshot(t *testing.T) {
	testRunner.BeforeTest(t)
	for name, version := range map[string]e2e.ClusterVersion{
		"FromLastRelease": e2e.QuorumLastVersion,
		"ToLastRelease":   e2e.MinorityLastVersion,
	} {
		t.Run(name, func(t *testing.T) {
			scenario := draw(t, isolateMinority)
			scenario.Cluster.Version = version
			run(t, scenario)
		})
	}
}

// isolateMinority isolates the last member until it needs a snapshot. In a mixed cluster, that
// member runs another program than the other two.
var isolateMinority failpoint.Failpoint = isolateLast{failpoint.BlackholeUntilSnapshot}

type isolateLast struct{ failpoint.Failpoint }

func (isolateLast) Inject(
	ctx context.Context, t *testing.T, _ *zap.Logger, cluster *e2e.EtcdProcessCluster,
	_ time.Time, _ identity.Provider,
) ([]report.ClientReport, error) {
	const untilSnapshot = true
	last := cluster.Procs[len(cluster.Procs)-1]
	return nil, failpoint.Blackhole(ctx, t, last, cluster, untilSnapshot)
}

// draw takes one of the suite's random scenarios for three members, and adapts it to the fault.
func draw(t *testing.T, fault failpoint.Failpoint) scenarios.TestScenario {
	choices := slices.DeleteFunc(scenarios.Exploratory(t), func(s scenarios.TestScenario) bool {
		return s.Cluster.ClusterSize != 3
	})
	scenario := choices[rand.N(len(choices))]
	scenario.Failpoint = fault
	scenario.Cluster.Version = e2e.CurrentVersion
	server := &scenario.Cluster.ServerConfig
	switch {
	case slices.Contains(snapshotFaults, fault):
		server.SnapshotCount = min(server.SnapshotCount, 100)
		server.SnapshotCatchUpEntries = 100
	case fault == failpoint.MemberDowngrade || fault == failpoint.MemberDowngradeUpgrade:
		server.SnapshotCatchUpEntries = etcdserver.DefaultSnapshotCatchUpEntries
	}
	return scenario
}

func run(t *testing.T, scenario scenarios.TestScenario) {
	logger := zaptest.NewLogger(t)
	logger.Info("drew a scenario", zap.String("name", scenario.Name))
	scenario.Cluster.Logger = logger
	cluster, err := startMembers(t.Context(), t, scenario.Cluster)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = forcestopCluster(cluster) })
	if err := failpoint.Validate(cluster, scenario.Failpoint, scenario.Profile); err != nil {
		t.Fatal(err)
	}
	runAndCheck(t.Context(), t, logger, scenario, cluster)
}
