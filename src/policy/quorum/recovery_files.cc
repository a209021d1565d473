#include "policy/quorum/recovery_files.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/data_files.h"
#include "base/json_reader.h"
#include "base/json_writer.h"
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

// Reads the fields of one object, and remembers the first error.
class RecoveryFields {
 public:
  explicit RecoveryFields(const base::JsonReader& object) : object_(object) {}

  template <typename Value>
  Value get(std::string_view key) {
    Value value = {};
    if (status_) status_ = object_.read(key, value);
    return value;
  }
  std::uint64_t number(std::string_view key) {
    const auto value = get<std::uint64_t>(key);
    return expect(value <= kMaxRecoveryNumber, key) ? value : 0;
  }
  std::int64_t signed_number(std::string_view key) {
    return static_cast<std::int64_t>(number(key));
  }
  std::uint64_t id(std::string_view key) { return parse_id(get<std::string>(key), key); }
  std::uint64_t parse_id(const std::string& text, std::string_view key) {
    const auto parsed = cluster::parse_hex_id(text);
    return expect(parsed.has_value(), key) ? *parsed : 0;
  }
  template <typename Enum, typename Names>
  Enum choice(std::string_view key, const Names& names) {
    const auto found = std::ranges::find(names, get<std::string>(key));
    return expect(found != names.end(), key) ? static_cast<Enum>(found - names.begin()) : Enum();
  }
  bool expect(bool is_valid, std::string_view key) {
    if (!is_valid && status_) status_ = fail(Errc::kInvalid, std::string(key) + " is not valid");
    return is_valid;
  }
  const Status& status() const { return status_; }

 private:
  const base::JsonReader& object_;
  Status status_;
};

std::uint64_t not_negative(std::int64_t number) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(number, 0));
}

void append_survivor(const Survivor& one, base::JsonWriter& json) {
  json.begin_object();
  json.field("id", cluster::to_hex(one.member.id));
  json.field("name", one.member.name);
  json.field("peerURLs", one.member.peer_urls);
  json.field("isLearner", one.member.is_learner);
  json.field("answer", kAnswerNames.at(static_cast<std::size_t>(one.answer)));
  json.field("condition", name_of(one.condition));
  json.field("lastTerm", one.last.term.value);
  json.field("lastIndex", one.last.index.value);
  json.field("term", one.term.value);
  json.field("leader", cluster::to_hex(one.leader));
  json.field_if("cause", one.cause);
  json.field_if("hasWitness", one.has_witness);
  json.field_if("isRolledBack", one.is_rolled_back);
  json.end_object();
}

Result<Survivor> read_survivor(const base::JsonReader& object) {
  RecoveryFields fields(object);
  const auto condition = node::parse_condition(fields.get<std::string>("condition"));
  fields.expect(condition.has_value(), "condition");
  Survivor one{.member = {.id = MemberId(fields.id("id")),
                          .name = fields.get<std::string>("name"),
                          .peer_urls = fields.get<std::vector<std::string>>("peerURLs"),
                          .is_learner = fields.get<bool>("isLearner")},
               .answer = fields.choice<Survivor::Answer>("answer", kAnswerNames),
               .condition = condition.value_or(node::Condition::kSound),
               .last = {Term(fields.number("lastTerm")), LogIndex(fields.number("lastIndex"))},
               .term = Term(fields.number("term")),
               .leader = MemberId(fields.id("leader")),
               .cause = fields.get<std::string>("cause"),
               .has_witness = fields.get<bool>("hasWitness"),
               .is_rolled_back = fields.get<bool>("isRolledBack")};
  TRY(fields.status());
  return one;
}

std::string describe_last_entry(const LastEntry& last) {
  return "index " + std::to_string(last.index.value) + " of term " +
         std::to_string(last.term.value);
}

}  // namespace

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
  base::JsonWriter json;
  json.begin_object();
  json.field("version", kRecoveryFileVersion);
  json.field("cluster", cluster::to_hex(survivors.cluster));
  json.field("member", cluster::to_hex(survivors.self));
  json.field("round", survivors.round);
  json.field("lastContactMs", not_negative(survivors.last_contact.count()));
  json.field("applied", survivors.applied.value);
  json.field("revision", not_negative(survivors.revision.value));
  json.field_if("walDir", survivors.paths.wal_folder);
  json.field_if("archiveTo", survivors.paths.archive);
  json.field_if("archiveKeyFile", survivors.paths.archive_key_file);
  json.key("members");
  json.begin_array();
  for (const Survivor& one : survivors.members) append_survivor(one, json);
  json.end_array();
  return json.end_object().take();
}

