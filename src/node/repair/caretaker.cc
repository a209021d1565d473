#include "node/repair/caretaker.h"

#include <utility>

#include "base/plant.h"
#include "base/running_clock.h"
#include "node/repair/member_folder.h"

namespace etcd::node {

namespace {

constexpr std::chrono::milliseconds kCaretakerTick{500};
constexpr std::chrono::seconds kKeptFilesAge = std::chrono::days(7);
// A member that has had a leader so recently was present at its removal.
constexpr std::chrono::seconds kPresence{5};

base::Counter damage_counter(const RepairOptions& options, const Fault& fault) {
  if (options.metrics == nullptr) return {};
  const char* const file = fault.kind == Fault::Kind::kDamagedLog ? "wal" : "db";
  return options.metrics->counter("etcdpp_damage_total",
                                  "The number of times that damaged data was met.",
                                  {{"file", file}, {"finder", fault.finder}});
}

}  // namespace

void export_condition(base::Metrics& metrics, const std::function<Condition()>& read) {
  for (const Condition condition :
       {Condition::kSound, Condition::kDamaged, Condition::kDiffers, Condition::kLeaving,
        Condition::kRepairing, Condition::kEmpty}) {
    metrics.gauge_function("etcdpp_condition",
                           "The condition of this member's data. 1 for the present one, else 0.",
                           [read, condition] { return read() == condition ? 1.0 : 0.0; },
                           {{"condition", std::string(name_of(condition))}});
  }
}

void Caretaker::begin() {
  const RepairOptions& options = member_.site.options;
  Integrity& integrity = member_.node.integrity();
  if (!options.is_enabled) integrity.never_fence();
  // The counters are exported from the start, so that dashboards find them.
  repair_counter(options, RepairKind::kNewDb, "finished");
  repair_counter(options, RepairKind::kNewMember, "finished");
  damage_counter(options, {.finder = "scrub", .detail = {}});
  integrity.on_fault([this](const Fault& fault) {
    log_fault(fault);
    departure_.on_fault(fault);
  });
  if (options.known_fault) integrity.report(*options.known_fault);
  member_.jobs.post([this, &options] {
    remove_old_files();
    if (!options.join.empty() || PLANTED(promotes_a_foreign_learner)) tick();
    if (options.remove_absent_after > std::chrono::nanoseconds(0)) absent_.begin_round();
  });
}

// Each request that meets the damage reports it, so only the first report of a finder is logged.
void Caretaker::log_fault(const Fault& fault) {
  if (fault.kind == Fault::Kind::kDifferentState) return;
  const bool is_of_db = fault.kind == Fault::Kind::kDamagedDb;
  damage_counter(member_.site.options, fault).add();
  const std::lock_guard lock(logged_mutex_);
  if (!logged_finders_.insert(fault.finder).second) return;
  member_.site.logger.error(is_of_db ? "database is damaged" : "WAL is damaged",
                            {{"finder", fault.finder}, {"error", fault.detail}});
}

std::chrono::nanoseconds Caretaker::real_time() const {
  base::Clock& clock = member_.site.clock;
  return std::chrono::nanoseconds(clock.monotonic_ns() + base::paused_ns(clock));
}

// Right after a pause of the process, raft still names the leader from before it.
void Caretaker::tick() {
  const std::chrono::nanoseconds now = real_time();
  const std::chrono::nanoseconds before = std::exchange(last_tick_, now);
  if (before.count() != 0 && now - before > kPresence) resumed_ = now;
  const bool is_sure = resumed_.count() == 0 || now - resumed_ > 2 * member_.election_timeout;
  if (is_sure && member_.board.leader.load() != 0) had_leader_ = now;
  promotion_.step();
  member_.jobs.after(kCaretakerTick, [this] { tick(); });
}

void Caretaker::on_removed() {
  const std::chrono::nanoseconds had_leader = had_leader_;
  const bool was_present = had_leader.count() != 0 && real_time() - had_leader <= kPresence;
  if (was_present || !member_.site.options.may_change_id()) return;
  const Status left = departure_.leave(
      RepairKind::kNewMember, {Fault::Kind::kDamagedLog, std::string(kFoundRemoved),
                               "the member was removed from the cluster in its absence", true});
  member_.site.logger.error("repair has failed", {base::LogField(left.error())});
}

// The files stay while the member is not sound: a person may need them.
void Caretaker::remove_old_files() {
  const RepairSite& site = member_.site;
  if (member_.node.integrity().condition() == Condition::kSound) {
    const auto removed = MemberFolder(site.files, site.start)
                             .remove_kept_before(unix_seconds(site.clock) - kKeptFilesAge.count());
    if (!removed)
      site.logger.warn("failed to remove kept files", {base::LogField(removed.error())});
  }
  member_.jobs.after(std::chrono::hours(1), [this] { remove_old_files(); });
}

}  // namespace etcd::node
