// Examiner: asks an archive for states as an operator does, and judges the answers by the true
// history. Each answer must be exactly right or a refusal, and a state whose files are all there
// must be reachable with the choices that the refusals name.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "archive/follower.h"
#include "archive/listing.h"
#include "archive/target.h"
#include "archive/testing/modelled_cluster.h"
#include "archive/time_stamp.h"
#include "bolt/read_file.h"

namespace etcd::archive::testing {

using Clusters = std::vector<std::unique_ptr<ModelledCluster>>;

struct Answer {
  Source source;
  Content content;
  std::string db;
};

class Examiner {
 public:
  Examiner(Site& site, const Clusters& clusters) : site_(site), clusters_(clusters) {}

  // `copy` is the disk of a standing copy, if that is to be used.
  Result<Answer> restore(const Target& target, bool has_keys, base::CrashFs* copy = nullptr) {
    const auto store = Route::open(site_.storage, has_keys ? test_keys({0, 1}) : test_keys({}), {});
    TRY_ASSIGN(const auto catalog, list_chains(*store, {.first = target, .last = target}));
    TRY_ASSIGN(const Source found, find_target(*store, catalog, target));
    base::CrashFs disk;
    const Progress progress = [](std::uint64_t, std::uint64_t) { return Status(); };
    TRY_ASSIGN(const Source used,
               read_with_fallback(*store, catalog, found, [&](const Source& source) -> Status {
                 (void)disk.remove("/db");
                 TRY(copy != nullptr ? Follower(*store, *copy, "/").catch_up(source, progress)
                                     : rebuild({.store = *store,
                                                .files = disk,
                                                .chain = *source.history,
                                                .base = *source.base,
                                                .goal = source.goal,
                                                .accepts_less = source.target.accepts_less},
                                               "/db", progress));
                 return {};
               }));
    base::CrashFs& files = copy != nullptr ? *copy : disk;
    return Answer{used, content_of(bolt::read_file(files, "/db").value()),
                  base::read_whole_file(files, "/db").value()};
  }

  // After a refusal it takes one of the histories that are named.
  void ask(Target target, bool has_keys) {
    auto answer = restore(target, has_keys);
    const auto choices =
        answer ? std::vector<std::uint64_t>() : histories_in(answer.error().detail);
    if (!choices.empty()) {
      target.history = choices[site_.rng.below(choices.size())];
      answer = restore(target, has_keys);
    }
    ++(answer ? answers : refusals);
    if (!answer || is_right(target, answer->content)) return;
    site_.violations.push_back(
        "wrong answer, with revision " + std::to_string(answer->content.revision) + " at index " +
        std::to_string(answer->source.goal.index.value) + " of " +
        chain_folder(*answer->source.history) + (target.history ? ", as chosen" : "") + ", for " +
        (target.revision  ? "revision " + std::to_string(target.revision->value)
         : target.time_ms ? time_text(*target.time_ms)
                          : "the newest state"));
  }

  // Two hosts with one goal would form one cluster.
  void compare_with_copy(base::CrashFs& copy, bool has_keys) {
    const auto from_copy = restore({}, has_keys, &copy);
    const auto fresh = restore({}, has_keys);
    if (from_copy && fresh && from_copy->content != fresh->content)
      site_.violations.emplace_back("the standing copy differs from a restore");
  }

  void demand_a_whole_state() {
    const std::vector<const TrueObject*> objects = present();
    if (objects.empty()) return;
    const TrueObject& wanted = *objects[site_.rng.below(objects.size())];
    for (const bool has_keys : {false, true}) {
      if (!is_whole(wanted, has_keys)) continue;
      ++demands;
      std::string refusal;
      if (!can_get(wanted.state->content, has_keys, refusal)) {
        site_.violations.push_back("no way to revision " +
                                   std::to_string(wanted.state->content.revision) + ": " + refusal);
      }
    }
  }

  std::set<std::string> damaged;  // These objects have been changed.
  std::uint64_t answers = 0;
  std::uint64_t refusals = 0;
  std::uint64_t demands = 0;

 private:
  // A member that does not store notes the revision once a second, and the test's ticks are coarse.
  static constexpr std::int64_t kToleranceMs = 2'500;

  static std::vector<std::uint64_t> histories_in(const std::string& refusal) {
    constexpr std::string_view kFlag = "--history ";
    std::vector<std::uint64_t> ids;
    for (auto at = refusal.find(kFlag); at != std::string::npos; at = refusal.find(kFlag, at + 1))
      ids.push_back(std::stoull(refusal.substr(at + kFlag.size()), nullptr, 16));
    return ids;
  }