Result<Survivors> parse_survivors(std::string_view json) {
  TRY_ASSIGN(const base::JsonReader object, base::JsonReader::parse(json));
  RecoveryFields fields(object);
  fields.expect(fields.number("version") == kRecoveryFileVersion, "version");
  Survivors survivors{.cluster = ClusterId(fields.id("cluster")),
                      .self = MemberId(fields.id("member")),
                      .round = fields.get<std::uint64_t>("round"),
                      .last_contact = WallTime(fields.signed_number("lastContactMs")),
                      .applied = LogIndex(fields.number("applied")),
                      .revision = Revision(fields.signed_number("revision")),
                      .paths = {.wal_folder = fields.get<std::string>("walDir"),
                                .archive = fields.get<std::string>("archiveTo"),
                                .archive_key_file = fields.get<std::string>("archiveKeyFile")}};
  TRY(fields.status());
  TRY_ASSIGN(const std::vector<base::JsonReader> members, object.objects("members"));
  for (const base::JsonReader& member : members) {
    TRY_ASSIGN(survivors.members.emplace_back(), read_survivor(member));
  }
  return survivors;
}

std::string recovery_order_json(const RecoveryOrder& order) {
  std::vector<std::string> witnesses;
  for (const MemberId id : order.witnesses) witnesses.push_back(cluster::to_hex(id));
  std::vector<std::string> writers;
  for (const std::uint64_t id : order.archive_writers) writers.push_back(cluster::to_hex(id));
  base::JsonWriter json;
  json.begin_object();
  json.field("version", kRecoveryFileVersion);
  json.field("cluster", cluster::to_hex(order.cluster));
  json.field("member", cluster::to_hex(order.member));
  json.field("lastTerm", order.last.term.value);
  json.field("lastIndex", order.last.index.value);
  json.field("givenMs", not_negative(order.given.count()));
  json.field("mayLoseWrites", order.may_lose_writes);
  json.field_if("usesArchivedDb", order.uses_archived_db);
  json.field_if("witnesses", witnesses);
  json.field_if("highestRevision", not_negative(order.highest_revision.value));
  json.field_if("archiveWriters", writers);
  json.field_if("archivedIndex", order.archived_index.value);
  json.field("step", kOrderStepNames.at(static_cast<std::size_t>(order.step)));
  json.field_if("keepsPeerUrls", order.keeps_peer_urls);
  json.field("confirmedMs", not_negative(order.confirmed.count()));
  json.field("highestTerm", order.highest_term.value);
  json.field("newTerm", order.new_last.term.value);
  json.field("newIndex", order.new_last.index.value);
  json.field("revision", not_negative(order.revision.value));
  json.field_if("reason", order.reason);
  return json.end_object().take();
}

Result<RecoveryOrder> parse_recovery_order(std::string_view json) {
  TRY_ASSIGN(const base::JsonReader object, base::JsonReader::parse(json));
  RecoveryFields fields(object);
  fields.expect(fields.number("version") == kRecoveryFileVersion, "version");
  RecoveryOrder order{
      .cluster = ClusterId(fields.id("cluster")),
      .member = MemberId(fields.id("member")),
      .last = {Term(fields.number("lastTerm")), LogIndex(fields.number("lastIndex"))},
      .given = WallTime(fields.signed_number("givenMs")),
      .may_lose_writes = fields.get<bool>("mayLoseWrites"),
      .uses_archived_db = fields.get<bool>("usesArchivedDb"),
      .highest_revision = Revision(fields.signed_number("highestRevision")),
      .archived_index = LogIndex(fields.number("archivedIndex")),
      .step = fields.choice<RecoveryOrder::Step>("step", kOrderStepNames),
      .keeps_peer_urls = fields.get<bool>("keepsPeerUrls"),
      .confirmed = WallTime(fields.signed_number("confirmedMs")),
      .highest_term = Term(fields.number("highestTerm")),
      .new_last = {Term(fields.number("newTerm")), LogIndex(fields.number("newIndex"))},
      .revision = Revision(fields.signed_number("revision")),
      .reason = fields.get<std::string>("reason")};
  for (const std::string& id : fields.get<std::vector<std::string>>("witnesses"))
    order.witnesses.emplace_back(fields.parse_id(id, "witnesses"));
  for (const std::string& id : fields.get<std::vector<std::string>>("archiveWriters"))
    order.archive_writers.push_back(
        static_cast<std::uint32_t>(fields.parse_id(id, "archiveWriters")));
  TRY(fields.status());
  return order;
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
