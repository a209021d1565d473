#include "archive/follower.h"

#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "apply/db_meta.h"
#include "archive/fetched_log.h"
#include "base/new_folders.h"
#include "base/plant.h"
#include "base/url.h"
#include "base/whole_number.h"
#include "bolt/read_file.h"
#include "cluster/member.h"
#include "mvcc/newest_revision.h"

namespace etcd::archive {

namespace {

constexpr const char* kKeptCopyPrefix = "db.kept-";

std::string note_of(const Source& source) {
  return source.base->folder + "\n" + cluster::to_hex(chain_of_goal(source));
}

bool is_of_history(std::string_view base_folder, const History& history) {
  const auto chains = read_catalog({{std::string(base_folder) + std::string(kBaseDescription)}});
  return !chains.empty() && chains[0].cluster == history.cluster &&
         chains[0].history == history.history;
}

Result<Reach> state_of_copy(base::FileSystem& files, const std::string& path) {
  TRY_ASSIGN(const bolt::ReadTx db, bolt::read_file(files, path));
  TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db));
  TRY_ASSIGN(const Revision revision, mvcc::newest_revision(db));
  return Reach{meta.index, revision};
}

std::string how_to_restore(const std::string& path) {
  return "To restore that file, copy it to every host, and run this there with --settings-from or "
         "--data-dir:\n  etcdutl snapshot restore " +
         path + " --skip-hash-check --bump-revision 3000000000 --mark-compacted";
}

Pruning pruning_for(Follower::Use use) {
  return use == Follower::Use::kRestore ? Pruning::kAll : Pruning::kCompacted;
}

}  // namespace

std::string describe_copies(base::FileSystem& files, const std::string& folder) {
  std::string text;
  const std::string path = base::join_path(folder, kFollowedDb);
  if (const auto copy = state_of_copy(files, path)) {
    text = "\nThe standing copy " + path + " has revision " + std::to_string(copy->revision.value) +
           ". " + how_to_restore(path);
  }
  for (const std::string& name : files.list(folder).value_or(std::vector<std::string>())) {
    if (!name.starts_with(kKeptCopyPrefix)) continue;
    const std::string kept = base::join_path(folder, name);
    text += "\nAn earlier standing copy ";
    if (const auto copy = state_of_copy(files, kept))
      text += "with revision " + std::to_string(copy->revision.value) + " ";
    text += "is kept as " + kept;
  }
  return text;
}

Result<std::unique_ptr<base::File>> try_lock_copy(base::FileSystem& files,
                                                  const std::string& folder) {
  TRY(base::make_durable_folder(files, folder));
  const std::string path = base::join_path(folder, kFollowerLock);
  TRY_ASSIGN(auto file, files.open(path, base::OpenMode::kCreate));
  TRY(file->try_lock());
  return file;
}

Result<Rebuilt> Follower::catch_up(const Source& newest, const Progress& progress, Use use) {
  const Progress guarded = [&](std::uint64_t done, std::uint64_t total) -> Status {
    TRY(check_free_space(0, use));
    return progress(done, total);
  };
  TRY_ASSIGN(const OldCopy old, judge_copy(newest));
  if (old != OldCopy::kContinue) TRY(begin_with(newest, guarded, old, use));
  const std::string note = note_of(newest);
  if (notes_.get(kFollowedNote).value_or("") != note) TRY(notes_.put(kFollowedNote, note));
  return rebuild({.store = store_,
                  .files = files_,
                  .chain = *newest.history,
                  .base = *newest.base,
                  .goal = newest.goal,
                  .is_begun = true,
                  .pruning = pruning_for(use)},
                 db_path_, guarded);
}

Status Follower::check_free_space(std::uint64_t bytes, Use use) const {
  if (use == Use::kRestore || has_free_space_(bytes)) return {};
  return fail(Errc::kNoSpace, "a member may need the remaining free space of " + folder_);
}

