#include "archive/continuation.h"

#include <algorithm>
#include <functional>
#include <set>
#include <tuple>
#include <utility>

#include "apply/db_meta.h"
#include "archive/db_hash.h"
#include "archive/fetched_log.h"
#include "archive/history.h"
#include "archive/rebuild.h"
#include "base/plant.h"
#include "bolt/schema.h"
#include "mvcc/newest_revision.h"

namespace etcd::archive {

namespace {

// These limit the reading of chains whose writer is not live.
constexpr std::size_t kMaxComparedFiles = 10;
constexpr std::size_t kMaxComparedChains = 8;

// What the last log files of a history say about a db.
struct Evidence {
  bool differs = false;
  bool is_end_readable = true;
  Revision equal = Revision(1);  // Both have the same keys up to this revision.
};

class ContinuationSearch {
 public:
  ContinuationSearch(Store& store, const std::vector<Chain>& catalog, const KnownWriters& writers)
      : store_(store), catalog_(catalog), writers_(writers) {}

  Result<Continuation> run(const bolt::ReadTx& db) {
    TRY(read_db(db));
    best_.reason = catalog_.empty() ? "there is none" : "its changes are not this member's";
    auto ahead = Continuation::Ahead::kNone;
    for (const auto& [end, chain] : related_chains()) {
      if (best_.origin.kind != Origin::Kind::kNone && best_.origin.index >= end.index) break;
      if (end.index > index_) {
        const bool is_live = writers_.vouches_up_to(chain->id) == kMaxIndex;
        ahead =
            std::max(ahead, is_live ? Continuation::Ahead::kOwn : Continuation::Ahead::kMaybeOwn);
        take_vouched_part(*chain, "it is ahead of this member");
      } else {
        TRY(examine(*chain, end));
      }
    }
    best_.ahead = ahead;
    best_.contradicted = std::move(contradicted_);
    return std::move(best_);
  }

 private:
  Status read_db(const bolt::ReadTx& db) {
    TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db));
    db_ = &db;
    index_ = meta.index;
    TRY_ASSIGN(revision_, mvcc::newest_revision(db));
    revision_ = std::max(revision_, Revision(1));
    TRY_ASSIGN(compacted_, mvcc::scheduled_compaction(db));
    TRY_ASSIGN(keys_, db.bucket(bolt::schema::kKey));
    return {};
  }

  // The longest comes first. Version 1 has no ids, so only the content of its chains counts.
  std::vector<std::pair<Reach, const Chain*>> related_chains() const {
    std::set<std::uint64_t> histories;
    for (const Chain& chain : catalog_) {
      if (writers_.vouches_up_to(chain.id) > LogIndex()) histories.insert(chain.history);
    }
    std::vector<std::pair<Reach, const Chain*>> chains;
    for (const Chain& chain : catalog_) {
      if (chain.version == 1 || histories.contains(chain.history))
        chains.emplace_back(end_of(chain), &chain);
    }
    std::ranges::sort(chains, std::greater(), [](const auto& one) {
      return std::tuple(one.first.index, first_base(*one.second) != nullptr, one.second->number);
    });
    return chains;
  }

  Status examine(const Chain& chain, const Reach& end) {
    const bool is_vouched = end.index <= writers_.vouches_up_to(chain.id);
    const bool is_unknown = writers_.vouches_up_to(chain.id) == LogIndex();
    if (is_unknown && ++compared_chains_ > kMaxComparedChains) return {};
    const History history = merge_chains(catalog_, chain);
    const bool is_live = writers_.vouches_up_to(chain.id) == kMaxIndex;
    TRY_ASSIGN(Evidence evidence, compare(history, is_live ? 0 : kMaxComparedFiles));
    if (!evidence.differs && evidence.equal < end.revision) TRY(compare_base(history, evidence));
    if (evidence.differs || evidence.equal < end.revision || end.revision > revision_) {
      if (is_vouched) contradicted_.push_back(writer_of(chain.id));
      if (!is_vouched)
        take_vouched_part(chain, "its last changes are not known to be this member's");
      return {};
    }
    best_ = {.origin = {Origin::Kind::kBase, chain.id, end.index},
             .history = chain.history,
             .archived = end,
             .is_vouched = is_vouched};
    if (compacted_ > end.revision && !PLANTED(archive_continues_any_chain)) {
      best_.reason = "changes since then are compacted";
    } else if (!evidence.is_end_readable) {
      best_.reason = "its last file cannot be read";
    } else {
      best_.origin.kind = Origin::Kind::kLog;
      TRY(find_base(history));
    }
    return {};
  }

