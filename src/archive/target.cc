#include "archive/target.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <tuple>
#include <utility>

#include "archive/state_search.h"
#include "archive/succession.h"
#include "archive/time_stamp.h"
#include "base/clock.h"
#include "base/plant.h"
#include "base/whole_number.h"
#include "cluster/member.h"
#include "text/typed_time.h"

namespace etcd::archive {

namespace {

// A clock may have been set back, so any object counts.
bool has_object_up_to(const Chain& chain, const Target& target) {
  return std::ranges::any_of(chain.bases,
                             [&](auto& base) { return target.includes(base.state()); }) ||
         std::ranges::any_of(chain.logs, [&](auto& file) { return target.includes(file.end()); });
}

bool is_named(const std::vector<Chain>& catalog, const History& history, std::uint64_t id) {
  if (history.history == id || std::ranges::count(history.side_branches, id) > 0) return true;
  const Chain* const chain = find_chain(catalog, id);
  return chain != nullptr && history.contains(id, end_of(*chain).index);
}

// A side branch may have a state that lies in a gap of the history itself. Returns `found` if the
// source has its target, or if no side branch has it either.
Status try_side_branches(Store& store, const std::vector<Chain>& catalog, const Status& found,
                         Source& source) {
  if (found ? source.shortfall.empty() : found.error().code != Errc::kNotExist) return found;
  if (source.target.is_newest() && source.base != nullptr) return found;
  while (!source.untried.empty()) {
    const Chain* const last = find_chain(catalog, source.untried.front());
    source.untried.erase(source.untried.begin());
    if (last == nullptr) continue;
    TRY_ASSIGN(History branch, read_history(store, catalog, *last));
    Source beside{.history = std::make_shared<History>(std::move(branch)),
                  .target = source.target,
                  .damaged = source.damaged,
                  .untried = source.untried};
    if (!find_in_history(store, beside) || !beside.shortfall.empty()) continue;
    // The newest state of a side branch is less than was asked for.
    if (source.target.is_newest()) {
      beside.shortfall = found.error().detail;
      if (!source.target.accepts_less) {
        return fail(Errc::kNotExist, beside.shortfall +
                                         "; --accept-less takes the earlier revision " +
                                         std::to_string(beside.goal.revision.value));
      }
    }
    source = std::move(beside);
    return {};
  }
  return found;
}

// Searches the histories that the target's flags leave.
class TargetSearch {
 public:
  TargetSearch(Store& store, const std::vector<Chain>& catalog, const Target& target)
      : store_(store), catalog_(catalog), target_(target) {}

  Result<Source> run() {
    TRY_ASSIGN(all_, find_histories(store_, catalog_));
    TRY_ASSIGN(const std::vector<HistoryPtr> selected, select_histories(catalog_, all_, target_));
    if (selected.size() == 1) return find_in(selected.front());
    const std::vector<HistoryPtr> candidates = preferred_among(candidates_among(selected));
    if (candidates.size() > 1) return find_in_all(candidates);
    auto found = candidates.empty() ? fail(Errc::kNotExist, "no history has that state")
                                    : find_in(candidates.front());
    if (found || found.error().code != Errc::kNotExist) return found;
    return fail(Errc::kNotExist, found.error().detail + "\nThe archive has these histories:" +
                                     describe_choices(selected, all_));
  }

 private:
  bool has_begun(const History& history) const {
    return has_object_up_to(history, target_) ||
           std::ranges::any_of(history.side_branches, [&](ChainId id) {
             return has_object_up_to(merge_chains(catalog_, *find_chain(catalog_, id)), target_);
           });
  }

  bool has_earlier_states(const History& history) const {
    return std::ranges::all_of(history.chains, [&](const auto& one) {
      return find_chain(catalog_, one.first)->origin.kind != Origin::Kind::kNone;
    });
  }

  // A storage may have been down. So a history may have each time after its beginning, until a
  // restored cluster succeeds it.
  std::vector<HistoryPtr> candidates_among(const std::vector<HistoryPtr>& histories) const {
    std::vector<HistoryPtr> candidates;
    for (const HistoryPtr& history : histories) {
      const auto has_taken_over = [&](const HistoryPtr& other) {
        return succeeds(*other, *history, all_) && has_begun(*other);
      };
      const bool is_over = target_.revision ? end_of(*history).revision < *target_.revision
                                            : std::ranges::any_of(histories, has_taken_over);
      if (has_begun(*history) && !is_over) candidates.push_back(history);
    }
    // A clone whose files of that time have expired has had the state, too.
    const std::vector<HistoryPtr> present = candidates;
    for (const HistoryPtr& history : histories) {
      if (!has_begun(*history) && has_earlier_states(*history) &&
          std::ranges::count(present, history->cluster, &History::cluster) > 0) {
        candidates.push_back(history);
      }
    }
    if (PLANTED(archive_takes_the_last_history) && !candidates.empty()) {
      return {std::ranges::max(candidates, {},
                               [](const HistoryPtr& one) { return beginning_of(*one).time_ms; })};
    }
    return candidates;
  }

