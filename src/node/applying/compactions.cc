#include "node/applying/compactions.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"
#include "node/db_lines.h"

namespace etcd::node {

Compactions::Compactions(const mvcc::CompactionProgress& found, const CompactionMetrics& metrics,
                         const Parts& parts)
    : metrics_(metrics), parts_(parts) {
  if (found.scheduled > found.finished) resumed(found.scheduled, 0);
}

// The previous compaction may still be under way: the hash leaves out the revisions that it
// removes.
void Compactions::begun(Revision revision, Revision previous, std::int64_t now_ns) {
  parts_.logger.info("compact tree index", {{"revision", revision}});
  running_.push_back({.revision = revision, .previous = previous, .begun_ns = now_ns, .state = Hash::kToDo});
}

void Compactions::resumed(Revision revision, std::int64_t now_ns) {
  running_.push_back({.revision = revision, .begun_ns = now_ns});
}

void Compactions::published(const mvcc::ViewPublisher& views) {
  const auto newest = std::find_if(running_.rbegin(), running_.rend(), [](const Running& one) { return one.state == Hash::kToDo; });
  if (newest == running_.rend()) return;
  for (Running& one : running_) {
    if (one.state == Hash::kRunning) continue;
    one.state = Hash::kDone;
    one.view = {};
  }
  newest->state = Hash::kWaiting;
  newest->view = views.acquire();
  hash_next();
}

void Compactions::hash_next() {
  if (std::ranges::count(running_, Hash::kRunning, &Running::state) > 0) return;
  const auto next = std::ranges::find(running_, Hash::kWaiting, &Running::state);
  if (next == running_.end()) return;
  next->state = Hash::kRunning;
  parts_.hashes.hash_compaction({std::exchange(next->view, {}), next->revision, next->previous});
}

void Compactions::hashed(const CompactionHashed& done) {
  const auto one = std::ranges::find(running_, done.revision, &Running::revision);
  CHECK(one != running_.end() && one->state == Hash::kRunning, done.revision);
  one->state = Hash::kDone;
  one->hash = done.hash;
  hash_next();
}

// The new store is past the compactions that were under way here: it has finished them, or its
// progress names the one that it still has to finish.
void Compactions::restored(const mvcc::CompactionProgress& progress, std::int64_t now_ns) {
  const bool known = std::ranges::find(running_, progress.scheduled, &Running::revision) != running_.end();
  if (progress.scheduled > progress.finished && !known) resumed(progress.scheduled, now_ns);
}

// If the next compaction begins before this one has finished, both finish together.
void Compactions::step(const mvcc::CompactionProgress& progress, const apply::DbSize& db_size,
                       std::int64_t now_ns) {
  while (!running_.empty()) {
    const Running& first = running_.front();
    if (first.state != Hash::kDone || first.revision > progress.finished) break;
    finish(first, first.revision == progress.finished ? progress.deleted : 0, db_size, now_ns);
    running_.erase(running_.begin());
  }
  answer(now_ns);
}

void Compactions::wait(WantCompacted want) {
  waiting_.push_back({running_.empty() ? Revision(-1) : running_.back().revision, std::move(want)});
}

void Compactions::answer(std::int64_t now_ns) {
  for (Waiting& one : std::exchange(waiting_, {})) {
    if (running_.empty() || running_.front().revision > one.revision) {
      one.want.done({});
    } else if (one.want.deadline_ns != 0 && one.want.deadline_ns <= now_ns) {
      one.want.done(fail(Errc::kDeadlineExceeded));
    } else {
      waiting_.push_back(std::move(one));
    }
  }
}

void Compactions::stop() {
  for (Waiting& one : std::exchange(waiting_, {})) one.want.done(fail(Errc::kStopped));
}

void Compactions::finish(const Running& one, std::uint64_t deleted, const apply::DbSize& db_size,
                         std::int64_t now_ns) {
  const std::int64_t took_ns = one.begun_ns == 0 ? 0 : now_ns - one.begun_ns;
  base::Logger::Fields fields{{"compact-revision", one.revision},
                              {"took", base::format_duration(base::Duration(took_ns))},
                              {"number-of-keys-compacted", deleted}};
  if (one.hash) fields.emplace_back("hash", *one.hash);
  std::ranges::copy(size_fields({static_cast<std::uint64_t>(db_size.total),
                                 static_cast<std::uint64_t>(db_size.in_use)}),
                    std::back_inserter(fields));
  parts_.logger.info("finished scheduled compaction", fields);
  // 0: an earlier run of the process began it.
  if (one.begun_ns != 0) metrics_.total_ms.observe(static_cast<double>(took_ns) / 1e6);
  metrics_.last.set(static_cast<double>(parts_.clock.wall_ns() / 1'000'000'000));
  metrics_.deleted_keys.add(static_cast<double>(deleted));
}

}  // namespace etcd::node
