// testdata has an archive of each format version, named after the commit that began to write it.
#include <gtest/gtest.h>

#include "archive/folder_store.h"
#include "archive/testing/examiner.h"

namespace etcd::archive {
namespace {

class ReleasedArchives : public ::testing::Test {
 protected:
  void load(const std::string& commit) {
    const auto files = base::posix_file_system();
    FolderStore folder(*files, "testdata/" + commit, file_changed_ms);
    site_.storage.objects.clear();
    const std::vector<StoredObject> objects = folder.list("").value();
    for (const StoredObject& object : objects)
      ASSERT_TRUE(site_.storage.put(object.name, folder.get(object.name).value()));
  }
  std::vector<Chain> catalog() { return read_catalog(site_.storage.list("").value()); }
  Result<testing::Answer> restore(const Target& target) { return examiner_.restore(target, false); }

  // Stores a file of version 1 after the sample's end, as one of two clones would.
  void add_put_by(WriterId writer, const std::string& value) {
    const Chain chain = catalog().at(0);
    std::string kv;
    base::WireWriter(kv).bytes(1, "who");
    base::WireWriter(kv).bytes(5, value);
    const LogFile file{
        .from = LogIndex(10), .to = LogIndex(11), .revision = Revision(7), .writer = writer};
    std::string log;
    append_delta(log, {.from = file.from, .to = file.to, .changes = {{{{Revision(7), 0}}, kv}}});
    ASSERT_TRUE(site_.storage.put(log_name(chain, file), compress(log)));
  }

  testing::Site site_{1};
  testing::Clusters no_clusters_;
  testing::Examiner examiner_{site_, no_clusters_};
};

TEST_F(ReleasedArchives, RestoreEachRevision) {
  const std::map<std::int64_t, std::string> values{{3, "hello"}, {4, "alive"}, {6, "good evening"}};
  for (const char* commit : {"185b14f", "2b54333"}) {
    load(commit);
    for (const auto& [revision, value] : values) {
      const auto restored = restore({.revision = Revision(revision)});
      ASSERT_TRUE(restored) << commit << ": " << describe(restored.error());
      EXPECT_EQ(restored->content.revision, revision);
      const auto has_value = [&](const auto& key) { return key.second.first == value; };
      EXPECT_TRUE(std::ranges::any_of(restored->content.keys, has_value)) << commit << value;
    }
  }
}

TEST_F(ReleasedArchives, HaveAListOfWritersThatVouchesForTheirChains) {
  load("2b54333");
  const WriterList saved = read_writer_list(site_.storage.get("archive.json").value()).value();
  const KnownWriters writers(1, saved, LogIndex(100), Term(3));
  const std::vector<Chain> chains = catalog();
  ASSERT_EQ(chains.size(), 2u);
  for (const Chain& chain : chains) EXPECT_EQ(writers.vouches_up_to(chain.id), end_of(chain).index);
}

TEST_F(ReleasedArchives, AreContinuedAfterAnUpgradeButNotByAnEmptyMember) {
  load("185b14f");
  const Chain old = catalog().at(0);
  auto disk = std::make_unique<base::CrashFs>();
  ASSERT_TRUE(disk->open("/db", base::OpenMode::kCreateNew).value()->pwrite(0, restore({})->db));
  testing::TestClock clock;
  testing::ArchivedReplica upgraded(site_.storage, clock, 1, {.cluster = old.cluster},
                                    std::move(disk));
  testing::ArchivedReplica empty(site_.storage, clock, 2, {.cluster = old.cluster});
  for (int second = 0; second < 15; ++second) {
    empty.apply_random(site_.rng, 3);
    empty.writer().step();
    clock.advance_ms(1000);
  }
  EXPECT_EQ(empty.writer().writing().value().chain.origin.kind, Origin::Kind::kNone);
  upgraded.apply_random(site_.rng, 3);
  upgraded.writer().step();
  const Writing writing = upgraded.writer().writing().value();
  EXPECT_EQ(writing.chain.origin, (Origin{Origin::Kind::kLog, old.id, end_of(old).index}));
  EXPECT_EQ(restore({.history = old.history}).value().content,
            testing::content_of(upgraded.read_db()));
}

TEST_F(ReleasedArchives, RestoreBesideAnUnreadableFileOfAnotherWriter) {
  load("185b14f");
  add_put_by(0xa, "first");
  add_put_by(0xb, "second");
  const Chain chain = catalog().at(0);
  const auto unused = std::ranges::find(chain.logs, WriterId{0xa}, &LogFile::writer);
  site_.storage.objects.at(unused->name).content = "damaged";
  EXPECT_EQ(restore({}).value().content.keys.at("who").first, "second");
}

TEST_F(ReleasedArchives, NameBothClonesThatHaveWrittenToOneChainOfVersion1) {
  load("185b14f");
  add_put_by(0xa, "first");
  add_put_by(0xb, "second");
  const auto mixed = restore({});
  ASSERT_FALSE(mixed);
  EXPECT_TRUE(mixed.error().detail.ends_with("--writer b\n  --writer a")) << mixed.error().detail;
  const Chain chosen = written_by(catalog().at(0), 0xb);
  base::CrashFs disk;
  ASSERT_TRUE(
      rebuild({.store = site_.storage, .files = disk, .chain = chosen, .base = chosen.bases.at(0)},
              "/db", [](auto, auto) { return Status(); }));
  EXPECT_EQ(testing::content_of(bolt::read_file(disk, "/db").value()).keys.at("who").first,
            "second");
}

}  // namespace
}  // namespace etcd::archive
