#include "node/maintenance/free_page_search.h"

#include "node/report_damage.h"

namespace etcd::node {

namespace {

// A flush waits for one slice. The time limit is for a cold cache: the system may read megabytes
// around each page.
constexpr int kPagesInSearchSlice = 64;
constexpr std::chrono::milliseconds kMaxSearchSlice(5);

}  // namespace

void FreePageSearch::begin(bolt::Db& db) {
  is_finished_ = false;
  (void)db.search_free_pages(0);  // The next call reports the same error.
}

void FreePageSearch::step(bolt::Db& db) {
  const std::chrono::nanoseconds begun(clock_.monotonic_ns());
  std::chrono::nanoseconds took{};
  for (int i = 0; i < kPagesInSearchSlice && !is_finished_ && took < kMaxSearchSlice; ++i) {
    const Result<bool> found = db.search_free_pages(1);
    if (!found) {
      report_fatal_damage(integrity_, Finder::kStart, found.error());
      logger_.fatal("failed to find the free pages of the database",
                    {base::LogField(found.error())});
    }
    is_finished_ = *found;
    took = std::chrono::nanoseconds(clock_.monotonic_ns()) - begun;
  }
  due_ = begun + 2 * took;
}

}  // namespace etcd::node
