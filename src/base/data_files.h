// The names of all files in a member's data directory. docs/internals/formats.md describes their
// contents, and datadir/paths.h joins the names to paths. They stand in the lowest module because
// wal, bolt, apply and archive each write some of the files.
#pragma once

namespace etcd::data_files {

// A file has one of these endings until it is complete.
inline constexpr const char* kUnfinishedSuffix = ".tmp";
inline constexpr const char* kSecondWriterSuffix = ".new";  // If two programs write the file.
// A damaged segment or snapshot is kept with this ending.
inline constexpr const char* kBrokenSuffix = ".broken";
// An empty file that tests whether a directory can be written, as in etcd.
inline constexpr const char* kProbe = ".touch";

// In the data directory itself.
inline constexpr const char* kMember = "member";
inline constexpr const char* kV2Proxy = "proxy";  // Only etcd's v2 proxy has made it.
inline constexpr const char* kAutoCertificates = "fixtures";
inline constexpr const char* kRestoreMarker = "restore-in-progress";
inline constexpr const char* kRestoredMember = "member.tmp";
inline constexpr const char* kRestoredWalSuffix = ".restoring";  // It follows the --wal-dir.
inline constexpr const char* kReplacedPrefix = "before-";        // A restore's label follows.

// In member/.
inline constexpr const char* kSnap = "snap";
inline constexpr const char* kWal = "wal";
inline constexpr const char* kRepairNote = "repair";
inline constexpr const char* kSurvivors = "survivors";
inline constexpr const char* kRecoveryOrder = "recovery-order";
inline constexpr const char* kArchiveWriters = "archive.json";
inline constexpr const char* kWitnessNote = "witness";
inline constexpr const char* kReplicaMarker = "replica";
inline constexpr const char* kKeptSets = "damaged";
inline constexpr const char* kDamageReport = "damage.txt";  // It lies in one of these sets.

// In member/wal/.
inline constexpr const char* kSegmentSuffix = ".wal";  // It follows <sequence>-<index>.
inline constexpr const char* kNextSegmentsOfGo[] = {"0.tmp", "1.tmp"};
// This name differs from Go's, because Go's etcd would use the file as it is.
inline constexpr const char* kNextSegment = "next.tmp";

// In member/snap/.
inline constexpr const char* kDb = "db";
inline constexpr const char* kRecoveryDb = "recovery.db";
inline constexpr const char* kSnapshotSuffix = ".snap";       // It follows <term>-<index>.
inline constexpr const char* kReceivedDbSuffix = ".snap.db";  // It follows <index>.

// Go's etcd removes all files in member/snap/ that have one of these two prefixes.
inline constexpr const char* kTemporaryPrefix = "tmp";
inline constexpr const char* kTemporaryDbPrefix = "db.tmp";
// This program keeps the next three. Under Go's etcd they would waste space or become outdated.
inline constexpr const char* kReserve = "tmp.reserve";
inline constexpr const char* kRetentionNotes = "tmp.retention";
inline constexpr const char* kIndexPrefix = "tmp.index.";
// These are unfinished databases. Each suffix follows the path of the database.
inline constexpr const char* kReceptionPrefix = "tmp.snapshot.";
inline constexpr const char* kNewFileSuffix = ".tmp.new";
inline constexpr const char* kDefragmentSuffix = ".tmp.defragment";
inline constexpr const char* kRepairSuffix = ".tmp.repair";
inline constexpr const char* kRescueSuffix = ".tmp.rescue";
inline constexpr const char* kArchiveCheckSuffix = ".tmp.archive";
inline constexpr const char* kPrunedSuffix = ".tmp.pruned";
inline constexpr const char* kLastMembersSuffix = ".tmp.members";

}  // namespace etcd::data_files
