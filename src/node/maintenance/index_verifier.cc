#include "node/maintenance/index_verifier.h"

#include <chrono>
#include <utility>

#include "base/go_text.h"
#include "base/plant.h"
#include "mvcc/index_comparison.h"
#include "node/index_files.h"
#include "node/report_damage.h"

namespace etcd::node {

namespace {

// The worker's other jobs wait for one slice. The pause after it is as long as the slice
// took, which leaves half of the disk's time and of a core to requests.
constexpr std::chrono::nanoseconds kVerifierSlice = std::chrono::milliseconds(1);
constexpr int kMaxVerifierSteps = 1'000;
constexpr std::size_t kRecordsPerVerifierStep = 16;

}  // namespace

struct IndexVerifier::Progress {
  Progress(mvcc::ReadViewRef at_start, std::int64_t now_ns)
      : view(std::move(at_start)), comparison(*view), begun_ns(now_ns) {}

  mvcc::ReadViewRef view;
  mvcc::IndexComparison comparison;
  std::int64_t begun_ns;
};

IndexVerifier::IndexVerifier(apply::StateMachine& machine, Dependencies dependencies)
    : with_(std::move(dependencies)),
      is_pending_(machine.store().needs_verification() && !PLANTED(trusts_the_db_under_its_index)) {
  if (!is_pending()) return;
  with_.worker.inbox().push(
      next_slice(std::make_unique<Progress>(machine.publish(), with_.clock.monotonic_ns())));
}

Job IndexVerifier::next_slice(std::unique_ptr<Progress> progress) {
  return [this, progress = std::move(progress)]() mutable { run_slice(std::move(progress)); };
}

void IndexVerifier::run_slice(std::unique_ptr<Progress> progress) {
  if (!is_pending()) return;
  const std::int64_t begun_ns = with_.clock.monotonic_ns();
  std::int64_t took_ns = 0;
  for (int i = 0; i < kMaxVerifierSteps && took_ns < kVerifierSlice.count(); ++i) {
    const Result<bool> matches = progress->comparison.step(kRecordsPerVerifierStep);
    took_ns = with_.clock.monotonic_ns() - begun_ns;
    if (!matches) {
      discard_index_files();
      report_fatal_damage(with_.integrity, Finder::kIndex, matches.error());
      with_.logger.fatal("the database is damaged or differs from its index file",
                         {base::LogField(matches.error()),
                          {"what-to-do",
                           "replace this member; if it is the only one, start it again: it will "
                           "read the whole database"}});
    }
    if (!*matches) continue;
    const base::Duration took(begun_ns + took_ns - progress->begun_ns);
    with_.logger.info("verified the database against its index file",
                      {{"took", base::format_duration(took)}});
    stop();
    return with_.inboxes.apply.push(IndexVerified{});
  }
  with_.worker.schedule(std::chrono::nanoseconds(begun_ns + 2 * took_ns),
                        next_slice(std::move(progress)));
}

// If a power loss brings a file back, the next comparison discards it again.
void IndexVerifier::discard_index_files() const {
  if (PLANTED(keeps_an_index_file_that_does_not_fit)) return;
  remove_other_index_files(with_.files, with_.snap_folder, 0, with_.logger);
}

}  // namespace etcd::node
