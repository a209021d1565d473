#include "archive/state_search.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "archive/fetched_log.h"
#include "archive/time_stamp.h"
#include "base/plant.h"

namespace etcd::archive {

namespace {

// A state that may be the wanted one. If the archive does not prove that, `doubt` says why, and
// `after` is the next state that the archive knows.
struct Candidate {
  Goal goal = {};
  std::string doubt = {};
  std::optional<Revision> after = {};
};

// Begins a message with the first object that could not be read.
std::string with_damage(const Source& source, const std::string& text) {
  return source.damaged.empty() ? text : source.damaged.front() + "; without it, " + text;
}

Status take_or_refuse(Source& source, const Candidate& found) {
  source.goal = found.goal;
  if (found.doubt.empty() || source.target.accepts_less) {
    if (source.shortfall.empty()) source.shortfall = found.doubt;
    return {};
  }
  const auto is_readable = [](const Base& base) { return base.lock == Lock::kNone; };
  if (!source.damaged.empty() && newest_base(*source.history, is_readable) == nullptr)
    return fail(Errc::kNotExist, source.damaged.front());
  const std::string last = "revision " + std::to_string(found.goal.revision.value);
  const std::string text =
      found.after ? found.doubt + "; choose one:\n  " + last +
                        ", the last before that, which --accept-less takes\n  revision " +
                        std::to_string(found.after->value) + ", the next"
                  : found.doubt + "; --accept-less takes " + last;
  return fail(Errc::kNotExist, with_damage(source, text));
}

// Says what follows the last state that the log reaches.
Candidate end_before_gap(const History& history, const Reach& reached) {
  Candidate gap{.goal = {reached.index, reached.revision}};
  const Reach end = end_of(history);
  const auto next = std::ranges::find_if(history.bases, [&](const Base& base) {
    return base.is_complete && base.index > reached.index;
  });
  if (next != history.bases.end()) {
    gap.after = next->revision;
    gap.doubt = "the archive has a gap between " + describe_state(reached) + ", and " +
                describe_state(next->state());
  } else if (end.index > reached.index) {
    gap.doubt = "the archive has a gap after " + describe_state(reached) +
                ": files are missing on the way to " + describe_state(end);
  } else {
    gap.doubt = "the archive ends before that, with " + describe_state(reached);
  }
  return gap;
}

tl::unexpected<Error> begins_later(const Source& source) {
  const Base* const first = first_base(*source.history);
  const std::string text = first != nullptr
                               ? "the archive begins at " + describe_state(first->state())
                               : "there is nothing to restore: the archive has no copy of the db";
  return fail(Errc::kNotExist, with_damage(source, text));
}

// Whether the archive says when the changes before `moment` happened, closely enough.
std::string doubt_about(const Delta& delta, const Moment& moment, const Reach& before,
                        std::int64_t time_ms) {
  // Version 1 has no `since_ms`, and may have given old changes the time of its catching up.
  const bool is_first_of_old = delta.whole && delta.chain == 0 && &moment == delta.moments.data();
  const std::int64_t since_ms = is_first_of_old ? before.time_ms : moment.since_ms;
  if (moment.revision <= before.revision || since_ms >= time_ms ||
      Moment{moment.time_ms, moment.revision, since_ms}.has_exact_time() ||
      PLANTED(archive_guesses_times)) {
    return {};
  }
  return "the archive has a gap between " + time_text(since_ms) + " and " +
         time_text(moment.time_ms) + ": it does not say when keys were written in that time";
}

// The state at the time, if the delta passes it. Otherwise it moves `before` to the delta's end.
std::optional<Candidate> find_time_in(const Delta& delta, std::int64_t time_ms, Reach& before) {
  if (delta.continues || delta.to <= before.index) return std::nullopt;
  for (const Moment& moment : delta.moments) {
    if (moment.time_ms > time_ms) {
      const bool is_within = delta.whole && before.time_ms < time_ms;
      return Candidate{.goal = {before.index, before.revision, is_within},
                       .doubt = doubt_about(delta, moment, before, time_ms),
                       .after = moment.revision};
    }
    before.revision = std::max(before.revision, moment.revision);
    before.time_ms = moment.time_ms;
  }
  before.index = delta.to;
  return std::nullopt;
}

// Adds each place where the stretch's times pass the wanted one: several if a clock was set back.
Status find_time_in(Store& store, const History& history, const Stretch& stretch,
                    std::int64_t time_ms, std::vector<Candidate>& found) {
  Reach state = stretch.first->state();
  for (const LogFile* file : logs_from(history, state.index)) {
    if (state.time_ms <= time_ms && time_ms < file->time_ms) {
      std::optional<Candidate> within;
      TRY(search_log(store, *file, [&](const Delta& delta) {
        if (!within) within = find_time_in(delta, time_ms, state);
        return Status();
      }));
      if (within) found.push_back(std::move(*within));
    }
    state = file->end();
  }
  if (state.time_ms <= time_ms && time_ms <= stretch.end.time_ms)
    found.push_back({.goal = {state.index, state.revision}});
  return {};
}

// These two return nothing if the history begins later.
Result<std::optional<Candidate>> find_time(Store& store, const History& history,
                                           std::int64_t time_ms) {
  std::vector<Candidate> found;
  const std::vector<Stretch> stretches = stretches_of(history);
  for (std::size_t i = 0; i < stretches.size(); ++i) {
    TRY(find_time_in(store, history, stretches[i], time_ms, found));
    const bool is_passed = i + 1 < stretches.size() && stretches[i + 1].first->time_ms <= time_ms;
    if (time_ms <= stretches[i].end.time_ms || is_passed) continue;
    found.push_back(end_before_gap(history, stretches[i].end));
    if (PLANTED(archive_takes_any_time_for_its_end)) found.back().doubt.clear();
  }
  if (found.empty()) return std::nullopt;
  if (found.size() == 1) return found.front();
  std::string text = "a clock was set back, so that time came more than once; choose one:";
  std::set<Revision> revisions;
  for (const Candidate& one : found) revisions.insert(one.goal.revision);
  for (const Revision revision : revisions) text += "\n  --to " + std::to_string(revision.value);
  return fail(Errc::kInvalid, text);
}

// Users and leases change without a revision. The answer is the last end of a delta at which the
// revision was the newest, or else the place within the delta that has it.
Result<std::optional<Candidate>> find_revision(Store& store, const History& history,
                                               Revision revision) {
  const Base* const base =
      newest_base(history, [&](const Base& one) { return one.revision <= revision; });
  if (base == nullptr) return std::nullopt;
  Reach state = base->state();
  for (const LogFile* file : logs_from(history, state.index)) {
    if (file->revision <= revision) {
      state = file->end();
      continue;
    }
    bool is_passed = false;
    TRY(search_log(store, *file, [&](const Delta& delta) {
      if (!delta.changes.empty() && delta.changes.back().id.revision.main > revision)
        is_passed = true;
      if (!is_passed && !delta.continues) state.index = std::max(state.index, delta.to);
      return Status();
    }));
    return Candidate{.goal = {state.index, revision}};
  }
  if (state.revision < revision) return end_before_gap(history, state);
  return Candidate{.goal = {state.index, revision}};
}

}  // namespace

Status find_in_history(Store& store, Source& source) {
  const Target& target = source.target;
  const Reach end = end_of(*source.history);
  source.goal = {end.index, end.revision};
  while (!target.is_newest()) {
    const auto found = target.time_ms ? find_time(store, *source.history, *target.time_ms)
                                      : find_revision(store, *source.history, *target.revision);
    if (!found) {
      TRY(skip_unreadable(source, found.error()));
      continue;
    }
    if (!*found) return begins_later(source);
    TRY(take_or_refuse(source, **found));
    break;
  }
  return choose_base(source);
}

Status choose_base(Source& source) {
  const History& history = *source.history;
  const Goal goal = source.goal;
  source.base = newest_base(history, [&](const Base& base) {
    return base.index <= goal.index && base.revision <= goal.revision;
  });
  if (source.base == nullptr) return begins_later(source);
  const Reach reached = reach_of(history, *source.base);
  if (goal.is_reached_by(reached)) return {};
  Candidate gap = end_before_gap(history, reached);
  if (PLANTED(archive_takes_a_gap_for_its_end)) gap.doubt.clear();
  return take_or_refuse(source, gap);
}

Status skip_unreadable(Source& source, const Error& error) {
  if (!is_unreadable(error)) return fail(error);
  const auto remainder = std::make_shared<History>(*source.history);
  const auto base = std::ranges::find_if(remainder->bases, [&](const Base& one) {
    return one.is_complete && error.path.starts_with(one.folder);
  });
  const auto is_named = [&](const LogFile& file) { return error.path == file.name; };
  if (base != remainder->bases.end()) {
    base->is_complete = false;
  } else if (std::erase_if(remainder->logs, is_named) == 0) {
    return fail(error);
  }
  source.history = remainder;
  source.base = nullptr;
  source.damaged.push_back(error.detail);
  return {};
}

}  // namespace etcd::archive
