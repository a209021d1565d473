// ModelledCluster: members with the product's writer and keeper, beside the true history of what
// they have applied and stored.
#pragma once

#include <algorithm>
#include <cstdint>
#include <functional>
#include <initializer_list>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "archive/keeper.h"
#include "archive/sealed_store.h"
#include "archive/testing/archived_replica.h"
#include "archive/testing/memory_store.h"
#include "archive/testing/true_history.h"
#include "base/whole_file.h"
#include "base/wire.h"

namespace etcd::archive::testing {

class ModelledCluster;

// What is true about an object in the storage.
struct TrueObject {
  const ModelledCluster* cluster = nullptr;  // It has stored the object.
  std::string base = {};                     // It is the folder, if the object is part of a base.
  LogIndex from = {};
  LogIndex to = {};
  const TrueState* state = nullptr;  // This is the state at `to`.
  std::int64_t time_ms = 0;
};

// All clusters of one seed share it.
struct Site {
  explicit Site(std::uint64_t seed) : rng(seed) {}

  base::Rng rng;
  MemoryStore storage;
  TrueHistory history;
  std::map<std::string, TrueObject> objects;  // It has all that were ever stored.
  Keep keep = {};
  bool checks = false;
  std::uint32_t last_number = 0;  // Members, values, leases and roles get unique numbers.
  std::vector<std::string> violations;
};

// Returns some of two keys, in the given order.
inline std::vector<AgeIdentity> test_keys(std::initializer_list<int> numbers) {
  static const std::vector<AgeIdentity> all =
      read_age_identities(
          "AGE-SECRET-KEY-17QR9UW7DHV2VY9JK0UE0VCP6D2YUHP4U6TWHEADXEVW9Y84AZUGSQAMZUH\n"
          "AGE-SECRET-KEY-1QQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQQ8H00W3\n")
          .value();
  std::vector<AgeIdentity> keys;
  for (const int number : numbers) keys.push_back(all.at(static_cast<std::size_t>(number)));
  return keys;
}

// A way to the storage that can be down, and reports what passes.
class Route : public Store {
 public:
  struct Hooks {
    std::function<bool()> is_down = [] { return false; };
    std::function<void(const std::string&)> before_put = [](const std::string&) {};
    std::function<void(const std::string&)> before_removal = [](const std::string&) {};
  };

  static std::unique_ptr<Store> open(Store& storage, std::vector<AgeIdentity> keys, Hooks hooks) {
    std::unique_ptr<Store> route(new Route(storage, std::move(hooks)));
    if (keys.empty()) return route;
    return std::make_unique<SealedStore>(std::move(route), std::move(keys));
  }

  Status put(const std::string& name, std::string_view content) override {
    TRY(check_up());
    hooks_.before_put(name);
    return storage_.put(name, content);
  }
  Result<std::string> get(const std::string& name) override {
    TRY(check_up());
    return storage_.get(name);
  }
  Result<std::vector<StoredObject>> list(const std::string& prefix) override {
    TRY(check_up());
    return storage_.list(prefix);
  }
  Status remove(const std::string& name) override {
    TRY(check_up());
    hooks_.before_removal(name);
    return storage_.remove(name);
  }
  void stop() override {}

 private:
  Route(Store& storage, Hooks hooks) : storage_(storage), hooks_(std::move(hooks)) {}
  Status check_up() const { return hooks_.is_down() ? fail(Errc::kIo, "it is down") : Status(); }

  Store& storage_;
  Hooks hooks_;
};

class ModelledCluster {
 public:
  struct Data {
    ClusterId id = {};
    std::string db = {};  // Without these bytes, the members start empty.
    WriterList writers = {};
    std::map<LogIndex, const TrueState*> path = {};  // It has the state after each entry.
    std::vector<std::pair<std::int64_t, const TrueState*>> times = {};
    std::vector<AgeIdentity> keys = {};
  };

  ModelledCluster(Site& site, Data data, std::size_t size, const TestClock& time)
      : clock(time), site_(site), data_(std::move(data)) {
    if (data_.path.empty()) data_.path[LogIndex()] = &site.history.begin();
    store_ = open_store();
    for (std::size_t i = 0; i < size; ++i) {
      auto disk = std::make_unique<base::CrashFs>();
      if (!data_.db.empty()) {
        EXPECT_TRUE(disk->open("/db", base::OpenMode::kCreateNew).value()->pwrite(0, data_.db));
      }
      members_.push_back({std::make_unique<ArchivedReplica>(*store_, clock, ++site.last_number,
                                                            LogWriter::Options{.cluster = data_.id},
                                                            std::move(disk), data_.writers)});
      make_keeper(members_.back());
    }
  }

