#include "policy/quorum/recovery_files.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/data_files.h"
#include "base/json_fields.h"
#include "base/plant.h"
#include "base/whole_file.h"
#include "datadir/moves.h"
#include "node/disk_space/reserve.h"

namespace etcd::policy {

namespace {

constexpr std::uint64_t kRecoveryFileVersion = 1;
constexpr std::uint64_t kMaxRecoveryFileBytes = 1 << 20;
// This leaves space for sums of times, terms and revisions.
constexpr std::uint64_t kMaxRecoveryNumber = std::uint64_t{1} << 62;

constexpr std::array<std::string_view, 6> kAnswerNames = {"none", "no-log",       "unknown-log",
                                                          "log",  "other-member", "other-cluster"};
constexpr std::array<std::string_view, 5> kOrderStepNames = {"given", "confirmed", "begun", "done",
                                                             "dropped"};

std::uint64_t stored_number(WallTime time) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(time.count(), 0));
}

template <typename Tag, typename Number>
std::uint64_t stored_number(Id<Tag, Number> id) {
  return static_cast<std::uint64_t>(std::max<Number>(id.value, 0));
}

constexpr base::JsonForm kBounded{[](auto member) { return stored_number(member); },
                                  []<typename T>(std::uint64_t stored, T& member) {
                                    member = T(static_cast<std::int64_t>(stored));
                                    return stored <= kMaxRecoveryNumber;
                                  }};

std::string describe_last_entry(const LastEntry& last) {
  return "index " + std::to_string(last.index.value) + " of term " +
         std::to_string(last.term.value);
}

}  // namespace

void each_json_field(base::Is<Survivor> auto& m, auto&& visit) {
  visit("id", m.member.id, base::kHexText);
  visit("name", m.member.name);
  visit("peerURLs", m.member.peer_urls);
  visit("isLearner", m.member.is_learner);
  visit("answer", m.answer, base::one_of(kAnswerNames));
  visit("condition", m.condition, base::one_of(node::kConditionNames));
  visit("lastTerm", m.last.term, kBounded);
  visit("lastIndex", m.last.index, kBounded);
  visit("term", m.term, kBounded);
  visit("leader", m.leader, base::kHexText);
  visit.if_set("cause", m.cause);
  visit.if_set("hasWitness", m.has_witness);
  visit.if_set("isRolledBack", m.is_rolled_back);
}

void each_json_field(base::Is<Survivors> auto& m, auto&& visit) {
  base::visit_version(visit, kRecoveryFileVersion);
  visit("cluster", m.cluster, base::kHexText);
  visit("member", m.self, base::kHexText);
  visit("round", m.round);
  visit("lastContactMs", m.last_contact, kBounded);
  visit("applied", m.applied, kBounded);
  visit("revision", m.revision, kBounded);
  visit.if_set("walDir", m.paths.wal_folder);
  visit.if_set("archiveTo", m.paths.archive);
  visit.if_set("archiveKeyFile", m.paths.archive_key_file);
  visit("members", m.members);
}

void each_json_field(base::Is<RecoveryOrder> auto& m, auto&& visit) {
  base::visit_version(visit, kRecoveryFileVersion);
  visit("cluster", m.cluster, base::kHexText);
  visit("member", m.member, base::kHexText);
  visit("lastTerm", m.last.term, kBounded);
  visit("lastIndex", m.last.index, kBounded);
  visit("givenMs", m.given, kBounded);
  visit("mayLoseWrites", m.may_lose_writes);
  visit.if_set("usesArchivedDb", m.uses_archived_db);
  visit.if_set("witnesses", m.witnesses, base::list_of(base::kHexText));
  visit.if_set("highestRevision", m.highest_revision, kBounded);
  visit.if_set("archiveWriters", m.archive_writers, base::list_of(base::kHexText));
  visit.if_set("archivedIndex", m.archived_index, kBounded);
  visit("step", m.step, base::one_of(kOrderStepNames));
  visit.if_set("keepsPeerUrls", m.keeps_peer_urls);
  visit("confirmedMs", m.confirmed, kBounded);
  visit("highestTerm", m.highest_term, kBounded);
  visit("newTerm", m.new_last.term, kBounded);
  visit("newIndex", m.new_last.index, kBounded);
  visit("revision", m.revision, kBounded);
  visit.if_set("reason", m.reason);
}

const Survivor* Survivors::own() const {
  const auto found =
      std::ranges::find_if(members, [&](auto& one) { return one.member.id == self; });
  return found == members.end() ? nullptr : &*found;
}

Status check_order_holds(const RecoveryOrder& order, const OrderedMember& member) {
  if (order.cluster != member.cluster || order.member != member.member)
    return fail(Errc::kInvalid, "it is for another member");
  if (PLANTED(obeys_an_old_order)) return {};
  if (order.has_expired(member.now))
    return fail(Errc::kInvalid, "it is older than ten minutes, or the clock was set");
  if (order.last == member.last) return {};
  return fail(Errc::kInvalid, "it is for a log that ends at " + describe_last_entry(order.last) +
                                  ", but the log ends at " + describe_last_entry(member.last));
}

std::string survivors_json(const Survivors& survivors) {
  return base::json_text(survivors);
}
std::string recovery_order_json(const RecoveryOrder& order) {
  return base::json_text(order);
}

Result<Survivors> parse_survivors(std::string_view json) {
  return base::from_json<Survivors>(json);
}

Result<RecoveryOrder> parse_recovery_order(std::string_view json) {
  return base::from_json<RecoveryOrder>(json);
}

Result<Survivors> RecoveryFiles::read_survivors() const {
  TRY_ASSIGN(const std::string json,
             base::read_whole_file(files_, survivors_path(), kMaxRecoveryFileBytes));
  return parse_survivors(json);
}

Status RecoveryFiles::write_survivors(const Survivors& survivors) const {
  return datadir::write_atomically(files_, survivors_path(), survivors_json(survivors) + "\n",
                                   {.is_durable = false});
}

Status RecoveryFiles::use_reserve_for(const std::function<Status()>& write) const {
  Status written = write();
  if (!node::lacks_space(written)) return written;
  return node::Reserve(files_, paths_.reserve()).retry(written, write);
}

Result<RecoveryOrder> RecoveryFiles::read_order() const {
  TRY_ASSIGN(const std::string json,
             base::read_whole_file(files_, order_path(), kMaxRecoveryFileBytes));
  return parse_recovery_order(json);
}

// The command and the server have a temporary name each.
Status RecoveryFiles::write_order(
    const RecoveryOrder& order, const std::function<Status(const std::string&)>& set_owner) const {
  const bool is_new = order.step == RecoveryOrder::Step::kGiven;
  return use_reserve_for([&] {
    return datadir::write_atomically(
        files_, order_path(), recovery_order_json(order) + "\n",
        {set_owner, is_new ? data_files::kSecondWriterSuffix : data_files::kUnfinishedSuffix});
  });
}

Status RecoveryFiles::drop_order(RecoveryOrder order, const std::string& reason,
                                 base::Logger& logger) const {
  logger.warn("dropped the recovery order", {{"reason", reason}});
  if (order.uses_archived_db) (void)files_.remove(archived_db_path());
  order.step = RecoveryOrder::Step::kDropped;
  order.reason = reason;
  return write_order(order);
}

}  // namespace etcd::policy