// A copy is continued only if its state is on the way to the goal.
Result<Follower::OldCopy> Follower::judge_copy(const Source& newest) {
  const auto note = notes_.get(kFollowedNote);
  const auto copy = state_of_copy(files_, db_path_);
  if (!copy && !is_unreadable(copy.error())) return fail(copy.error());
  if (!note && !is_unreadable(note.error())) return fail(note.error());
  if (!copy || !note) return OldCopy::kMoveAside;
  const std::vector<std::string_view> lines = base::split(*note, '\n');
  if (lines.empty() || !is_of_history(lines[0], *newest.history)) return OldCopy::kMoveAside;
  const OldCopy if_contained =
      lines[0] == newest.base->folder ? OldCopy::kContinue : OldCopy::kReplace;
  if (PLANTED(archive_trusts_the_standing_copy)) return if_contained;
  if (copy->index > newest.goal.index || copy->revision > newest.goal.revision) {
    if (newest.target.accepts_less) return OldCopy::kMoveAside;
    return fail(Errc::kInvalid, "the copy in " + folder_ +
                                    " is ahead of the archive, which has lost files; --accept-less "
                                    "moves the copy aside, and takes revision " +
                                    std::to_string(newest.goal.revision.value) +
                                    describe_copies(files_, folder_));
  }
  const auto chain = lines.size() == 2 ? base::whole_number<ChainId>(lines[1], 16) : std::nullopt;
  if (!chain) return OldCopy::kMoveAside;
  const History& history = *newest.history;
  if (history.contains(*chain, copy->index)) return if_contained;
  // A clone has the same history id, but its chains are not side branches.
  const auto side = history.side_chains.find(*chain);
  const bool is_side_branch = side != history.side_chains.end() && copy->index <= side->second;
  return is_side_branch ? OldCopy::kReplace : OldCopy::kMoveAside;
}

// The earlier copy stays until the new one is there. A copy without a note does not count.
Status Follower::begin_with(const Source& newest, const Progress& progress, OldCopy old, Use use) {
  const std::string unfinished = db_path_ + ".tmp";
  (void)files_.remove(unfinished);
  TRY(base::make_durable_folder(files_, folder_));
  TRY_ASSIGN(const BaseDescription description, fetch_description(store_, *newest.base));
  TRY(check_free_space(description.bytes, use));
  const auto built = rebuild({.store = store_,
                              .files = files_,
                              .chain = *newest.history,
                              .base = *newest.base,
                              .goal = newest.goal,
                              .pruning = pruning_for(use)},
                             unfinished, progress);
  if (!built) {
    (void)files_.remove(unfinished);
    return fail(built.error());
  }
  if (old == OldCopy::kMoveAside && files_.exists(db_path_)) {
    TRY_ASSIGN(const std::string kept, move_aside());
    log_.warn("moved the standing copy aside, because it may have data that the archive lacks",
              {{"path", kept}});
  }
  TRY(notes_.remove(kFollowedNote));
  TRY(files_.sync_directory(folder_));
  return files_.rename(unfinished, db_path_);
}

Result<std::string> Follower::move_aside() {
  std::string kept;
  for (int number = 1; kept.empty() || files_.exists(kept); ++number)
    kept = base::join_path(folder_, kKeptCopyPrefix + std::to_string(number));
  TRY(files_.rename(db_path_, kept));
  return kept;
}

Status Follower::lend() {
  TRY_ASSIGN(lent_path_, move_aside());
  return files_.sync_directory(folder_);
}

Status Follower::take_back(const Rebuilt& state) {
  const std::string lent = std::exchange(lent_path_, {});
  if (lent.empty()) return {};
  const auto found = state_of_copy(files_, lent);
  const bool is_unchanged =
      found && found->index == state.index && found->revision <= state.revision;
  if (is_unchanged && files_.rename(lent, db_path_)) return {};
  return fail(Errc::kInvalid, "The standing copy is kept as " + lent + ". " + how_to_restore(lent));
}

Status Follower::remove_lent() {
  TRY(files_.remove(lent_path_));
  TRY(notes_.remove(kFollowedNote));
  return notes_.remove(kFollowerLock);  // A follower that runs as another user makes a new lock.
}

}  // namespace etcd::archive