  std::vector<HistoryPtr> preferred_among(const std::vector<HistoryPtr>& histories) const {
    if (!target_.preferred) return histories;
    const auto own = std::ranges::find(all_, *target_.preferred, &History::cluster);
    if (own == all_.end()) return histories;
    std::vector<HistoryPtr> related = histories;
    std::erase_if(related, [&](const HistoryPtr& history) {
      return history->cluster != *target_.preferred && !succeeds(**own, *history, all_);
    });
    return related.empty() ? histories : related;
  }

  // Clones share the states before they parted.
  Result<Source> find_in_all(const std::vector<HistoryPtr>& histories) const {
    const auto state = [](const Source& source) {
      return std::tuple(chain_of_goal(source), source.goal.index, source.goal.revision);
    };
    auto first = find_in(histories.front());
    const auto is_same = [&](const HistoryPtr& history) {
      const auto other = find_in(history);
      return other && state(*other) == state(*first);
    };
    if (first && std::all_of(histories.begin() + 1, histories.end(), is_same)) return first;
    const std::string what =
        histories.front()->cluster == histories.back()->cluster
            ? "this archive has several histories, as after a member was cloned or started empty"
            : "several clusters write to this archive, or did before a restore";
    return fail(Errc::kInvalid, what + "; choose one:" + describe_choices(histories, all_));
  }

  Result<Source> find_in(const HistoryPtr& history) const {
    Source source{.history = history, .target = target_};
    const bool is_after_end = target_.time_ms && *target_.time_ms > end_of(*history).time_ms;
    if (!is_after_end) source.untried = history->side_branches;
    const Status found = find_in_history(store_, source);
    TRY(try_side_branches(store_, catalog_, found, source));
    return source;
  }

  Store& store_;
  const std::vector<Chain>& catalog_;
  const Target& target_;
  std::vector<HistoryPtr> all_;
};

}  // namespace

Result<Target> parse_target(std::string_view text) {
  if (text == "newest") return Target{};
  const auto revision = base::whole_number<std::int64_t>(text);
  if (revision && *revision > 0) return Target{.revision = Revision(*revision)};
  const auto now = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now());
  const auto time = text::parse_typed_time(text, now);
  if (time) return Target{.time_ms = time->time_since_epoch().count()};
  return fail(Errc::kInvalid, "\"" + std::string(text) +
                                  "\" is neither a time like 2027-01-31T10:14:59Z or \"15m ago\", "
                                  "nor a revision, nor \"newest\": " +
                                  time.error().detail);
}

std::string describe_choices(std::vector<HistoryPtr> choices, const std::vector<HistoryPtr>& all) {
  std::ranges::stable_sort(choices, {}, [](const HistoryPtr& history) {
    return std::pair(beginning_of(*history).time_ms, end_of(*history).time_ms);
  });
  const std::vector<HistoryPtr> current = current_histories(all);
  const std::int64_t now_ms = base::system_clock().wall_ns() / 1'000'000;
  std::string text;
  for (const HistoryPtr& history : choices) {
    const Reach first = beginning_of(*history);
    const Reach last = end_of(*history);
    text += "\n  --cluster " + cluster::to_hex(history->cluster) + " --history " +
            id_among(*history, all) + "  revisions " + std::to_string(first.revision.value) +
            " to " + std::to_string(last.revision.value) + ", " + time_text(first.time_ms) +
            " to " + time_text(last.time_ms);
    if (std::ranges::count(current, history) == 0) text += " (replaced by a restore)";
    if (is_live(*history, all, now_ms)) text += " (live)";
  }
  return text;
}

Result<std::vector<HistoryPtr>> select_histories(const std::vector<Chain>& catalog,
                                                 const std::vector<HistoryPtr>& all,
                                                 const Target& target) {
  if (all.empty()) return fail(Errc::kNotExist, "there is nothing to restore in this archive");
  std::vector<HistoryPtr> selected;
  for (const HistoryPtr& history : all) {
    if (target.cluster && history->cluster != *target.cluster) continue;
    if (!target.history || is_named(catalog, *history, *target.history))
      selected.push_back(history);
  }
  if (!selected.empty()) return selected;
  return fail(Errc::kNotExist, "the archive has no such cluster or history; choose one:" +
                                   describe_choices(all, all));
}

Result<Source> find_target(Store& store, const std::vector<Chain>& catalog, const Target& target) {
  return TargetSearch(store, catalog, target).run();
}

Result<Source> read_with_fallback(Store& store, const std::vector<Chain>& catalog, Source source,
                                  const std::function<Status(const Source&)>& read) {
  for (;;) {
    const Status done = read(source);
    if (done) return source;
    TRY(skip_unreadable(source, done.error()));
    TRY(try_side_branches(store, catalog, choose_base(source), source));
  }
}

ChainId chain_of_goal(const Source& source) {
  ChainId chain = source.base->chain;
  const Goal& goal = source.goal;
  Reach state = source.base->state();
  for (const LogFile* file : logs_from(*source.history, state.index)) {
    if (goal.is_reached_by(state)) return chain;
    chain = file->chain;
    state = file->end();
  }
  return chain;
}

}  // namespace etcd::archive
