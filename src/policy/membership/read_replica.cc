#include "policy/membership/read_replica.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/running_clock.h"
#include "datadir/moves.h"

namespace etcd::policy {

namespace {

constexpr std::chrono::milliseconds kLagInterval{500};
constexpr double kUnknownLag = std::numeric_limits<double>::infinity();

}  // namespace

void ReadReplica::begin() {
  const RepairSite& site = member_.site;
  const std::string marker = site.start.paths().replica_marker();
  is_recorded_ = site.files.exists(marker);
  forbids_promotion_ = is_recorded_ || site.options.is_replica;
  if (site.options.is_replica) {
    if (base::Metrics* const metrics = site.options.metrics) {
      lag_entries_ =
          metrics->gauge("etcdpp_replica_lag_entries",
                         "Entries that are known to be committed, but not applied here.");
      lag_seconds_ = metrics->gauge(
          "etcdpp_replica_lag_seconds",
          "The time since this replica last had all writes; +Inf if that is unknown.");
      lag_seconds_.set(kUnknownLag);
    }
    return tick();
  }
  if (!is_recorded_) return;
  const auto view = member_.node.cluster();
  const cluster::Member* const self = view->find(member_.id);
  if (self != nullptr && !self->is_learner && site.files.remove(marker)) return;
  site.logger.warn("this member has run with --replica, so it does not promote itself",
                   {{"marker", marker}});
}

// On a full disk, this succeeds at a later tick.
void ReadReplica::record_choice() {
  const RepairSite& site = member_.site;
  is_recorded_ =
      datadir::write_atomically(site.files, site.start.paths().replica_marker(), "").has_value();
}

// The other members have continued during a pause of this process.
std::chrono::nanoseconds ReadReplica::real_time() const {
  base::Clock& clock = member_.site.clock;
  return std::chrono::nanoseconds(clock.monotonic_ns() + base::paused_ns(clock));
}

void ReadReplica::tick() {
  member_.jobs.after(kLagInterval, [this] { tick(); });
  if (!is_recorded_) record_choice();
  const std::chrono::nanoseconds now = real_time();
  const node::Board& board = member_.board;
  const std::uint64_t applied = board.applied.load();
  const std::uint64_t committed =
      std::max({applied, board.committed.load(), board.leaders_commit.load()});
  lag_entries_.set(static_cast<double>(committed - applied));
  if (confirmed_at_) lag_seconds_.set(std::chrono::duration<double>(now - *confirmed_at_).count());
  if (std::exchange(is_reading_, true)) return;
  member_.node.read_barrier(member_.jobs.then([this, now](const Status& passed) {
    is_reading_ = false;
    if (!passed) return;
    confirmed_at_ = now;
    lag_seconds_.set(std::chrono::duration<double>(real_time() - now).count());
  }));
}

}  // namespace etcd::policy
