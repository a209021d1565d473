#include "archive/merging.h"

#include <set>
#include <utility>

#include "archive/fetched_log.h"
#include "archive/zstd.h"
#include "base/plant.h"

namespace etcd::archive {

namespace {

using Run = std::vector<const LogFile*>;

bool is_nearly_full(std::uint64_t bytes, std::uint64_t max_bytes) {
  return bytes > max_bytes / 4 * 3;
}

// Returns small files that follow each other. The first file of a chain stays apart, so that its
// name shows whether a clock was set back.
std::vector<Run> runs_of(const Chain& chain, const MergeOptions& options) {
  std::set<std::pair<LogIndex, LogIndex>> marked;
  for (const FinishedMark& mark : chain.finished_marks) marked.emplace(mark.from, mark.to);
  std::vector<Run> runs;
  Run run;
  std::uint64_t bytes = 0;
  const auto finish = [&](std::size_t min_files) {
    if (run.size() >= min_files) runs.push_back(run);
    run.clear();
    bytes = 0;
  };
  for (const LogFile* file : all_logs_from(chain, LogIndex())) {
    if (file->to > options.limit) break;
    // A busy cluster writes files of which few are as much as is joined.
    if (!run.empty() && (bytes + file->size > options.max_bytes || file->from > run.back()->to))
      finish(2);
    const bool is_first = file->from == chain.logs.front().from;
    const bool is_finished =
        is_nearly_full(file->size, options.max_bytes) || marked.contains({file->from, file->to});
    if (is_finished || is_first || file->lock != Lock::kNone) continue;
    run.push_back(file);
    bytes += file->size;
  }
  finish(options.min_files);
  return runs;
}

class Merger {
 public:
  Merger(Store& store, const Chain& chain, const MergeOptions& options,
         std::vector<JoinedFile>& joined)
      : store_(store), chain_(chain), options_(options), joined_(joined) {}

  // A file that cannot be read stays as it is, between two joined ones.
  Status merge(const Run& run) {
    for (const LogFile* file : run) {
      auto fetched = fetch_log(store_, *file);
      if (!fetched) {
        if (!is_unreadable(fetched.error())) return fail(fetched.error());
        if (damage_) damage_ = fail(fetched.error());
        TRY(finish());
        continue;
      }
      if (log_bytes_ + fetched->log_bytes > options_.max_log_bytes) TRY(finish(Next::kTooLarge));
      TRY(log_.add_frames(fetched->decompress()));
      log_bytes_ += fetched->log_bytes;
      files_.push_back(file);
    }
    return finish();
  }
  const Status& damage() const { return damage_; }

 private:
  enum class Next : std::uint8_t { kUnknown, kTooLarge };

  Status finish(Next next = Next::kUnknown) {
    if (files_.empty()) return {};
    const Run files = std::exchange(files_, {});
    const std::string content = std::exchange(log_, Compressor()).finish();
    const bool is_full = is_nearly_full(std::exchange(log_bytes_, 0), options_.max_log_bytes);
    LogFile file = *files.back();
    file.from = files.front()->from;
    if (files.size() > 1) TRY(store_joined(file, files, content));
    if (!is_full && next != Next::kTooLarge) return {};
    return store_.put(finished_mark_name(chain_, file), "");
  }

  Status store_joined(const LogFile& file, const Run& files, std::string_view content) {
    JoinedFile joined{.name = log_name(chain_, file), .parts = {}};
    for (const LogFile* part : files) joined.parts.push_back(part->name);
    if (PLANTED(archive_removes_before_it_merges)) {
      for (const std::string& part : joined.parts) TRY(store_.remove(part));
    }
    TRY(store_.put(joined.name, content));
    joined_.push_back(std::move(joined));
    return {};
  }

  Store& store_;
  const Chain& chain_;
  const MergeOptions& options_;
  std::vector<JoinedFile>& joined_;
  Run files_;
  Compressor log_;
  std::size_t log_bytes_ = 0;
  Status damage_;
};

}  // namespace

Status merge_logs(Store& store, const Chain& chain, const MergeOptions& options,
                  std::vector<JoinedFile>& joined) {
  if (chain.version == 1) return {};
  Merger merger(store, chain, options, joined);
  for (const Run& run : runs_of(chain, options)) TRY(merger.merge(run));
  return merger.damage();
}

}  // namespace etcd::archive