  // The chain is the member's own up to the place where a clone may have parted from it.
  void take_vouched_part(const Chain& chain, std::string reason) {
    const LogIndex limit = std::min(index_, writers_.vouches_up_to(chain.id));
    Reach last;
    for (const Base& base : chain.bases) {
      if (base.index <= limit) last = base.state();
    }
    for (const LogFile& file : chain.logs) {
      if (file.to <= limit && file.to > last.index) last = file.end();
    }
    if (last.index <= best_.origin.index || last.revision > revision_) return;
    best_ = {.origin = {Origin::Kind::kBase, chain.id, last.index},
             .history = chain.history,
             .archived = last,
             .reason = std::move(reason)};
  }

  Result<Evidence> compare(const History& history, std::size_t files) const {
    Evidence evidence;
    const auto note_vouched = [&](ChainId chain, const Reach& state) {
      if (state.index <= writers_.vouches_up_to(chain))
        evidence.equal = std::max(evidence.equal, state.revision);
    };
    for (const Base& base : history.bases) note_vouched(base.chain, base.state());
    for (const LogFile& file : history.logs) {
      if (!file.is_clipped) note_vouched(file.chain, file.end());
    }
    const LogIndex end = end_of(history).index;
    for (const LogFile* file : last_files_with_changes(history, files)) {
      auto log = fetch_log(store_, *file);
      if (!log && !is_unreadable(log.error())) return fail(log.error());
      if (!log) {
        evidence.is_end_readable = evidence.is_end_readable && file->to < end;
        continue;
      }
      TRY(log->for_each([&](const Delta& delta) {
        if (!delta.moments.empty())
          note_vouched(file->chain, {delta.to, delta.moments.back().revision});
        return compare_changes(delta, evidence);
      }));
    }
    return evidence;
  }

  // The log of an idle cluster has no changes to compare. This reads the whole db.
  Status compare_base(const History& history, Evidence& evidence) const {
    const Base* const base = newest_base(history);
    if (base == nullptr || base->revision != end_of(history).revision) return {};
    const auto description = fetch_description(store_, *base);
    if (!description)
      return is_unreadable(description.error()) ? Status() : fail(description.error());
    if (!description->hash || base->revision > revision_) return {};
    TRY_ASSIGN(const DbHash found,
               hash_of_db(*db_, base->revision, description->hash->compact_revision,
                          [](auto, auto) { return Status(); }));
    if (found.hash == description->hash->hash || found.other_hash == description->hash->hash)
      evidence.equal = base->revision;
    return {};
  }

  // Changes up to the db's compaction may be gone.
  Status compare_changes(const Delta& delta, Evidence& evidence) const {
    for (const mvcc::Change& change : delta.changes) {
      std::optional<std::string_view> found;
      if (keys_) {
        TRY_ASSIGN(found, keys_->get(mvcc::RevisionKey(change.id).view()));
      }
      const Revision revision = change.id.revision.main;
      if (found ? *found != change.kv : revision > compacted_) evidence.differs = true;
      if (found) evidence.equal = std::max(evidence.equal, revision);
    }
    return {};
  }

  Status find_base(const History& history) {
    const Base* const base = newest_base(history);
    best_.reason = "no copy of the db leads to its end";
    if (base == nullptr || base->is_damaged || reach_of(history, *base).index < best_.origin.index)
      return {};
    const auto description = fetch_description(store_, *base);
    if (!description && !is_unreadable(description.error())) return fail(description.error());
    if (!description) {
      // The log of one key does not continue a base of another.
      best_.origin.kind = Origin::Kind::kBase;
      return {};
    }
    best_.base = *base;
    best_.reason.clear();
    for (const LogFile* file : logs_from(history, base->index)) best_.log_bytes += file->size;
    return {};
  }

  Store& store_;
  const std::vector<Chain>& catalog_;
  const KnownWriters& writers_;
  const bolt::ReadTx* db_ = nullptr;
  LogIndex index_;  // This and the next three describe the db.
  Revision revision_;
  Revision compacted_;
  std::optional<bolt::BucketView> keys_;
  std::size_t compared_chains_ = 0;
  std::vector<WriterId> contradicted_;
  Continuation best_;
};

}  // namespace

Result<Continuation> find_continuation(Store& store, const std::vector<Chain>& catalog,
                                       const bolt::ReadTx& db, const KnownWriters& writers) {
  return ContinuationSearch(store, catalog, writers).run(db);
}

}  // namespace etcd::archive
