#include "archive/target.h"

#include <algorithm>
#include <set>
#include <string>
#include <utility>

#include "archive/fetched_log.h"
#include "archive/time_stamp.h"
#include "base/typed_time.h"
#include "base/whole_number.h"
#include "cluster/member.h"

namespace etcd::archive {

namespace {

bool is_any_base(const Base&) {
  return true;
}

// What a cluster has in the archive, from its first to its last second.
struct Span {
  ClusterId cluster;
  std::int64_t first_ms = 0;
  std::int64_t last_ms = 0;
};

std::vector<Span> spans_of(const std::vector<Chain>& catalog) {
  std::vector<Span> spans;
  for (const Chain& chain : catalog) {
    const Base* base = first_base(chain);
    if (base == nullptr) continue;
    const std::int64_t last_ms = reach_of(chain, *newest_base(chain, is_any_base)).time_ms;
    if (spans.empty() || spans.back().cluster != chain.cluster)
      spans.push_back({chain.cluster, base->time_ms, last_ms});
    spans.back().last_ms = std::max(spans.back().last_ms, last_ms);
  }
  std::ranges::sort(spans, {}, &Span::first_ms);
  return spans;
}

std::string describe_spans(const std::vector<Span>& spans) {
  std::string text;
  for (const Span& span : spans) {
    text += "\n  --cluster " + cluster::to_hex(span.cluster) + "  " + time_text(span.first_ms) +
            " to " + time_text(span.last_ms);
  }
  return text;
}

// A cluster that was restored follows the one before it; two at one time have to be told apart.
Status check_one_after_the_other(const std::vector<Span>& spans) {
  for (std::size_t i = 1; i < spans.size(); ++i) {
    if (spans[i - 1].last_ms > spans[i].first_ms)
      return fail(Errc::kInvalid,
                  "several clusters write to this archive, choose one:" + describe_spans(spans));
  }
  return {};
}

// Chains that can be restored, the oldest first. Within a cluster their numbers say which came
// first: clocks may have been set.
std::vector<const Chain*> usable_chains(const std::vector<Chain>& catalog,
                                        std::optional<ClusterId> cluster) {
  std::vector<const Chain*> chains;
  for (const Span& span : spans_of(catalog)) {
    if (cluster && span.cluster != *cluster) continue;
    for (const Chain& chain : catalog) {
      if (chain.cluster == span.cluster && first_base(chain) != nullptr) chains.push_back(&chain);
    }
  }
  return chains;
}

template <typename Fits>
const Chain* last_chain(const std::vector<const Chain*>& chains, Fits fits) {
  const auto found = std::find_if(chains.rbegin(), chains.rend(),
                                  [&](const Chain* chain) { return fits(*chain); });
  return found == chains.rend() ? nullptr : *found;
}

Reach end_of(const Chain& chain) {
  return reach_of(chain, *newest_base(chain, is_any_base));
}

// What the cluster stored next, if the log ends before that: files are missing, or could not be
// written.
const Base* base_behind(const std::vector<const Chain*>& chains, const Chain& chain,
                        const Reach& end) {
  for (const Chain* later : chains) {
    if (later->cluster != chain.cluster || later < &chain) continue;
    for (const Base& base : later->bases) {
      if (base.is_complete && base.revision > end.revision) return &base;
    }
  }
  return nullptr;
}

tl::unexpected<Error> gap_between(const Reach& end, const Base& next) {
  const std::string last = std::to_string(end.revision.value);
  const std::string first = std::to_string(next.revision.value);
  return fail(Errc::kNotExist, "the archive has a gap between revision " + last + ", of " +
                                   time_text(end.time_ms) + ", and " + first + ", of " +
                                   time_text(next.time_ms) + "; choose one:\n  " + last + "\n  " +
                                   first);
}

Result<Source> find_revision(const std::vector<const Chain*>& chains, Revision revision) {
  const auto is_before = [&](const Base& base) { return base.revision <= revision; };
  const Chain* chain = last_chain(chains, [&](const Chain& one) {
    return is_before(*first_base(one)) && revision <= end_of(one).revision;
  });
  if (chain != nullptr) {
    const Base* base = newest_base(*chain, is_before);
    const Reach reach = reach_of(*chain, *base);
    if (reach.revision < revision) return gap_between(reach, *base_behind(chains, *chain, reach));
    return Source{chain, base, {.revision = revision}};
  }
  const Reach end = end_of(*chains.back());
  return fail(Errc::kNotExist, "the archive does not have this revision: it begins at " +
                                   std::to_string(first_base(*chains.front())->revision.value) +
                                   " and ends at " + std::to_string(end.revision.value) + ", of " +
                                   time_text(end.time_ms));
}

// The last state of the file that is not after the time.
Result<Goal> find_in_file(Store& store, const LogFile& file, std::int64_t time_ms, Goal before) {
  TRY_ASSIGN(const FetchedLog log, fetch_log(store, file));
  Goal goal = before;
  for (const Delta& delta : log.deltas) {
    for (const Moment& moment : delta.moments) {
      if (moment.time_ms > time_ms) return goal;
      goal.revision = std::max(goal.revision, moment.revision);
    }
    goal.index = std::max(goal.index, delta.to);
  }
  return goal;
}

// Each place where the chain's times pass the wanted one: several if a clock was set back.
Result<std::vector<Goal>> passings(Store& store, const Chain& chain, const Base& from,
                                   std::int64_t time_ms) {
  std::vector<Goal> goals;
  Goal end{from.index, from.revision};
  bool is_before = true;
  for (const LogFile* file : logs_from(chain, from.index)) {
    const bool was_before = std::exchange(is_before, file->time_ms <= time_ms);
    if (was_before && !is_before) {
      TRY_ASSIGN(const Goal goal, find_in_file(store, *file, time_ms, end));
      goals.push_back(goal);
    }
    end = {file->to, file->revision};
  }
  if (is_before) goals.push_back(end);
  return goals;
}

Result<Source> find_time(Store& store, const std::vector<const Chain*>& chains,
                         std::int64_t time_ms) {
  const auto is_before = [&](const Base& base) { return base.time_ms <= time_ms; };
  const Chain* chain =
      last_chain(chains, [&](const Chain& one) { return is_before(*first_base(one)); });
  if (chain == nullptr) {
    return fail(Errc::kNotExist,
                "the archive begins at " + time_text(first_base(*chains.front())->time_ms));
  }
  const Base* base = newest_base(*chain, is_before);
  const Reach end = reach_of(*chain, *base);
  const Base* const next = base_behind(chains, *chain, end);
  if (end.time_ms <= time_ms && next != nullptr) return gap_between(end, *next);
  TRY_ASSIGN(const std::vector<Goal> goals, passings(store, *chain, *base, time_ms));
  std::set<std::int64_t> revisions;
  for (const Goal& goal : goals) revisions.insert(goal.revision.value);
  if (revisions.size() == 1) return Source{chain, base, goals.front()};
  std::string text = "a clock was set back, so that time came more than once; choose one:";
  for (const std::int64_t revision : revisions) text += "\n  --to " + std::to_string(revision);
  return fail(Errc::kInvalid, text);
}

}  // namespace

Result<Target> parse_target(std::string_view text) {
  if (text == "newest") return Target{};
  const auto revision = base::whole_number<std::int64_t>(text);
  if (revision && *revision > 0) return Target{.revision = Revision(*revision)};
  const auto now = std::chrono::floor<std::chrono::milliseconds>(std::chrono::system_clock::now());
  const auto time = base::parse_typed_time(text, now);
  if (time) return Target{.time_ms = time->time_since_epoch().count()};
  return fail(Errc::kInvalid, "\"" + std::string(text) +
                                  "\" is neither a time like 2027-01-31T10:14:59Z or \"15m ago\", "
                                  "nor a revision, nor \"newest\": " +
                                  time.error().detail);
}

Result<Source> find_target(Store& store, const std::vector<Chain>& catalog, const Target& target,
                           std::optional<ClusterId> cluster) {
  if (!cluster) TRY(check_one_after_the_other(spans_of(catalog)));
  const std::vector<const Chain*> chains = usable_chains(catalog, cluster);
  if (chains.empty()) {
    return fail(Errc::kNotExist,
                "there is nothing to restore in this archive (an encrypted one "
                "needs --key-file, others must do without)");
  }
  if (target.revision) return find_revision(chains, *target.revision);
  if (target.time_ms) return find_time(store, chains, *target.time_ms);
  return Source{chains.back(), newest_base(*chains.back(), is_any_base), {}};
}

}  // namespace etcd::archive
