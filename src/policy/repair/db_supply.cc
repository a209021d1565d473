#include "policy/repair/db_supply.h"

#include <algorithm>
#include <functional>
#include <iterator>

#include "apply/digest.h"
#include "datadir/kept_files.h"
#include "node/containment.h"
#include "policy/repair/new_db.h"
#include "policy/repair/verdict.h"

namespace etcd::policy {

namespace {

constexpr std::chrono::nanoseconds kMinSupplyBackoff = std::chrono::seconds(5);
constexpr std::chrono::nanoseconds kMaxSupplyBackoff = std::chrono::minutes(10);
constexpr const char* kNoSender = "no sound member can send a database";

}  // namespace

DbSupply::DbSupply(const RunningMember& member, base::Rng& rng)
    : member_(member),
      rng_(rng),
      intake_(member.site.files, member.site.start, member.site.clock,
              std::bind_front(&DbSupply::check_received, this)) {}

// The index in memory is sound, though pages of the db are not. Either state may be the newer one.
Status DbSupply::check_received(const apply::StateMachine& received) {
  const mvcc::ReadViewRef own = member_.node.view();
  const mvcc::ReadView& other = received.store().state();
  const bool is_behind = other.revision() < own->revision() &&
                         received.applied() < member_.board.digests.newest_index();
  const node::Containment found =
      is_behind ? node::compare_histories(other, *own) : node::compare_histories(*own, other);
  is_proven_ = found == node::Containment::kProven;
  if (datadir::judge_replacement(datadir::Cause::kDamagedDb, found)) return {};
  return fail(Errc::kInvalid, "it has another history than this member");
}

void DbSupply::take_received() {
  const std::optional<Status> received = intake_.take();
  if (!received) return;
  source_ = asked_url_;
  if (!*received) reject_source(received->error());
}

void DbSupply::reject_source(const Error& reason) {
  failure_ = "the database from " + source_ + " was not taken: " + describe(reason);
  source_.clear();
  next_request_ = pause_after_failure();
}

const node::MemberReport* DbSupply::choose_sender(const Reports& reports) {
  std::vector<const node::MemberReport*> senders;
  for (const node::MemberReport& report : reports) {
    const node::MemberState* const state = report.own_state();
    if (state != nullptr && state->condition == node::Condition::kSound &&
        state->applied.value >= member_.board.saved_snapshot.load())
      senders.push_back(&report);
  }
  return senders.empty() ? nullptr : senders[rng_.below(senders.size())];
}

// A disk that fills up would end the member, so the new db needs a margin.
bool DbSupply::has_space() const {
  const RepairSite& site = member_.site;
  if (!site.options.free_bytes) return true;
  const datadir::Paths paths = site.start.paths();
  datadir::KeptFiles kept(site.files, paths);
  const auto db_bytes = static_cast<std::uint64_t>(member_.board.db_bytes.load());
  const auto fits = [&] { return site.options.free_bytes(paths.snap) > db_bytes / 8 * 9; };
  return fits() || (kept.remove_damaged_dbs().value_or(false) && fits());
}

bool DbSupply::agrees_with_majority(const Reports& reports) const {
  Reports voters;
  std::ranges::copy_if(reports, std::back_inserter(voters),
                       [](const node::MemberReport& report) { return !report.member.is_learner; });
  const OwnDigests own{.version = apply::kDigestVersion,
                       .is_voter = !member_.node.status().is_learner,
                       .digests = member_.board.digests.list()};
  return judge_digests(own, voters).kind == Verdict::Kind::kAgreed;
}

std::chrono::nanoseconds DbSupply::pause_after_failure() {
  backoff_ = std::clamp(2 * backoff_, kMinSupplyBackoff, kMaxSupplyBackoff);
  return member_.jobs.now() + backoff_;
}

Status DbSupply::prepare(const Reports& reports) {
  const RepairSite& site = member_.site;
  take_received();
  if (!source_.empty()) {
    const auto caught_up = catch_up_new_db(site, member_.wal_mutex);
    if (caught_up) return {};
    reject_source(caught_up.error());
  }
  const auto sound = static_cast<std::size_t>(std::ranges::count_if(reports, is_sound_voter));
  const bool is_quorum_sound = sound > member_.count_voters() / 2;
  const node::MemberReport* const sender = choose_sender(reports);
  const bool fits = has_space();
  if (sender != nullptr) {
    if (!fits && is_quorum_sound && agrees_with_majority(reports)) return {};
    if (fits && member_.jobs.now() >= next_request_) request_from(*sender);
  } else {
    if (fits && member_.jobs.now() >= next_rebuild_ && may_rebuild_db(site)) rebuild();
    if (!source_.empty() || (is_quorum_sound && site.options.may_change_id())) return {};
  }
  if (!fits) return fail(Errc::kNoSpace, "the disk has no space for a second database");
  return fail(Errc::kNotExist, failure_.empty() ? kNoSender : failure_);
}

void DbSupply::request_from(const node::MemberReport& sender) {
  if (failure_.empty() && !asked_url_.empty()) {
    failure_ = "no database has arrived from " + asked_url_;
    member_.site.logger.warn("repair is waiting", {{"reason", failure_}});
  }
  asked_url_ = sender.member.peer_urls.front();
  intake_.expect();
  request_db(member_.ask, sender.member.peer_urls, {member_.id, member_.cluster_id});
}

void DbSupply::rebuild() {
  const auto source =
      rebuild_db(member_.site, *member_.node.integrity().fault(), member_.wal_mutex);
  source_ = source.value_or("");
  is_proven_ = source.has_value();
  if (source) return;
  failure_ = std::string(kNoSender) + "; " + describe(source.error());
  next_rebuild_ = pause_after_failure();
}

}  // namespace etcd::policy
