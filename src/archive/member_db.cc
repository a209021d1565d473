#include "archive/member_db.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "archive/fetched_log.h"
#include "archive/history.h"
#include "archive/listing.h"
#include "archive/rebuild.h"
#include "archive/state_search.h"
#include "archive/target.h"
#include "base/data_files.h"
#include "base/whole_file.h"

namespace etcd::archive {

namespace {

// Each attempt may fetch a whole base.
constexpr std::size_t kMaxTriedChains = 4;

class MemberRebuild {
 public:
  MemberRebuild(Store& store, base::FileSystem& files, const MemberLog& log,
                const std::string& db_path)
      : store_(store), files_(files), log_(log), db_path_(db_path) {}

  Result<LogIndex> run() {
    TRY_ASSIGN(catalog_, list_chains(store_, {.prefix = cluster_folder(log_.cluster)}));
    if (catalog_.empty()) return fail(Errc::kNotExist, "the archive has nothing of this cluster");
    TRY_ASSIGN(const std::vector<const Chain*> chains, own_chains());
    std::optional<Error> first_error;
    for (const Chain* chain : chains) {
      auto index = rebuild_end_of(*chain);
      if (index) return index;
      (void)files_.remove(db_path_);
      if (!is_unreadable(index.error()) && index.error().code != Errc::kInvalid) return index;
      if (!first_error) first_error = index.error();
    }
    return fail(Errc::kNotExist,
                first_error ? describe(*first_error)
                            : "member/archive.json names no writer of the archive, so its history "
                              "may be that of another cluster with the same id");
  }

 private:
  // The longest comes first.
  Result<std::vector<const Chain*>> own_chains() const {
    std::vector<const Chain*> chains;
    for (const Chain& chain : catalog_) {
      const std::vector<KnownWriter>& known = log_.writers.writers;
      const auto writer = std::ranges::find(known, writer_of(chain.id), &KnownWriter::id);
      if (chain.version == 1 || writer == known.end()) continue;
      const LogIndex end = end_of(chain).index;
      if (end <= log_.last) {
        chains.push_back(&chain);
      } else if (writer->is_live || writer->index > log_.last) {
        return fail(Errc::kCorrupt, "the archive has entries up to " + std::to_string(end.value) +
                                        ", but the WAL ends at " + std::to_string(log_.last.value));
      }
    }
    std::ranges::stable_sort(chains, std::greater(), [](auto* one) { return end_of(*one).index; });
    if (chains.size() > kMaxTriedChains) chains.resize(kMaxTriedChains);
    return chains;
  }

  // The WAL may bridge a gap or a damaged file, so an earlier state will do.
  Result<LogIndex> rebuild_end_of(const Chain& chain) {
    TRY_ASSIGN(History history, read_history(store_, catalog_, chain));
    Source source{.history = std::make_shared<History>(std::move(history)),
                  .target = {.accepts_less = true}};
    TRY(find_in_history(store_, source));
    TRY_ASSIGN(source, read_with_fallback(store_, catalog_, source, [&](const Source& attempt) {
                 return rebuild_to(attempt, attempt.goal);
               }));
    // The log of an older release lacks the compactions, but its bases have them.
    if (state_.term == Term(0))
      TRY(rebuild_to(source, {source.base->index, source.base->revision}));
    TRY(log_.check_continues(state_.index, state_.term));
    return state_.index;
  }

  Status rebuild_to(const Source& source, const Goal& goal) {
    if (files_.exists(db_path_)) TRY(files_.remove(db_path_));
    TRY_ASSIGN(state_, rebuild({.store = store_,
                                .files = files_,
                                .chain = *source.history,
                                .base = *source.base,
                                .goal = goal,
                                .pruning = Pruning::kCompacted,
                                .is_for_member = true},
                               db_path_, log_.progress));
    return {};
  }

  Store& store_;
  base::FileSystem& files_;
  const MemberLog& log_;
  const std::string& db_path_;
  std::vector<Chain> catalog_;
  Rebuilt state_;
};

}  // namespace

WriterList load_writer_list(base::FileSystem& files, const std::string& member_folder) {
  const auto json =
      base::read_whole_file(files, base::join_path(member_folder, data_files::kArchiveWriters));
  return read_writer_list(json.value_or("")).value_or(WriterList());
}

std::vector<std::pair<ChainId, LogIndex>> chain_ends(const std::vector<Chain>& catalog) {
  std::vector<std::pair<ChainId, LogIndex>> ends;
  for (const Chain& chain : catalog) ends.emplace_back(chain.id, end_of(chain).index);
  return ends;
}

Result<LogIndex> rebuild_for_member(Store& store, base::FileSystem& files, const MemberLog& log,
                                    const std::string& db_path) {
  return MemberRebuild(store, files, log, db_path).run();
}

}  // namespace etcd::archive