  std::vector<const TrueObject*> present() const {
    std::vector<const TrueObject*> objects;
    for (const auto& [name, object] : site_.objects) {
      if (site_.storage.objects.contains(name)) objects.push_back(&object);
    }
    return objects;
  }

  bool is_right(const Target& target, const Content& content) const {
    // If the operator has chosen a history, the objects of others do not count.
    const auto objects = target.history ? std::vector<const TrueObject*>() : present();
    return site_.history.find(content, [&](const TrueState& state) {
      if (target.time_ms) return is_state_at(*target.time_ms, state, objects);
      if (target.revision) return is_state_of(target.revision->value, state, objects);
      // No object may know of a later state, or of writes that the answer lacks.
      return std::ranges::all_of(objects, [&](const TrueObject* object) {
        const bool is_later =
            object->state->descends_from(state) && object->state->content != content;
        return !is_later && state.has_writes_of(*object->state);
      });
    }) != nullptr;
  }

  template <typename Value, typename ValueOf>
  static bool has_objects_around(const ModelledCluster& cluster, Value value, ValueOf value_of,
                                 const std::vector<const TrueObject*>& objects) {
    bool has_before = false;
    bool has_after = false;
    for (const TrueObject* object : objects) {
      if (object->cluster != &cluster) continue;
      has_before = has_before || value_of(*object) <= value;
      has_after = has_after || value_of(*object) >= value;
    }
    return has_before && has_after;
  }

  bool is_state_of(std::int64_t revision, const TrueState& state,
                   const std::vector<const TrueObject*>& objects) const {
    const auto revision_of = [](const TrueObject& one) { return one.state->content.revision; };
    for (const auto& cluster : clusters_) {
      if (!has_objects_around(*cluster, revision, revision_of, objects)) continue;
      for (const auto& [index, other] : cluster->data().path) {
        if (other->content.revision == revision && other->writes != state.writes) return false;
      }
    }
    return state.content.revision == revision;
  }

  bool is_state_at(std::int64_t time_ms, const TrueState& state,
                   const std::vector<const TrueObject*>& objects) const {
    bool was_there = false;
    const auto time_of = [](const TrueObject& one) { return one.time_ms; };
    for (const auto& cluster : clusters_) {
      bool was_running = false;
      bool is_related = false;
      for (const auto& [at_ms, other] : cluster->data().times) {
        if (at_ms > time_ms || at_ms < time_ms - kToleranceMs) continue;
        was_running = true;
        was_there = was_there || other == &state;
        is_related = is_related || state.has_writes_of(*other) || other->has_writes_of(state);
      }
      if (was_running && !is_related && has_objects_around(*cluster, time_ms, time_of, objects))
        return false;
    }
    return was_there;
  }

  bool is_sound(const std::string& name, bool has_keys) const {
    return site_.storage.objects.contains(name) && !damaged.contains(name) &&
           name.ends_with(kEncryptedSuffix) == has_keys;
  }

  // Whether one process has stored a sound base, and sound log files from there to the object.
  bool is_whole(const TrueObject& wanted, bool has_keys) const {
    const auto chain_of = [](const std::string& name) {
      return name.substr(0, name.find('/', 20));
    };
    std::string chain;
    for (const auto& [name, object] : site_.objects) {
      if (&object == &wanted) chain = chain_of(name);
    }
    std::set<LogIndex> reached;
    const std::string suffix(has_keys ? kEncryptedSuffix : "");
    for (const auto& [name, object] : site_.objects) {
      if (!name.starts_with(chain + "/")) continue;
      const bool is_base = !object.base.empty() &&
                           is_sound(object.base + "base.json" + suffix, has_keys) &&
                           is_sound(object.base + "000000.zst" + suffix, has_keys);
      const auto from = reached.lower_bound(object.from);
      const bool continues = object.base.empty() && is_sound(name, has_keys) &&
                             from != reached.end() && *from < object.to;
      if (is_base || continues) reached.insert(object.to);
    }
    return reached.contains(wanted.to);
  }

  bool can_get(const Content& wanted, bool has_keys, std::string& refusal) {
    const auto is_given_by = [&](Target target) {
      auto answer = restore(target, has_keys);
      target.accepts_less =
          !answer && answer.error().detail.find("--accept-less") != std::string::npos;
      if (target.accepts_less) answer = restore(target, has_keys);
      refusal += answer ? "another state; " : answer.error().detail + "; ";
      return answer && answer->content.revision == wanted.revision &&
             answer->content.keys == wanted.keys;
    };
    Target target{.revision = Revision(wanted.revision)};
    if (is_given_by(target)) return true;
    for (const std::uint64_t id : histories_in(refusal)) {
      target.history = id;
      if (is_given_by(target)) return true;
    }
    return false;
  }

  Site& site_;
  const Clusters& clusters_;
};

}  // namespace etcd::archive::testing
