// Seeded accidents of operators, and then questions whose true answers are known.
//
// ACCIDENT_SEEDS=FIRST..LAST chooses other seeds than the few of CI, and ACCIDENT_TRACE=1 prints
// the accidents and the objects. In a build with planted bugs, each wrong restore must be found.
#include <gtest/gtest.h>

#include <array>
#include <cstdlib>
#include <iostream>

#include "archive/succession.h"
#include "archive/testing/examiner.h"
#include "base/plant.h"

namespace etcd::archive {
namespace {

using testing::ModelledCluster;

enum class Accident : std::uint8_t {
  kRestart,
  kHandOver,
  kOutage,
  kChangedKey,
  kClockJump,
  kRetention,
  // After the accidents above, the archive must restore the newest state without a flag.
  kEmptyRestart,
  kClone,
  kTwin,
  kRestore,
  kWipedArchive,
  kMissingObject,
  kTruncatedObject,
  kDuplicatedObject,
  kStandingCopy,
  kCount
};
using AccidentKinds = std::vector<Accident>;

class AccidentRun {
 public:
  // Without `kinds`, the seed chooses some.
  explicit AccidentRun(std::uint64_t seed, AccidentKinds kinds = {})
      : site_(seed), kinds_(std::move(kinds)) {
    const auto last = seed % 4 == 0 ? Accident::kEmptyRestart : Accident::kCount;
    while (kinds_.empty()) {
      for (std::uint8_t kind = 0; kind < static_cast<std::uint8_t>(last); ++kind) {
        if (site_.rng.one_in(3)) kinds_.push_back(static_cast<Accident>(kind));
      }
    }
    site_.checks = site_.rng.one_in(4);
    site_.keep = {.age_ms = draws(Accident::kRetention) ? 15'000 : 3'600'000,
                  .bases = 1 + site_.rng.below(2),
                  .needs_check = site_.checks};
    add_cluster({.id = ClusterId(0xc1)}, {}).start();
  }

  // Returns the violations.
  std::vector<std::string> run() {
    bool has_clients = true;
    for (std::uint64_t ticks = 60 + site_.rng.below(80); ticks > 0; --ticks) {
      if (site_.rng.one_in(10)) has_clients = !site_.rng.one_in(4);
      if (site_.rng.one_in(12)) suffer(kinds_[site_.rng.below(kinds_.size())]);
      tick(has_clients);
      if (site_.rng.one_in(50)) ask();
      if (!site_.violations.empty()) return finish();
    }
    for (int i = 0; i < 6; ++i) ask();
    examiner.ask({}, reader_has_keys());
    for (int i = 0; i < 2; ++i) examiner.demand_a_whole_state();
    if (std::ranges::max(kinds_) < Accident::kEmptyRestart) expect_recovery();
    return finish();
  }

 private:
  static constexpr std::int64_t kTickMs = 700;

  bool draws(Accident kind) const { return std::ranges::count(kinds_, kind) > 0; }
  bool reader_has_keys() {
    const bool forgets = draws(Accident::kChangedKey) && site_.rng.one_in(3);
    return clusters_.back()->data().keys.empty() == forgets;
  }

  ModelledCluster& add_cluster(ModelledCluster::Data data, const testing::TestClock& clock) {
    const std::size_t size = draws(Accident::kHandOver) ? 2 : 1;
    return *clusters_.emplace_back(
        std::make_unique<ModelledCluster>(site_, std::move(data), size, clock));
  }

  void tick(bool has_clients) {
    site_.storage.now_ms = time_.wall_ms();
    for (auto& cluster : clusters_) {
      if (!cluster->is_running && !gone_.contains(cluster.get()) && site_.rng.one_in(6))
        cluster->start();
      cluster->tick(kTickMs, has_clients);
    }
    time_.advance_ms(kTickMs);
  }

