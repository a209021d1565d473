#include "archive/retention.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

namespace etcd::archive {

namespace {

// An unfinished base that is younger may still be written.
constexpr std::chrono::milliseconds kMaxBaseTime = std::chrono::hours(24);

// The parts of chains that some branches consist of.
class ChainParts {
 public:
  void add(const History& branch) { add_limits(branch.chains); }
  void add(const ChainParts& other) { add_limits(other.limits_); }
  void add_with_side_branches(const std::vector<Chain>& catalog, const History& history) {
    add(history);
    for (const ChainId id : history.side_branches)
      add(merge_chains(catalog, *find_chain(catalog, id)));
  }
  bool contains(ChainId chain, LogIndex index) const {
    const auto found = limits_.find(chain);
    return found != limits_.end() && index <= found->second;
  }

 private:
  void add_limits(const std::map<ChainId, LogIndex>& limits) {
    for (const auto& [id, limit] : limits) limits_[id] = std::max(limits_[id], limit);
  }

  std::map<ChainId, LogIndex> limits_;
};

// Collects the names of objects, but not of those that other histories need.
class Removal {
 public:
  Removal(const std::vector<Chain>& catalog, const std::vector<HistoryPtr>& others)
      : catalog_(catalog) {
    for (const HistoryPtr& other : others) needed_.add_with_side_branches(catalog, *other);
  }

  void keep(const History& branch) { needed_.add(branch); }

  // Adds the objects of `parts` that lie before the index `end`, the oldest first. So what remains
  // of a branch after a crash still ends where it did.
  void add(const ChainParts& parts, LogIndex end, const ChainParts& except = {}) {
    for (const Chain& chain : catalog_) {
      const auto is_free = [&](LogIndex first, LogIndex last) {
        return parts.contains(chain.id, last) && !except.contains(chain.id, first) &&
               !needed_.contains(chain.id, first);
      };
      for (const IdleMark& mark : chain.idle_marks) {
        if (mark.index < end && is_free(mark.index, mark.index)) add(mark.name);
      }
      for (const FinishedMark& mark : chain.finished_marks) {
        if (mark.to <= end && is_free(mark.from.next(), mark.to)) add(mark.name);
      }
      for (const Base& base : chain.bases) {
        if (base.index < end && is_free(base.index, base.index)) add(base);
      }
      for (const LogFile& file : chain.logs) {
        if (file.to <= end && is_free(file.from.next(), file.to)) add(file.name);
      }
      for (const Inclusion& one : chain.inclusions) {
        if (one.index <= end && is_free(one.index, one.index)) add(one.name);
      }
    }
  }

  // Its description comes first, because a base does not count without that.
  void add(const Base& base) {
    for (const std::string& name : base.notes) add(name);
    for (const std::string& name : base.parts) add(name);
  }

  bool is_needed(const Base& base) const { return needed_.contains(base.chain, base.index); }
  std::vector<std::string> finish() { return std::move(names_); }

 private:
  void add(const std::string& name) {
    if (added_.insert(name).second) names_.push_back(name);
  }

