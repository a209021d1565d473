#include "archive/history.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "archive/branches.h"
#include "archive/fetched_log.h"
#include "cluster/member.h"

namespace etcd::archive {

namespace {

void add_chain(History& history, const Chain& chain, LogIndex limit) {
  for (const Base& base : chain.bases) {
    if (base.index <= limit) history.bases.push_back(base);
  }
  for (const LogFile& file : chain.logs) {
    if (file.from >= limit) break;
    LogFile& added = history.logs.emplace_back(file);
    added.is_clipped = file.to > limit;
    added.to = std::min(file.to, limit);
  }
  for (const Inclusion& inclusion : chain.inclusions) {
    if (inclusion.index <= limit) history.inclusions.push_back(inclusion);
  }
  for (const IdleMark& mark : chain.idle_marks) {
    if (mark.index <= limit) history.idle_marks.push_back(mark);
  }
  history.listed_from = std::max(history.listed_from, std::min(chain.listed_from, limit));
  if (chain.origin.kind == Origin::Kind::kBase) history.outages.insert(chain.origin.index);
}

// Returns false if the file is useless.
Result<bool> read_clipped_end(Store& store, LogFile& clipped) {
  const auto log = fetch_log(store, clipped);
  if (!log && !is_unreadable(log.error())) return fail(log.error());
  if (!log || !log->last || log->last->moments.empty()) return false;
  const Delta& last = *log->last;
  clipped.to = last.to;
  clipped.revision = last.moments.back().revision;
  clipped.time_ms = last.moments.back().time_ms;
  return clipped.to > clipped.from;
}

// Returns nullptr if the branch is a history of its own.
Result<History*> find_owner(Store& store, const std::vector<Chain>& catalog, const Chain& last,
                            std::vector<History>& histories) {
  for (History& history : histories) {
    if (history.includes(last)) return &history;
  }
  for (History& history : histories) {
    TRY_ASSIGN(const bool is_side, is_side_branch(store, catalog, last, history));
    if (is_side) return &history;
  }
  return nullptr;
}

void add_side_branch(History& owner, const std::vector<Chain>& catalog, const Chain& last) {
  owner.side_branches.push_back(last.id);
  LogIndex limit = kMaxIndex;
  for (const Chain* chain = &last; chain != nullptr && owner.side_chains[chain->id] < limit;
       chain = predecessor_of(catalog, *chain)) {
    owner.side_chains[chain->id] = limit;
    limit = std::min(limit, chain->origin.index);
  }
}

Stretch::Next what_follows(const History& history, const Stretch& stretch, const Stretch* next) {
  const LogIndex reached = stretch.end.index;
  if (reached >= end_of(history).index) return Stretch::Next::kNothing;
  if (next != nullptr &&
      (history.outages.contains(reached) || next->first->lock != stretch.last->lock)) {
    return Stretch::Next::kOutage;
  }
  return reached < history.listed_from ? Stretch::Next::kNotListed : Stretch::Next::kMissingFiles;
}

}  // namespace

bool History::contains(ChainId chain, LogIndex index) const {
  const auto found = chains.find(chain);
  return found != chains.end() && index <= found->second;
}

bool History::includes(const Chain& chain) const {
  return std::ranges::any_of(inclusions, [&](const Inclusion& inclusion) {
    return inclusion.chain == chain.id && end_of(chain).index <= inclusion.index;
  });
}

History merge_chains(const std::vector<Chain>& catalog, const Chain& last) {
  History history{{.cluster = last.cluster,
                   .number = last.number,
                   .member = last.member,
                   .version = last.version,
                   .id = last.id,
                   .history = last.history,
                   .origin = last.origin}};
  std::vector<const Chain*> chains;
  LogIndex limit = kMaxIndex;
  for (const Chain* chain = &last;
       chain != nullptr && history.chains.emplace(chain->id, limit).second;
       chain = predecessor_of(catalog, *chain)) {
    chains.push_back(chain);
    limit = std::min(limit, chain->origin.index);
  }
  // Bases at one index keep the order of their chains.
  std::ranges::reverse(chains);
  for (const Chain* chain : chains) add_chain(history, *chain, history.chains[chain->id]);
  sort_files(history);
  return history;
}

Result<History> read_history(Store& store, const std::vector<Chain>& catalog, const Chain& last) {
  History history = merge_chains(catalog, last);
  for (auto file = history.logs.begin(); file != history.logs.end();) {
    TRY_ASSIGN(const bool is_useful, file->is_clipped ? read_clipped_end(store, *file) : true);
    file = is_useful ? file + 1 : history.logs.erase(file);
  }
  return history;
}

std::vector<const Chain*> branch_ends(const std::vector<Chain>& catalog) {
  std::map<const Chain*, LogIndex> continued;
  for (const Chain& chain : catalog) {
    const Chain* const before = predecessor_of(catalog, chain);
    if (before != nullptr) continued[before] = std::max(continued[before], chain.origin.index);
  }
  // Of two equally long branches, the one with a base is of more use.
  using Length = std::tuple<LogIndex, Revision, bool, std::uint32_t, ChainId>;
  std::map<const Chain*, Length> lengths;
  std::vector<const Chain*> ends;
  for (const Chain& chain : catalog) {
    const Reach end = end_of(chain);
    const auto found = continued.find(&chain);
    if (found != continued.end() && found->second >= end.index) continue;
    const bool has_base = chain.origin.kind == Origin::Kind::kLog || first_base(chain) != nullptr;
    lengths[&chain] = {end.index, end.revision, has_base, chain.number, chain.id};
    ends.push_back(&chain);
  }
  std::ranges::sort(ends, [&](const Chain* a, const Chain* b) {
    return a->cluster != b->cluster ? a->cluster < b->cluster : lengths[a] > lengths[b];
  });
  return ends;
}

Result<std::vector<HistoryPtr>> find_histories(Store& store, const std::vector<Chain>& catalog) {
  std::vector<History> histories;
  for (const Chain* last : branch_ends(catalog)) {
    TRY_ASSIGN(History* const owner, find_owner(store, catalog, *last, histories));
    if (owner != nullptr) {
      add_side_branch(*owner, catalog, *last);
      continue;
    }
    TRY_ASSIGN(History history, read_history(store, catalog, *last));
    histories.push_back(std::move(history));
  }
  std::vector<HistoryPtr> shared;
  shared.reserve(histories.size());
  for (History& history : histories)
    shared.push_back(std::make_shared<History>(std::move(history)));
  return shared;
}

Result<std::vector<HistoryPtr>> with_older_branches(Store& store, const std::vector<Chain>& catalog,
                                                    const HistoryPtr& history) {
  std::vector<HistoryPtr> parts = {history};
  for (const ChainId id : history->side_branches) {
    TRY_ASSIGN(History branch, read_history(store, catalog, *find_chain(catalog, id)));
    const Base* const first = first_base(branch);
    const Base* const known = first_base(*parts.front());
    if (first != nullptr && (known == nullptr || first->index < known->index))
      parts.insert(parts.begin(), std::make_shared<History>(std::move(branch)));
  }
  return parts;
}

// Clones share a history id. The id of the last chain tells them apart, but retention removes that
// chain one day.
std::string id_among(const History& history, const std::vector<HistoryPtr>& all) {
  const auto has_same_id = [&](const HistoryPtr& one) { return one->history == history.history; };
  return cluster::to_hex(std::ranges::count_if(all, has_same_id) > 1 ? history.id
                                                                     : history.history);
}

std::vector<Stretch> stretches_of(const History& history) {
  std::vector<Stretch> stretches;
  for (const Base& base : history.bases) {
    if (!base.is_complete) continue;
    if (stretches.empty() || base.index > stretches.back().end.index)
      stretches.push_back({.first = &base, .end = reach_of(history, base)});
    Stretch& stretch = stretches.back();
    stretch.last = &base;
    if (base.index == stretch.end.index)
      stretch.end.time_ms = std::max(stretch.end.time_ms, base.time_ms);
  }
  for (std::size_t i = 0; i < stretches.size(); ++i) {
    const Stretch* const next = i + 1 < stretches.size() ? &stretches[i + 1] : nullptr;
    stretches[i].next = what_follows(history, stretches[i], next);
    if (stretches[i].next == Stretch::Next::kNothing)
      stretches[i].end.time_ms = std::max(stretches[i].end.time_ms, end_of(history).time_ms);
  }
  return stretches;
}

}  // namespace etcd::archive
