#include "node/repair/recovery_files.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/plant.h"
#include "base/whole_file.h"
#include "cluster/json.h"
#include "cluster/json_reader.h"

namespace etcd::node {

namespace {

constexpr std::uint64_t kRecoveryFileVersion = 1;
constexpr std::uint64_t kMaxRecoveryFileBytes = 1 << 20;
// This leaves space for sums of times, terms and revisions.
constexpr std::uint64_t kMaxRecoveryNumber = std::uint64_t{1} << 62;

constexpr std::array<std::string_view, 5> kAnswerNames = {"none", "no-log", "unknown-log", "log",
                                                          "other-member"};
constexpr std::array<std::string_view, 5> kOrderStepNames = {"given", "confirmed", "begun", "done",
                                                             "dropped"};

// Reads the fields of one object, and remembers the first error.
class RecoveryFields {
 public:
  explicit RecoveryFields(const cluster::JsonReader& object) : object_(object) {}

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
  const cluster::JsonReader& object_;
  Status status_;
};

std::uint64_t not_negative(std::int64_t number) {
  return static_cast<std::uint64_t>(std::max<std::int64_t>(number, 0));
}

void append_survivor(const Survivor& one, std::string& out) {
  cluster::JsonObject object(out);
  object.text("id", cluster::to_hex(one.member.id));
  object.text("name", one.member.name);
  object.texts("peerURLs", one.member.peer_urls);
  object.flag("isLearner", one.member.is_learner);
  object.text("answer", kAnswerNames.at(static_cast<std::size_t>(one.answer)));
  object.text("condition", name_of(one.condition));
  object.number("lastTerm", one.last.term.value);
  object.number("lastIndex", one.last.index.value);
  object.number("term", one.term.value);
  object.text("leader", cluster::to_hex(one.leader));
  object.end();
}

Result<Survivor> read_survivor(const cluster::JsonReader& object) {
  RecoveryFields fields(object);
  const auto condition = parse_condition(fields.get<std::string>("condition"));
  fields.expect(condition.has_value(), "condition");
  Survivor one{.member = {.id = MemberId(fields.id("id")),
                          .name = fields.get<std::string>("name"),
                          .peer_urls = fields.get<std::vector<std::string>>("peerURLs"),
                          .is_learner = fields.get<bool>("isLearner")},
               .answer = fields.choice<Survivor::Answer>("answer", kAnswerNames),
               .condition = condition.value_or(Condition::kSound),
               .last = {Term(fields.number("lastTerm")), LogIndex(fields.number("lastIndex"))},
               .term = Term(fields.number("term")),
               .leader = MemberId(fields.id("leader"))};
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
  std::string out;
  cluster::JsonObject object(out);
  object.number("version", kRecoveryFileVersion);
  object.text("cluster", cluster::to_hex(survivors.cluster));
  object.text("member", cluster::to_hex(survivors.self));
  object.number("round", survivors.round);
  object.number("lastContactMs", not_negative(survivors.last_contact.count()));
  object.number("applied", survivors.applied.value);
  object.number("revision", not_negative(survivors.revision.value));
  object.text_if("walDir", survivors.paths.wal_folder);
  object.text_if("archiveTo", survivors.paths.archive);
  object.text_if("archiveKeyFile", survivors.paths.archive_key_file);
  object.key("members");
  out += '[';
  for (const Survivor& one : survivors.members) {
    if (&one != survivors.members.data()) out += ',';
    append_survivor(one, out);
  }
  out += ']';
  object.end();
  return out;
}

Result<Survivors> parse_survivors(std::string_view json) {
  TRY_ASSIGN(const cluster::JsonReader object, cluster::JsonReader::parse(json));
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
  TRY_ASSIGN(const std::vector<cluster::JsonReader> members, object.objects("members"));
  for (const cluster::JsonReader& member : members) {
    TRY_ASSIGN(survivors.members.emplace_back(), read_survivor(member));
  }
  return survivors;
}

std::string recovery_order_json(const RecoveryOrder& order) {
  std::vector<std::string> witnesses;
  for (const MemberId id : order.witnesses) witnesses.push_back(cluster::to_hex(id));
  std::string out;
  cluster::JsonObject object(out);
  object.number("version", kRecoveryFileVersion);
  object.text("cluster", cluster::to_hex(order.cluster));
  object.text("member", cluster::to_hex(order.member));
  object.number("lastTerm", order.last.term.value);
  object.number("lastIndex", order.last.index.value);
  object.number("givenMs", not_negative(order.given.count()));
  object.flag("mayLoseWrites", order.may_lose_writes);
  object.flag_if("usesArchivedDb", order.uses_archived_db);
  object.texts_if("witnesses", witnesses);
  object.text("step", kOrderStepNames.at(static_cast<std::size_t>(order.step)));
  object.number("confirmedMs", not_negative(order.confirmed.count()));
  object.number("highestTerm", order.highest_term.value);
  object.number("newTerm", order.new_last.term.value);
  object.number("newIndex", order.new_last.index.value);
  object.number("revision", not_negative(order.revision.value));
  object.text_if("reason", order.reason);
  object.end();
  return out;
}

Result<RecoveryOrder> parse_recovery_order(std::string_view json) {
  TRY_ASSIGN(const cluster::JsonReader object, cluster::JsonReader::parse(json));
  RecoveryFields fields(object);
  fields.expect(fields.number("version") == kRecoveryFileVersion, "version");
  RecoveryOrder order{
      .cluster = ClusterId(fields.id("cluster")),
      .member = MemberId(fields.id("member")),
      .last = {Term(fields.number("lastTerm")), LogIndex(fields.number("lastIndex"))},
      .given = WallTime(fields.signed_number("givenMs")),
      .may_lose_writes = fields.get<bool>("mayLoseWrites"),
      .uses_archived_db = fields.get<bool>("usesArchivedDb"),
      .step = fields.choice<RecoveryOrder::Step>("step", kOrderStepNames),
      .confirmed = WallTime(fields.signed_number("confirmedMs")),
      .highest_term = Term(fields.number("highestTerm")),
      .new_last = {Term(fields.number("newTerm")), LogIndex(fields.number("newIndex"))},
      .revision = Revision(fields.signed_number("revision")),
      .reason = fields.get<std::string>("reason")};
  for (const std::string& id : fields.get<std::vector<std::string>>("witnesses"))
    order.witnesses.emplace_back(fields.parse_id(id, "witnesses"));
  TRY(fields.status());
  return order;
}

Result<Survivors> RecoveryFiles::read_survivors() const {
  TRY_ASSIGN(const std::string json,
             base::read_whole_file(files_, survivors_path(), kMaxRecoveryFileBytes));
  return parse_survivors(json);
}

Status RecoveryFiles::write_survivors(const Survivors& survivors) const {
  const std::string unfinished = survivors_path() + ".tmp";
  TRY_ASSIGN(const auto file, files_.open(unfinished, base::OpenMode::kCreateTruncate));
  TRY(file->pwrite(0, survivors_json(survivors) + "\n"));
  return files_.rename(unfinished, survivors_path());
}

Result<RecoveryOrder> RecoveryFiles::read_order() const {
  TRY_ASSIGN(const std::string json,
             base::read_whole_file(files_, order_path(), kMaxRecoveryFileBytes));
  return parse_recovery_order(json);
}

// The command and the server have a temporary name each. An old file of that name may be another
// user's, or a symbolic link.
Status RecoveryFiles::write_order(
    const RecoveryOrder& order, const std::function<Status(const std::string&)>& set_owner) const {
  const bool is_new = order.step == RecoveryOrder::Step::kGiven;
  const std::string unfinished = order_path() + (is_new ? ".new" : ".tmp");
  if (files_.exists(unfinished)) TRY(files_.remove(unfinished));
  TRY_ASSIGN(const auto file, files_.open(unfinished, base::OpenMode::kCreateNew));
  TRY(file->pwrite(0, recovery_order_json(order) + "\n"));
  TRY(file->sync());
  if (set_owner) TRY(set_owner(unfinished));
  TRY(files_.rename(unfinished, order_path()));
  return files_.sync_directory(folder_);
}

Status RecoveryFiles::drop_order(RecoveryOrder order, const std::string& reason,
                                 base::Logger& logger) const {
  logger.warn("dropped the recovery order", {{"reason", reason}});
  if (order.uses_archived_db) (void)files_.remove(archived_db_path());
  order.step = RecoveryOrder::Step::kDropped;
  order.reason = reason;
  return write_order(order);
}

}  // namespace etcd::node
