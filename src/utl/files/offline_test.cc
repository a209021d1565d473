// The commands of etcdutl that work on a stopped member.
#include <gtest/gtest.h>

#include "apply/db_meta.h"
#include "apply/snapshot.h"
#include "base/url.h"
#include "base/wire.h"
#include "bolt/read_file.h"
#include "restore/restore.h"
#include "utl/files/defragment.h"
#include "utl/files/history_hash.h"
#include "utl/files/migration.h"
#include "utl/snapshot_status.h"
#include "utl/testing/sample.h"
#include "wal/wal.h"

namespace etcd::utl {
namespace {

using namespace std::chrono_literals;
using base::CrashFs;
using testing::kGoOn;

const std::string kFolder = "/m";
const std::string kDb = "/m/member/snap/db";

struct KeptLines : base::LogSink {
  void write(std::string_view line) override { text += line; }
  std::string text;
};

class Offline : public ::testing::Test {
 protected:
  Offline() {
    testing::write_file(disk_, "/s.db", testing::snapshot_bytes(*testing::member_with_history()));
    const auto cluster = cluster::bootstrap({{"a", {"http://a:1"}}}, "token", "a");
    EXPECT_TRUE(restore::restore(disk_, *cluster, {.snapshot = "/s.db", .data_folder = kFolder},
                                 log_, kGoOn));
    disk_.sync_all();
    lines_->text.clear();
  }

  bolt::ReadTx db() { return bolt::read_file(disk_, kDb).value(); }
  std::string migrate_to(std::string_view version, bool force = false) {
    lines_->text.clear();
    const auto target = parse_target_version(version);
    if (!target) return describe(target.error());
    const MigrationOptions options{
        .data_folder = kFolder, .target = *target, .force = force, .lock_timeout = 1ms};
    const Status migrated = migrate(disk_, options, log_, kGoOn);
    return migrated ? messages() : describe(migrated.error());
  }
  // The log lines without their first three columns.
  std::string messages() const {
    std::string out;
    for (std::string_view line : base::split(lines_->text, '\n')) {
      for (int column = 0; column < 3; ++column)
        line.remove_prefix(std::min(line.find('\t') + 1, line.size()));
      if (!line.empty()) out += std::string(line) + "\n";
    }
    return out;
  }
  std::string storage_version() {
    const auto meta = apply::read_db_meta(db());
    return meta->storage_version ? cluster::to_string(*meta->storage_version) : "none";
  }