  // Returns what a copy of the first member's disk has.
  Data copy_of_data() {
    ArchivedReplica& member = *members_[0].replica;
    member.flush();
    Data copy = data_;
    copy.db = base::read_whole_file(member.replica.disk(), "/db").value();
    copy.writers = member.saved_writers;
    return copy;
  }

  void stop(bool is_clean) {
    for (Member& member : members_) {
      if (is_clean) member.replica->hand_out();
      if (is_clean) member.replica->writer().finish();
      restart(member);
    }
    is_running = false;
  }
  void start() {
    is_running = true;
    apply({}, state().content);  // A new leader appends an empty entry.
  }
  // The members run without an archive, so their list of writers stays as it is.
  void run_without_archive(std::uint64_t requests) {
    for (; requests > 0; --requests) request();
    for (Member& member : members_) {
      member.replica->term = member.replica->term.next();
      restart(member);
    }
  }
  void kill_and_restart_one() {
    restart(members_[site_.rng.below(members_.size())]);
    if (is_running) start();
  }
  // For a few ticks both members write.
  void hand_over() {
    writer_ = (writer_ + 1) % members_.size();
    overlap_ticks_ = site_.rng.below(4);
  }
  void change_keys(std::vector<AgeIdentity> keys) {
    data_.keys = std::move(keys);
    const auto old = std::exchange(store_, open_store());
    for (Member& member : members_) restart(member);
    if (is_running) start();
  }

  // A time that the clock skips counts as one of the state at the jump.
  void set_clock_forward(std::int64_t seconds) {
    for (std::int64_t skipped = 0; skipped < seconds; ++skipped)
      data_.times.emplace_back(clock.wall_ms() + skipped * 1000, &state());
    clock.offset_ns += seconds * 1'000'000'000;
  }

  void tick(std::int64_t ms, bool has_clients) {
    for (std::uint64_t n = has_clients && is_running ? site_.rng.below(4) : 0; n > 0; --n)
      request();
    data_.times.emplace_back(clock.wall_ms(), &state());
    for (std::size_t i = 0; is_running && i < members_.size(); ++i) {
      ArchivedReplica& member = *members_[i].replica;
      for (Member& other : members_) member.hear(*other.replica);
      // A member takes over from one that cannot write.
      const bool stands_in = !members_[writer_].replica->writer().writing();
      member.writer().set_turn(i == writer_ || overlap_ticks_ > 0 || (stands_in && age_ticks_ > 4));
      member.hand_out();
      member.writer().step();
      members_[i].keeper->step();
    }
    age_ticks_ = is_running ? age_ticks_ + 1 : 0;
    if (overlap_ticks_ > 0) --overlap_ticks_;
    clock.advance_ms(ms);
  }

  const Data& data() const { return data_; }
  const TrueState& state() const { return *data_.path.rbegin()->second; }
  bool has_stored_encrypted_base() const {
    return std::ranges::any_of(site_.objects, [this](const auto& one) {
      return one.second.cluster == this && one.first.ends_with("base.json.age");
    });
  }
  bool has_logged(std::string_view text) const {
    return std::ranges::any_of(members_, [&](auto& one) { return one.replica->log.has(text); });
  }

  TestClock clock;
  bool is_running = false;
  std::int64_t outage_until_ns = 0;

 private:
  struct Member {
    std::unique_ptr<ArchivedReplica> replica;
    std::unique_ptr<Keeper> keeper = {};
  };

  std::unique_ptr<Store> open_store() {
    return Route::open(site_.storage, data_.keys,
                       {.is_down = [this] { return clock.now_ns < outage_until_ns; },
                        .before_put = [this](const std::string& name) { note_put(name); },
                        .before_removal = [this](const std::string& name) { note_removal(name); }});
  }

  void note_put(const std::string& name) {
    const std::vector<Chain> chains = read_catalog({{name}});
    if (chains.empty() || name.find(kBaseChecked) != std::string::npos ||
        name.find(kBaseDamaged) != std::string::npos) {
      return;
    }
    const Reach end = end_of(chains[0]);
    const bool is_log = !chains[0].logs.empty();
    TrueObject object{.cluster = this,
                      .base = is_log ? "" : chains[0].bases[0].folder,
                      .from = is_log ? chains[0].logs[0].from : end.index,
                      .to = end.index,
                      .state = data_.path.at(end.index),
                      .time_ms = end.time_ms};
    // A joined file stands for its parts, which another cluster may have stored.
    for (const auto& [other, part] : site_.objects) {
      if (!is_log || part.to != end.index || !other.starts_with(chain_folder(chains[0]))) continue;
      object.cluster = part.cluster;
      object.state = part.state;
    }
    site_.objects[name] = object;
  }