  void retire(ModelledCluster& cluster) {
    cluster.stop(site_.rng.one_in(2));
    gone_.insert(&cluster);
  }

  void suffer(Accident accident) {
    ModelledCluster& cluster = *clusters_[site_.rng.below(clusters_.size())];
    const bool may_add = clusters_.size() < 3;
    const ModelledCluster::Data empty{.id = cluster.data().id, .keys = cluster.data().keys};
    if (std::getenv("ACCIDENT_TRACE") != nullptr) {
      std::cout << time_text(time_.wall_ms()) << " accident " << static_cast<int>(accident)
                << " at index " << cluster.data().path.rbegin()->first.value << "\n";
    }
    switch (accident) {
      case Accident::kRestart:
        return site_.rng.one_in(2) ? cluster.kill_and_restart_one()
                                   : cluster.stop(site_.rng.one_in(2));
      case Accident::kHandOver: return cluster.hand_over();
      case Accident::kOutage:
        cluster.outage_until_ns = cluster.clock.now_ns + draw(1, 25) * 1'000'000'000;
        return;
      case Accident::kChangedKey: return change_key(cluster);
      case Accident::kClockJump:
        return cluster.set_clock_forward((site_.rng.one_in(2) ? -1 : 1) * draw(15, 60));
      case Accident::kEmptyRestart:
        if (may_add) retire(cluster);
        [[fallthrough]];
      case Accident::kTwin:
        if (may_add) add_cluster(empty, cluster.clock);
        return;
      case Accident::kClone:
        if (may_add) add_cluster(cluster.copy_of_data(), cluster.clock);
        if (!clusters_.back()->is_running && site_.rng.one_in(2))
          clusters_.back()->run_without_archive(site_.rng.below(30));
        if (!may_add && site_.rng.one_in(2)) retire(cluster);
        return;
      case Accident::kRestore:
        if (may_add) restore_beside(cluster);
        return;
      case Accident::kWipedArchive:
        if (site_.rng.one_in(3)) site_.storage.objects.clear();
        return;
      case Accident::kStandingCopy:
        examiner.compare_with_copy(standing_copy_, reader_has_keys());
        if (!site_.rng.one_in(2) || site_.storage.objects.empty()) return;
        site_.storage.objects.erase(std::prev(site_.storage.objects.end()));
        return examiner.compare_with_copy(standing_copy_, reader_has_keys());
      default: return damage_an_object(accident);
    }
  }

  void change_key(ModelledCluster& cluster) {
    const std::array choices = {testing::test_keys({}), testing::test_keys({0}),
                                testing::test_keys({1}), testing::test_keys({1, 0})};
    cluster.change_keys(choices.at(site_.rng.below(choices.size())));
  }

  void damage_an_object(Accident accident) {
    auto& objects = site_.storage.objects;
    if (objects.empty()) return;
    const auto any = [&] {
      return std::next(objects.begin(), draw(0, static_cast<std::int64_t>(objects.size()) - 1));
    };
    const auto object = any();
    const auto other = any();
    std::string& content = object->second.content;
    if (accident == Accident::kMissingObject) {
      objects.erase(object);
    } else if (accident == Accident::kTruncatedObject && !content.empty()) {
      content.resize(site_.rng.below(content.size()));
      examiner.damaged.insert(object->first);
    } else if (accident == Accident::kDuplicatedObject && site_.rng.one_in(2)) {
      objects[object->first + " (1)"] = object->second;
    } else if (accident == Accident::kDuplicatedObject && object != other) {
      other->second = object->second;
      examiner.damaged.insert(other->first);
    }
  }