  std::shared_ptr<KeptLines> lines_ = std::make_shared<KeptLines>();
  base::Logger log_{lines_, base::LogLevel::kInfo, base::LogFormat::kConsole, base::system_clock()};
  CrashFs disk_;
};

TEST_F(Offline, ReportsKeysRevisionAndSize) {
  const auto status = snapshot_status(db(), kGoOn);
  ASSERT_TRUE(status) << describe(status.error());
  EXPECT_EQ(status->live_keys, 49u);
  EXPECT_EQ(status->revision, 302);
  EXPECT_EQ(status->bytes, db().size_bytes());
}

TEST_F(Offline, ReportsTheFaultsOfADamagedFile) {
  const std::uint64_t pages = db().size_bytes() / 4096;
  std::size_t found = 0;
  for (std::uint64_t page = 2; page < pages; ++page) {
    const auto damaged = disk_.after_crash(base::keep_all());
    damaged->corrupt(kDb, page * 4096 + 8, "\xff\xff\xff\xff");
    const auto status = snapshot_status(bolt::read_file(*damaged, kDb).value(), kGoOn);
    if (status) continue;  // a free page
    ++found;
    EXPECT_TRUE(describe(status.error()).starts_with("snapshot file integrity check failed."))
        << page;
  }
  EXPECT_GT(found, 2u);
}

TEST_F(Offline, ComputesTheServersHashAtEachRevision) {
  const auto member = testing::member_with_history();
  const mvcc::ReadViewRef view = member->machine().publish();
  for (const std::int64_t revision : {0, 2, 100, 302}) {
    auto server = mvcc::KeySpaceHash::begin(view, Revision(revision));
    ASSERT_TRUE(server);
    ASSERT_EQ(server->step(1'000'000).value(), false);  // this step only looks for the first key
    ASSERT_EQ(server->step(1'000'000).value(), true);
    const auto hash = history_hash(db(), Revision(revision), kGoOn);
    ASSERT_TRUE(hash) << describe(hash.error());
    EXPECT_EQ(hash->hash, server->result().hash) << revision;
  }
  EXPECT_EQ(history_hash(db(), Revision(303), kGoOn).error().code, Errc::kFutureRevision);
}

TEST_F(Offline, ShrinksAFileWithoutChangingItsContents) {
  const auto before = apply::testing::read_buckets(db());
  const std::uint64_t size = db().size_bytes();
  const Status done = defragment(disk_, kFolder, 1ms, log_, kGoOn);
  ASSERT_TRUE(done) << describe(done.error());
  EXPECT_LT(db().size_bytes(), size);
  EXPECT_EQ(apply::testing::read_buckets(db()), before);
  EXPECT_NE(
      lines_->text.find("\tfinished defragmenting directory\t{\"path\": \"/m/member/snap/db\""),
      std::string::npos);
}

TEST_F(Offline, KeepsTheOldFileWhicheverCallOfADefragmentationFails) {
  const auto names = disk_.list("/m/member/snap").value();
  bool failed = true;
  for (std::uint64_t call = 1; failed; ++call) {
    const auto disk = disk_.after_crash(base::keep_all());
    const std::uint64_t failing = disk->operations() + call;
    disk->set_fault_rule([&](const base::FileOperation& operation) {
      return operation.number == failing ? std::optional(base::Fault{.code = Errc::kNoSpace})
                                         : std::nullopt;
    });
    failed = !defragment(*disk, kFolder, 1ms, log_, kGoOn);
    EXPECT_EQ(disk->list("/m/member/snap").value(), names) << call;
    EXPECT_TRUE(snapshot_status(bolt::read_file(*disk, kDb).value(), kGoOn)) << call;
  }
}

TEST_F(Offline, ReportsThatAServerHasLockedTheDb) {
  const auto server = bolt::Db::open(disk_, kDb, apply::testing::small_db());
  EXPECT_EQ(defragment(disk_, kFolder, 1ms, log_, kGoOn).error().code, Errc::kLocked);
  EXPECT_EQ(bolt::read_file(disk_, kDb).error().code, Errc::kLocked);
}

TEST_F(Offline, MigratesOneMinorVersionAtATime) {
  EXPECT_EQ(migrate_to("3.6"), "updated storage version\t{\"new-storage-version\": \"3.6.0\"}\n");
  EXPECT_EQ(storage_version(), "3.6.0");
  EXPECT_EQ(migrate_to("3.6"), "storage version up-to-date\t{\"storage-version\": \"3.6\"}\n");
  EXPECT_EQ(migrate_to("3.5"), "updated storage version\t{\"new-storage-version\": \"3.5.0\"}\n");
  EXPECT_EQ(storage_version(), "none");
  EXPECT_EQ(migrate_to("3.7"),
            "updated storage version\t{\"new-storage-version\": \"3.6.0\"}\n"
            "updated storage version\t{\"new-storage-version\": \"3.7.0\"}\n");
  EXPECT_EQ(storage_version(), "3.7.0");
}

TEST_F(Offline, MigratesToAnUnknownVersionOnlyByForce) {
  EXPECT_EQ(migrate_to("3.8"), "cannot create migration plan: version \"3.8.0\" is not supported");
  EXPECT_EQ(storage_version(), "none");
  EXPECT_EQ(
      migrate_to("3.8", true),
      "normal migrate failed, trying with force\t"
      "{\"error\": \"cannot create migration plan: version \\\"3.8.0\\\" is not supported\"}\n"
      "forcefully set storage version\t{\"storage-version\": \"3.8\"}\n");
  EXPECT_EQ(storage_version(), "3.8.0");
}

TEST_F(Offline, MigratesToAnotherMajorVersionOnlyByForce) {
  EXPECT_EQ(migrate_to("4.0"),
            "cannot create migration plan: changing major storage version is not supported");
  EXPECT_EQ(storage_version(), "none");
  EXPECT_TRUE(migrate_to("4.0", true).starts_with("Changing major storage version"));
  EXPECT_EQ(storage_version(), "4.0.0");
}

TEST_F(Offline, RefusesToMigrateIfTheEntriesOfTheWalCannotBeRead) {
  int listings = 0;  // The first listing is for the newest snapshot.
  disk_.set_fault_rule([&](const base::FileOperation& call) {
    const bool is_listing = call.call == base::FileCall::kList && call.path == "/m/member/wal";
    return is_listing && ++listings > 1 ? std::optional(base::Fault{}) : std::nullopt;
  });
  EXPECT_TRUE(migrate_to("3.6", true).starts_with("failed to read wal"));
  EXPECT_EQ(storage_version(), "none");
}

TEST_F(Offline, RefusesToMigrateWithoutTheWalOrATerm) {
  ASSERT_TRUE(disk_.remove_all("/m/member/wal"));
  EXPECT_TRUE(migrate_to("3.6", true).starts_with("failed to open wal"));
  {
    const auto opened = bolt::Db::open(disk_, kDb, apply::testing::small_db()).value();
    bolt::WriteTx tx = opened->begin_write().value();
    bolt::Bucket* const meta = tx.create_bucket_if_missing("meta").value();
    ASSERT_TRUE(meta->put("term", std::string(8, 0)) && tx.commit());
  }
  EXPECT_EQ(migrate_to("3.6", true), "missing term information");
  EXPECT_EQ(storage_version(), "none");
}

TEST_F(Offline, RefusesAVersionThatCannotReadTheLog) {
  {
    const wal::Snapshot from = wal::newest_snapshot(disk_, "/m/member/wal").value();
    const auto opened = wal::Wal::open(disk_, "/m/member/wal", from);
    ASSERT_TRUE(opened);
    raft::Entry entry;
    entry.term = Term(1);
    entry.index = from.index.next();
    std::string version, data;
    base::WireWriter(version).bytes(1, "3.6.0");
    base::WireWriter(data).bytes(9900, version);  // downgrade_version_test
    entry.data = base::SharedBytes(data);
    ASSERT_TRUE(opened->wal->save(std::nullopt, raft::Entries({entry})) && opened->wal->sync());
  }
  EXPECT_EQ(migrate_to("3.6"), "updated storage version\t{\"new-storage-version\": \"3.6.0\"}\n");
  EXPECT_EQ(migrate_to("3.5"),
            "cannot downgrade storage, WAL contains newer entries, as the target version (3.5.0) "
            "is lower than the "
            "version (3.6.0) detected from WAL logs");
  EXPECT_NE(migrate_to("3.5", true).find("forcefully cleared storage version\n"),
            std::string::npos);
}

TEST(TargetVersion, RejectsInvalidVersionsWithEtcdsTexts) {
  const auto refusal = [](std::string_view text) {
    return describe(parse_target_version(text).error());
  };
  EXPECT_EQ(refusal("3"), "wrong target version format, expected \"X.Y\", got \"3\"");
  EXPECT_EQ(refusal("3.7.0"), "wrong target version format, expected \"X.Y\", got \"3.7.0\"");
  EXPECT_EQ(refusal("a.b"),
            "failed to parse target version: strconv.ParseInt: parsing \"a\": invalid syntax");
  EXPECT_EQ(refusal("3.99999999999999999999"),
            "failed to parse target version: strconv.ParseInt: parsing \"99999999999999999999\": "
            "value out of range");
  EXPECT_EQ(refusal("3.4"), "target version \"3.4\" not supported. Minimal \"3.5\"");
  EXPECT_EQ(parse_target_version("3.10"), (cluster::Version{.major = 3, .minor = 10, .patch = 0}));
}

}  // namespace
}  // namespace etcd::utl
