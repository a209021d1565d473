#include "policy/caretaker.h"

#include <algorithm>
#include <utility>

#include "base/plant.h"
#include "base/running_clock.h"
#include "datadir/kept_files.h"

namespace etcd::policy {

namespace {

constexpr std::chrono::milliseconds kCaretakerTick{500};
constexpr std::chrono::seconds kDamagedDbAge = std::chrono::days(7);
constexpr std::chrono::seconds kKeptFilesRefresh{5};
constexpr const char* kKeptFilesMetric = "etcdpp_kept_files";
// A member that has had a leader so recently was present at its removal.
constexpr std::chrono::seconds kPresence{5};

base::Counter damage_counter(const RepairOptions& options, const node::Fault& fault) {
  if (options.metrics == nullptr) return {};
  const char* const file = fault.kind == node::Fault::Kind::kDamagedLog ? "wal" : "db";
  return options.metrics->counter("etcdpp_damage_total",
                                  "The number of times that damaged data was met.",
                                  {{"file", file}, {"finder", std::string(name_of(fault.finder))}});
}

}  // namespace

void export_condition(base::Metrics& metrics, const std::function<node::Condition()>& read) {
  for (const node::Condition condition :
       {node::Condition::kSound, node::Condition::kDamaged, node::Condition::kDiffers,
        node::Condition::kLeaving, node::Condition::kRepairing, node::Condition::kEmpty}) {
    metrics.gauge_function("etcdpp_condition",
                           "The condition of this member's data. 1 for the present one, else 0.",
                           [read, condition] { return read() == condition ? 1.0 : 0.0; },
                           {{"condition", std::string(name_of(condition))}});
  }
}

void Caretaker::begin() {
  const RepairOptions& options = member_.site.options;
  node::Integrity& integrity = member_.node.integrity();
  if (!options.is_enabled) integrity.never_fence();
  // The counters are exported from the start, so that dashboards find them.
  repair_counter(options, RepairKind::kNewDb, "finished");
  repair_counter(options, RepairKind::kNewMember, "finished");
  damage_counter(options, {.finder = node::Finder::kScrub, .detail = {}});
  integrity.on_fault([this, &integrity](const node::Fault& fault) {
    if (fault.kind != node::Fault::Kind::kDifferentState) {
      log_fault(fault);
      departure_.on_damage(fault);
    } else if (integrity.is_fenced()) {
      fence_.on_fenced(fault);
    } else if (!has_logged_difference_.exchange(true)) {
      member_.site.logger.error("member differs, but is not fenced because repairs are off",
                                {{"reason", fault.detail}});
    }
  });
  if (options.known_fault) integrity.report(*options.known_fault);
  member_.jobs.post([this, &options] {
    tend_kept_files();
    replica_.begin();
    const auto note = read_note(member_.site.files, member_.site.start.data_folder);
    const bool promotes = !options.join.empty() || (note && note->promotes);
    if (promotes || PLANTED(promotes_a_foreign_learner)) tick();
    if (options.may_change_id()) member_.jobs.after(kPresence, [this] { look_for_removal(); });
    if (options.remove_absent_after > std::chrono::nanoseconds(0)) absent_.begin_round();
    if (member_.ask) lists_.schedule_round();
  });
}

// Each request that meets the damage reports it, so only the first report of a finder is logged.
void Caretaker::log_fault(const node::Fault& fault) {
  const bool is_of_db = fault.kind == node::Fault::Kind::kDamagedDb;
  damage_counter(member_.site.options, fault).add();
  const std::lock_guard lock(logged_mutex_);
  if (!logged_finders_.insert(fault.finder).second) return;
  member_.site.logger.error(is_of_db ? "database is damaged" : "WAL is damaged",
                            {{"finder", name_of(fault.finder)}, {"error", fault.detail}});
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
  if (!replica_.forbids_promotion()) promotion_.step();
  member_.jobs.after(kCaretakerTick, [this] { tick(); });
}

void Caretaker::on_removed(std::function<void(bool is_confirmed)> done) {
  const std::chrono::nanoseconds had_leader = had_leader_;
  const bool was_present = had_leader.count() != 0 && real_time() - had_leader <= kPresence;
  const bool returns = !was_present && member_.site.options.may_change_id();
  const bool has_applied = removal_.has_applied_removal();
  const RepairOptions& options = member_.site.options;
  if (options.join.empty() || (has_applied && !(returns && options.expects_removals)))
    return done(has_applied);
  member_.jobs.post([this, returns, done = std::move(done)] {
    removal_.examine([this, returns, done](const Result<Removal::Confirmed>& confirmed) {
      if (!confirmed) {
        member_.site.logger.error(
            "cannot confirm the removal; keeping the data",
            {{"reason", confirmed.error().detail}, {"choices", node::kChoices}});
      }
      if (confirmed && confirmed->may_return && returns) return_as_new_member();
      done(confirmed.has_value());
    });
  });
}

void Caretaker::return_as_new_member() {
  const Status left = departure_.leave(
      RepairKind::kNewMember, {node::Fault::Kind::kDamagedLog, node::Finder::kRemoved,
                               "the member was removed from the cluster in its absence", true});
  member_.site.logger.error("repair has failed", {base::LogField(left.error())});
}

// A member that stopped before its log had named it knows no peer that could report its removal.
void Caretaker::look_for_removal() {
  if (member_.node.cluster()->find(member_.id) != nullptr || removal_.has_applied_removal()) return;
  const auto retry = [this] { member_.jobs.after(kPresence, [this] { look_for_removal(); }); };
  if (member_.board.leader.load() != 0) return retry();
  removal_.examine([this, retry](const Result<Removal::Confirmed>& confirmed) {
    if (confirmed && !confirmed->may_return) {
      return member_.site.logger.error(
          "this member was removed; to add it again, stop it and run 'etcdutl rejoin --yes'");
    }
    if (confirmed) return_as_new_member();
    retry();
  });
}

// A damaged db stays while the member is not sound: a person may need it.
void Caretaker::tend_kept_files() {
  const RepairSite& site = member_.site;
  datadir::KeptFiles kept(site.files, site.start.paths());
  if (member_.node.integrity().condition() == node::Condition::kSound) {
    const auto removed = kept.remove_damaged_dbs(unix_seconds(site.clock) - kDamagedDbAge.count());
    if (!removed)
      site.logger.warn("failed to remove kept files", {base::LogField(removed.error())});
  }
  if (base::Metrics* const metrics = site.options.metrics) {
    for (const std::string& path : std::exchange(kept_paths_, kept.kept_for_good())) {
      if (std::ranges::count(kept_paths_, path) == 0)
        metrics->remove(kKeptFilesMetric, {{"path", path}});
    }
    for (const std::string& path : kept_paths_) {
      metrics
          ->gauge(kKeptFilesMetric, "1 for each directory of replaced files that a person removes.",
                  {{"path", path}})
          .set(1);
    }
  }
  member_.jobs.after(kept_paths_.empty() ? std::chrono::hours(1) : kKeptFilesRefresh,
                     [this] { tend_kept_files(); });
}

}  // namespace etcd::policy