  // The restored cluster writes to the same archive, as etcdutl would have founded it.
  void restore_beside(ModelledCluster& old) {
    if (!site_.rng.one_in(3)) retire(old);
    const auto answer = examiner.restore(any_target(), reader_has_keys());
    if (!answer) return;
    const testing::TrueState* state =
        site_.history.find(answer->content, [](auto&) { return true; });
    if (state == nullptr)
      return site_.violations.push_back("a state was restored that never existed");
    testing::Content content = answer->content;
    content.revision = 1'000'000 * static_cast<std::int64_t>(clusters_.size());
    ModelledCluster::Data data{.id = ClusterId(0xc1 + clusters_.size()),
                               .db = founded(answer->db, Revision(content.revision)),
                               .keys = old.data().keys};
    data.path[LogIndex(1)] = &site_.history.add(*state, std::move(content));
    const History& history = *answer->source.history;
    // A known limit: after a wipe, only the clocks of the two tell that the old cluster runs on.
    const bool may_mislead =
        !gone_.contains(&old) && draws(Accident::kWipedArchive) && draws(Accident::kClockJump);
    // The examiner counts the writes of a replaced cluster as lost, unless it was the only one.
    if (answer->source.goal.index == end_of(history).index && clusters_.size() == 1 && !may_mislead)
      data.writers.successor_mark = lineage_of(history, {});
    add_cluster(std::move(data), old.clock);
  }

  static std::string founded(const std::string& bytes, Revision revision) {
    namespace schema = bolt::schema;
    base::CrashFs disk;
    EXPECT_TRUE(disk.open("/db", base::OpenMode::kCreateNew).value()->pwrite(0, bytes));
    const auto db = bolt::Db::open_existing(disk, "/db", apply::testing::small_db()).value();
    bolt::WriteTx tx = db->begin_write().value();
    const mvcc::RevisionKey key(RevisionPair{revision, 0});
    EXPECT_TRUE(tx.create_bucket_if_missing(schema::kKey).value()->put(key.view(), ""));
    bolt::Bucket& meta = *tx.create_bucket_if_missing(schema::kMeta).value();
    EXPECT_TRUE(meta.put(schema::kScheduledCompactRev, key.view()));
    EXPECT_TRUE(meta.put(schema::kConsistentIndex, base::big_endian(std::uint64_t{1})));
    EXPECT_TRUE(tx.commit());
    return base::read_whole_file(disk, "/db").value();
  }

  std::int64_t draw(std::int64_t low, std::int64_t high) {
    return low +
           static_cast<std::int64_t>(site_.rng.below(static_cast<std::uint64_t>(high - low + 1)));
  }

  Target any_target() {
    const ModelledCluster& cluster = *clusters_[site_.rng.below(clusters_.size())];
    const auto& times = cluster.data().times;
    if (times.empty() || site_.rng.one_in(4)) return {};
    const auto& [time_ms, state] = times[site_.rng.below(times.size())];
    if (site_.rng.one_in(2)) return {.revision = Revision(state->content.revision)};
    return {.time_ms = time_ms + (site_.rng.one_in(15) ? 3'600'000 : draw(0, kTickMs))};
  }

  void ask() { examiner.ask(any_target(), reader_has_keys()); }

  void expect_recovery() {
    ModelledCluster& cluster = *clusters_.front();
    if (!cluster.is_running) cluster.start();
    if (cluster.data().keys.empty() && cluster.has_stored_encrypted_base())
      cluster.change_keys(testing::test_keys({0}));  // The operator gives the key back.
    for (int i = 0; i < 75; ++i) tick(false);
    const auto answer = examiner.restore({}, !cluster.data().keys.empty());
    if (!answer) return site_.violations.push_back("no recovery: " + describe(answer.error()));
    if (answer->content != cluster.state().content)
      site_.violations.emplace_back("it stays behind");
    for (const char* line : {"another history", "files are missing"}) {
      if (cluster.has_logged(line)) site_.violations.push_back(std::string("false alarm: ") + line);
    }
  }

  std::vector<std::string> finish() {
    if (std::getenv("ACCIDENT_TRACE") != nullptr) {
      for (const auto& [name, object] : site_.storage.objects)
        std::cout << name << (examiner.damaged.contains(name) ? " (damaged)\n" : "\n");
    }
    return site_.violations;
  }