  const std::vector<Chain>& catalog_;
  ChainParts needed_;
  std::set<std::string> added_;
  std::vector<std::string> names_;
};

// Returns the oldest base that stays; nullptr if no sound base lies at or before `limit`.
const Base* first_kept(const History& history, std::int64_t now_ms, const Keep& keep,
                       LogIndex limit) {
  std::vector<const Base*> bases;
  std::size_t old_enough = 0;
  std::size_t checked = 0;
  for (const Base& base : history.bases) {
    if (!base.is_complete || base.is_damaged) continue;
    if (base.stored_ms <= now_ms - keep.age_ms && base.index <= limit) old_enough = bases.size();
    if (base.is_checked) checked = bases.size();
    bases.push_back(&base);
  }
  if (bases.empty() || bases.front()->index > limit) return nullptr;
  const std::size_t enough =
      bases.size() - std::min(bases.size(), std::max<std::size_t>(keep.bases, 1));
  const std::size_t first = std::min({old_enough, enough, keep.needs_check ? checked : enough});
  // The check may have passed over that base. Then only an earlier base is proven to cover its
  // time.
  for (std::size_t proven = first + 1; keep.needs_check && proven-- > 0;) {
    if (bases[proven]->is_checked) return bases[proven];
  }
  return bases[first];
}

// Whether the history's own bases are all that `keep` demands.
bool has_enough_bases(const History& history, std::int64_t now_ms, const Keep& keep) {
  std::size_t count = 0;
  bool has_old = false;
  bool has_checked = false;
  for (const Base& base : history.bases) {
    if (!base.is_complete || base.is_damaged) continue;
    ++count;
    has_old = has_old || base.stored_ms <= now_ms - keep.age_ms;
    has_checked = has_checked || base.is_checked;
  }
  return count >= keep.bases && has_old && (has_checked || !keep.needs_check);
}

// Returns the last index up to which `branch` is known to agree with `own`: the index of their
// fork, or of a later note. A reader has to compare the two histories after that index. While two
// members keep writing, no note reaches the branch's end, so a note of a part counts, too.
// Returns kMaxIndex if neither a fork nor a note links the histories.
LogIndex compared_after(const History& branch, const History& own) {
  std::vector<LogIndex> links;
  for (const auto& [id, limit] : branch.chains) {
    const auto shared = own.chains.find(id);
    if (shared != own.chains.end()) links.push_back(std::min(limit, shared->second));
  }
  for (const Inclusion& note : own.inclusions) {
    if (note.chain == branch.id) links.push_back(note.index);
  }
  return links.empty() ? kMaxIndex : std::ranges::max(links);
}

// An idle cluster stores several bases at one index. A chain keeps its last object, because that
// shows its place between the others.
bool is_superfluous(const Base& base, const Base& first, const Chain& chain, std::int64_t now_ms) {
  if (chain.logs.empty() && first_base(chain) == nullptr) return false;
  if (!base.is_complete) return base.stored_ms < now_ms - kMaxBaseTime.count();
  return &base < &first;
}

}  // namespace

std::vector<std::string> expired_objects(const std::vector<Chain>& catalog, const History& own,
                                         const std::vector<HistoryPtr>& others, const Keep& keep,
                                         const std::vector<ChainId>& unnoted) {
  const std::int64_t now_ms = std::min(last_stored_ms(own), keep.now_ms);
  LogIndex limit = kMaxIndex;
  for (const ChainId id : unnoted)
    limit = std::min(limit, compared_after(merge_chains(catalog, *find_chain(catalog, id)), own));
  const Base* const first = first_kept(own, now_ms, keep, limit);
  if (first == nullptr) return {};
  Removal removal(catalog, others);
  ChainParts expired_branches;
  for (const ChainId id : own.side_branches) {
    if (std::ranges::count(unnoted, id) > 0) continue;
    const Chain& last = *find_chain(catalog, id);
    const History branch = merge_chains(catalog, last);
    // Where two members began at once, only the side branch may restore the earliest states.
    const Base* const oldest = first_base(branch);
    if (oldest != nullptr && oldest->index < first->index && !has_enough_bases(own, now_ms, keep))
      return {};
    if (!own.includes(last)) {
      removal.keep(branch);
    } else if (end_of(last).index <= first->index) {
      expired_branches.add(branch);
    }
  }
  // Side branches go first, because the notes that include them lie in the own chains.
  ChainParts own_parts;
  own_parts.add(own);
  removal.add(expired_branches, kMaxIndex, own_parts);
  own_parts.add(expired_branches);
  removal.add(own_parts, first->index);
  for (const Base& base : own.bases) {
    if (is_superfluous(base, *first, *find_chain(catalog, base.chain), now_ms) &&
        !removal.is_needed(base)) {
      removal.add(base);
    }
  }
  return removal.finish();
}

std::vector<std::string> objects_only_of(const std::vector<Chain>& catalog, const History& history,
                                         const std::vector<HistoryPtr>& others) {
  Removal removal(catalog, others);
  ChainParts parts;
  parts.add_with_side_branches(catalog, history);
  removal.add(parts, kMaxIndex);
  return removal.finish();
}

}  // namespace etcd::archive
