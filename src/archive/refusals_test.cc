// An archive's readers reject malformed names and bytes, and objects that do not belong together.
#include <gtest/gtest.h>

#include "archive/age.h"
#include "archive/bech32.h"
#include "archive/follower.h"
#include "archive/merging.h"
#include "archive/past.h"
#include "archive/retention.h"
#include "archive/state_search.h"
#include "archive/testing/archived_replica.h"
#include "archive/testing/memory_store.h"
#include "archive/zstd.h"
#include "base/hex.h"

namespace etcd::archive {
namespace {

template <typename Outcome>
::testing::AssertionResult is_refused(const Outcome& outcome, Errc code, std::string_view text) {
  if (outcome) return ::testing::AssertionFailure() << "it succeeded";
  const Error& error = outcome.error();
  return ::testing::AssertionResult(error.code == code &&
                                    error.detail.find(text) != std::string::npos)
         << describe(error);
}

TEST(MalformedArchive, RejectsImpossibleDeltas) {
  const std::vector<std::pair<Delta, std::string>> cases = {
      {{.moments = {{-1, Revision(2)}}}, "a negative time"},
      {{.changes = {{{{Revision(-2), 0}, false}, "kv"}}}, "a negative revision"},
      {{.compacted = Revision(-1)}, "a negative revision"},
      {{.writes = {{"lease", "", "value"}}}, "without bucket or key"},
      {{.writes = {{"key", "key", "value"}}}, "without a revision"}};
  for (auto [delta, reason] : cases) {
    delta.to = LogIndex(1);
    std::string log;
    append_delta(log, delta);
    EXPECT_TRUE(is_refused(read_log(log), Errc::kCorrupt, reason));
  }
}

TEST(MalformedArchive, RejectsFieldsWithImpossibleTagsOrSizes) {
  for (const char* hex : {"0000", "80808080800100", "0affffffffffffffffff01"}) {
    const std::string bytes = base::from_hex(hex).value();
    std::string_view unread = bytes;
    const Status read =
        visit_log([&] { return std::exchange(unread, {}); }, [](const Delta&) { return Status(); });
    EXPECT_TRUE(is_refused(read, Errc::kCorrupt, "malformed")) << hex;
  }
}

TEST(MalformedArchive, RejectsBadKeysHeadersAndTargets) {
  EXPECT_TRUE(bech32_decode("a", "a12uel5l"));
  EXPECT_FALSE(bech32_decode("a", "a12UEL5L"));
  EXPECT_FALSE(bech32_decode("a", "a12uel5b"));
  std::string endless;
  for (int i = 0; i < 10'000; ++i) endless += "-> other\n\n";
  for (const std::string& stanzas : {endless, std::string("-> X25519\n\n")}) {
    EXPECT_TRUE(is_refused(age_decrypt("age-encryption.org/v1\n" + stanzas + "--- x\n", {}),
                           Errc::kCorrupt, "malformed"));
  }
  EXPECT_TRUE(is_refused(read_base_description(R"({"version":2,"index":[]})"), Errc::kCorrupt,
                         "damaged base.json"));
  for (const char* text : {"", "0", "latest"})
    EXPECT_TRUE(is_refused(parse_target(text), Errc::kInvalid, "newest")) << text;
}

class AlteredArchive : public ::testing::Test {
 protected:
  AlteredArchive() {
    for (int bases = 0; bases < 2; ++bases) {
      run(member_, 5);
      member_.write_base(store_);
    }
    run(member_, 5);
  }

  // Both members apply each entry, and `writer` stores it.
  void run(testing::ArchivedReplica& writer, int entries) {
    for (; entries > 0; --entries) {
      base::Rng same = rng_;
      other_.apply_random(same);
      member_.apply_random(rng_);
      other_.hear(member_);
      other_.flush();
      member_.flush();
      writer.writer().step();
      clock_.advance_ms(600);
    }
  }
  void add_side_branch_with_base() {
    run(other_, 20);
    other_.write_base(store_);
    run(member_, 20);
  }
  std::vector<Chain> catalog() { return read_catalog(store_.list("").value()); }
  Source newest() { return find_target(store_, catalog(), {}).value(); }
  void expect_no_copy(const Source& source, std::string_view reason) {
    base::CrashFs disk;
    const auto built =
        Follower(store_, disk, "/copy").catch_up(source, [](auto, auto) { return Status(); });
    EXPECT_TRUE(is_refused(built, Errc::kCorrupt, reason));
    EXPECT_TRUE(disk.list("/copy").value().empty());
  }

  testing::TestClock clock_;
  testing::MemoryStore store_;
  testing::ArchivedReplica member_{store_, clock_, 1};
  testing::ArchivedReplica other_{store_, clock_, 2};
  base::Rng rng_{3};
};

TEST_F(AlteredArchive, RejectsTheDescriptionOfAnotherBase) {
  const std::vector<Base> bases = catalog().at(0).bases;
  const std::string name(kBaseDescription);
  store_.objects.at(bases.at(1).folder + name) = store_.objects.at(bases.at(0).folder + name);
  expect_no_copy(newest(), "another copy");
}

TEST_F(AlteredArchive, RejectsAReplacedPart) {
  const Source source = newest();
  std::string& part = store_.objects.at(source.base->parts.at(0)).content;
  std::string pages = decompress(part, kMaxLogBytes).value();
  pages.at(200) ^= 1;
  part = compress(pages);
  expect_no_copy(source, "a part has been replaced");
}

TEST_F(AlteredArchive, RejectsALogThatEndsBeforeTheGoal) {
  Source source = newest();
  source.goal.revision = source.goal.revision.next();
  expect_no_copy(source, "the log leads to revision");
}

// The first file is clipped within its delta, so the second file begins after the state.
TEST_F(AlteredArchive, RejectsAGapBetweenTwoFiles) {
  const Source source = newest();
  Chain chain = *source.history;
  const std::uint64_t first = source.base->index.value;
  LogFile file = chain.logs.back();
  file.is_clipped = true;
  chain.logs.clear();
  for (const std::uint64_t from : {first, first + 1}) {
    file.name = std::to_string(from);
    file.from = LogIndex(from);
    file.to = LogIndex(from == first ? from + 1 : from + 2);
    std::string log;
    append_delta(log, {.from = file.from, .to = LogIndex(from + 2), .chain = file.chain});
    ASSERT_TRUE(store_.put(file.name, compress(log)));
    chain.logs.push_back(file);
  }
  base::CrashFs disk;
  const auto built = rebuild({.store = store_, .files = disk, .chain = chain, .base = *source.base},
                             "/db", [](auto, auto) { return Status(); });
  EXPECT_TRUE(is_refused(built, Errc::kCorrupt, "it has a gap"));
}

TEST_F(AlteredArchive, RejectsAnUnknownClusterOrHistory) {
  for (const Target& target : {Target{.cluster = ClusterId(404)}, Target{.history = 404}})
    EXPECT_TRUE(is_refused(find_target(store_, catalog(), target), Errc::kNotExist, "--cluster"));
}

TEST_F(AlteredArchive, StopsListingChangesAtADamagedFile) {
  const Source source = newest();
  const std::string& name = source.history->logs.back().name;
  store_.objects.at(name).content = "damaged";
  const ChangeVisitor visitor{.change = [](const auto&, const auto&) { return Status(); }};
  EXPECT_TRUE(is_refused(past_changes(store_, *source.history, {}, visitor), Errc::kCorrupt, name));
}

TEST_F(AlteredArchive, SkipsNoObjectForDamageOutsideTheArchive) {
  Source source = newest();
  EXPECT_TRUE(is_refused(skip_unreadable(source, {Errc::kCorrupt, "page 3", "/copy/db"}),
                         Errc::kCorrupt, "page 3"));
  EXPECT_TRUE(source.damaged.empty());
}

TEST_F(AlteredArchive, RemovesNoObjectWithAMalformedName) {
  const auto removed = [&] { return objects_only_of(catalog(), *newest().history, {}); };
  const std::vector<std::string> own = removed();
  const Chain chain = catalog().at(0);
  const std::string cluster = cluster_folder(chain.cluster);
  const std::string idle = idle_mark_name(chain.cluster, chain.id, {});
  const std::string log = chain.logs.at(0).name.substr(chain_folder(chain).size());
  for (const std::string& name :
       {chain_folder(chain) + "base/1-1-never-1/base.json", cluster + "x-1/" + log,
        cluster + "1-1-1-1-sideways-1-1/" + log, inclusion_name(chain, {}) + "-copy",
        finished_mark_name(chain, chain.logs.at(0)) + "-copy", idle + "-copy", idle + "x",
        cluster + "notes"}) {
    store_.objects[name] = {};
    EXPECT_EQ(catalog().size(), 1u) << name;
    EXPECT_EQ(removed(), own) << name;
  }
}

TEST_F(AlteredArchive, JoinsNoFilesOfVersion1) {
  Chain chain = catalog().at(0);
  for (const int version : {1, 2}) {
    chain.version = version;
    std::vector<JoinedFile> joined;
    ASSERT_TRUE(merge_logs(store_, chain, {.min_files = 2}, joined));
    EXPECT_EQ(joined.empty(), version == 1);
  }
}

TEST_F(AlteredArchive, RemovesASideBranchOnlyWithItsHistory) {
  add_side_branch_with_base();
  const std::vector<Chain> chains = catalog();
  const HistoryPtr history = newest().history;
  ASSERT_EQ(history->side_branches, std::vector<ChainId>{chains.back().id});
  EXPECT_EQ(objects_only_of(chains, *history, {}).size(), store_.objects.size());
  EXPECT_TRUE(objects_only_of(chains, merge_chains(chains, chains.back()), {history}).empty());
}

TEST_F(AlteredArchive, TakesTheEndOfASideBranchOnlyWithConsent) {
  add_side_branch_with_base();
  const std::vector<Chain> chains = catalog();
  for (const Base& base : chains.at(0).bases)
    store_.objects.erase(base.folder + std::string(kBaseDescription));
  EXPECT_TRUE(is_refused(find_target(store_, catalog(), {}), Errc::kNotExist, "earlier revision"));
  const Source less = find_target(store_, catalog(), {.accepts_less = true}).value();
  EXPECT_EQ(less.goal.revision, end_of(chains.back()).revision);
  EXPECT_FALSE(less.shortfall.empty());
  const HistoryPtr history = find_histories(store_, catalog()).value().at(0);
  EXPECT_EQ(with_older_branches(store_, catalog(), history).value().front()->id, chains.back().id);
}

}  // namespace
}  // namespace etcd::archive