  testing::Site site_;
  AccidentKinds kinds_;
  testing::TestClock time_;
  testing::Clusters clusters_;
  std::set<const ModelledCluster*> gone_;
  base::CrashFs standing_copy_;

 public:
  testing::Examiner examiner{site_, clusters_};
};

std::pair<std::uint64_t, std::uint64_t> accident_seeds() {
  const char* const chosen = std::getenv("ACCIDENT_SEEDS");
  const std::string text = chosen != nullptr ? chosen : "1..40";
  return {std::stoull(text), std::stoull(text.substr(text.rfind('.') + 1))};
}

TEST(Accidents, GiveTheRightStateOrARefusal) {
  const auto [first, last] = accident_seeds();
  std::uint64_t answers = 0;
  std::uint64_t refusals = 0;
  std::uint64_t demands = 0;
  for (std::uint64_t seed = first; seed <= last; ++seed) {
    AccidentRun run(seed);
    for (const std::string& violation : run.run())
      ADD_FAILURE() << "seed " << seed << ": " << violation;
    answers += run.examiner.answers;
    refusals += run.examiner.refusals;
    demands += run.examiner.demands;
  }
  std::cout << answers << " answers, " << refusals << " refusals, " << demands
            << " whole states demanded\n";
  // An archive that refuses everything would be right, too.
  EXPECT_GT(answers, 2 * (last - first));
  EXPECT_GT(demands, (last - first) / 2);
}

// In these a clone has continued the roles of its original, has answered for it, or has run on
// beside a restored cluster with its clock set back.
TEST(Accidents, GiveTheRightStateWithRareSeeds) {
  for (const std::uint64_t seed : {327, 7702, 271})
    EXPECT_EQ(AccidentRun(seed).run(), std::vector<std::string>()) << seed;
}

#ifdef ETCD_PLANTS
TEST(Accidents, RevealEachPlantedWrongRestore) {
  struct Planted {
    std::string_view fault;
    std::string_view bug;
    AccidentKinds kinds;
  };
  using enum Accident;
  const std::vector<Planted> all = {
      {"a missing file is taken for the end", "archive_takes_a_gap_for_its_end", {kMissingObject}},
      {"an empty member becomes the newest", "archive_takes_the_last_history", {kEmptyRestart}},
      {"a clone is overlooked", "archive_overlooks_clones", {kClone}},
      {"a twin becomes the newest", "archive_takes_the_last_history", {kTwin}},
      {"a look at the past becomes the newest", "archive_takes_the_last_history", {kRestore}},
      {"encrypted files are overlooked", "archive_overlooks_encrypted_files", {kChangedKey}},
      {"an outage gives older keys", "archive_guesses_times", {kOutage, kRestart}},
      {"an outage gives older users", "archive_outage_loses_users", {kOutage}},
      {"a standing copy is ahead", "archive_trusts_the_standing_copy", {kStandingCopy}},
      {"a time after the end is accepted", "archive_takes_any_time_for_its_end", {kRestart}}};
  for (const Planted& planted : all) {
    base::planted_bug() = planted.bug;
    std::uint64_t seed = 0;
    std::vector<std::string> violations;
    const auto is_wrong_restore = [](const std::string& text) {
      return text.starts_with("wrong answer") || text.starts_with("the standing copy");
    };
    while (std::ranges::none_of(violations, is_wrong_restore) && seed < 1000)
      violations = AccidentRun(++seed, planted.kinds).run();
    base::planted_bug() = {};
    EXPECT_LT(seed, 1000u) << planted.fault;
    EXPECT_TRUE(AccidentRun(seed, planted.kinds).run().empty()) << planted.fault;
    std::cout << planted.fault << ": found with seed " << seed << "\n";
  }
}
#endif

}  // namespace
}  // namespace etcd::archive