  void note_removal(const std::string& name) {
    const auto object = site_.objects.find(name);
    if (object != site_.objects.end() && !state().has_writes_of(*object->second.state))
      site_.violations.push_back("a server has removed " + name + ", which is not its own");
  }

  void restart(Member& member) {
    member.keeper.reset();
    member.replica->restart(*store_);
    make_keeper(member);
  }

  void make_keeper(Member& member) {
    ArchivedReplica& replica = *member.replica;
    member.keeper = std::make_unique<Keeper>(
        *store_, replica.replica.disk(), replica.writer(),
        Keeper::Options{.cluster = data_.id,
                        .base_interval_ns = 20'000'000'000,
                        .tidy_interval_ns = 9'000'000'000,
                        .keep = site_.keep,
                        .check_path = site_.checks ? "/check" : ""},
        Keeper::Dependencies{
            .read_db = [&replica](auto done) { done(replica.read_db()); },
            .hash = [&replica](Revision revision, auto done) { done(replica.hash(revision)); },
            .is_checker = [] { return true; },
            .has_free_space = [](std::uint64_t) { return true; }},
        replica.metrics, clock, replica.log.logger);
  }

  void apply(const std::string& request, Content after) {
    const raft::Entry entry =
        members_[0].replica->replica.next_entry(raft::EntryType::kNormal, request);
    for (Member& member : members_) {
      member.replica->apply(entry);
      if (site_.rng.one_in(4)) member.replica->hand_out();
    }
    const TrueState& next = site_.history.add(state(), std::move(after));
    data_.path[entry.index] = &next;
    data_.times.emplace_back(clock.wall_ms(), &next);
  }
  void apply(apply::RequestKind kind, const std::string& request, Content after) {
    apply(apply::encode_internal(1, kind, request), std::move(after));
  }

  void put(const std::string& key, std::int64_t lease) {
    const std::string value = std::to_string(++site_.last_number);
    Content after = state().content;
    after.keys[key] = {value, lease};
    ++after.revision;
    apply::PutRequest request;
    request.key = key;
    request.value = value;
    request.lease = LeaseId(lease);
    apply(apply::RequestKind::kPut, apply::testing::encode(request), std::move(after));
  }

  void request() {
    using apply::RequestKind;
    Content after = state().content;
    const std::string key(1, static_cast<char>('a' + site_.rng.below(8)));
    const std::uint64_t dice = site_.rng.below(40);
    if (dice < 5) {
      after.revision += static_cast<std::int64_t>(after.keys.erase(key));
      apply::DeleteRangeRequest deletion;
      deletion.key = key;
      apply(RequestKind::kDeleteRange, apply::testing::encode(deletion), std::move(after));
    } else if (dice < 7) {
      const LeaseId lease(++site_.last_number);
      after.leases.insert(lease.value);
      apply(RequestKind::kLeaseGrant, apply::testing::encode(apply::LeaseGrantRequest{60, lease}),
            std::move(after));
      put(key, lease.value);
    } else if (dice < 9 && !after.leases.empty()) {
      const std::int64_t lease = after.leases.extract(after.leases.begin()).value();
      if (std::erase_if(after.keys, [&](auto& one) { return one.second.second == lease; }) > 0)
        ++after.revision;
      apply(RequestKind::kLeaseRevoke, apply::encode_lease_revoke(LeaseId(lease)),
            std::move(after));
    } else if (dice < 11) {
      const std::string role = "role" + std::to_string(++site_.last_number);
      after.roles.insert(role);
      std::string encoded;
      base::WireWriter(encoded).bytes(1, role);
      apply(RequestKind::kAuthRoleAdd, encoded, std::move(after));
    } else if (dice < 12) {
      const apply::CompactionRequest compaction{.revision = after.revision - 2};
      apply(RequestKind::kCompaction, apply::testing::encode(compaction), std::move(after));
    } else {
      put(key, 0);
    }
  }

  Site& site_;
  Data data_;
  std::unique_ptr<Store> store_;
  std::vector<Member> members_;
  std::size_t writer_ = 0;
  std::uint64_t overlap_ticks_ = 0;
  int age_ticks_ = 0;
};

}  // namespace etcd::archive::testing
