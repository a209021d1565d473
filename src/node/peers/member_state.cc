#include "node/peers/member_state.h"

#include "base/json_reader.h"
#include "base/json_writer.h"
#include "base/url.h"
#include "base/whole_number.h"
#include "cluster/member.h"

namespace etcd::node {

namespace {

// Ids and digests are hex strings, since tools such as jq round large numbers.
Status read_hex_field(const base::JsonReader& object, std::string_view key, std::uint64_t& value) {
  std::string text = "0";
  TRY(object.read(key, text));
  const auto parsed = cluster::parse_hex_id(text);
  if (!parsed) return fail(Errc::kInvalid, std::string(key) + " is not a hex number");
  value = *parsed;
  return {};
}

std::vector<std::string> hex_ids(const std::vector<MemberId>& ids) {
  std::vector<std::string> texts;
  texts.reserve(ids.size());
  for (const MemberId id : ids) texts.push_back(cluster::to_hex(id));
  return texts;
}

Status read_ids(const base::JsonReader& object, std::string_view key, std::vector<MemberId>& ids) {
  std::vector<std::string> texts;
  TRY(object.read(key, texts));
  for (const std::string& text : texts) {
    const auto id = cluster::parse_hex_id(text);
    if (!id)
      return fail(Errc::kInvalid, "a " + std::string(key) + " member's id is not a hex number");
    ids.emplace_back(*id);
  }
  return {};
}

// One string is much faster to read than hundreds of objects.
std::string digests_text(const std::vector<IndexDigest>& digests) {
  std::string text;
  for (const IndexDigest& one : digests) {
    if (!text.empty()) text += ',';
    text += std::to_string(one.index.value) + ':' + cluster::to_hex(one.digest);
  }
  return text;
}

Result<std::vector<IndexDigest>> read_digests(const base::JsonReader& state) {
  std::string text;
  TRY(state.read("digests", text));
  std::vector<IndexDigest> digests;
  if (text.empty()) return digests;
  for (const std::string_view pair : base::split(text, ',')) {
    const std::size_t colon = pair.find(':');
    const auto index = base::whole_number<std::uint64_t>(pair.substr(0, colon));
    const auto digest = cluster::parse_hex_id(pair.substr(colon + 1));
    if (colon == std::string_view::npos || !index || !digest)
      return fail(Errc::kInvalid, "a digest is malformed");
    if (!digests.empty() && LogIndex(*index) <= digests.back().index)
      return fail(Errc::kInvalid, "the digests are not sorted by index");
    digests.push_back({LogIndex(*index), *digest});
  }
  return digests;
}

}  // namespace

std::string member_state_json(const MemberState& state) {
  base::JsonWriter json;
  json.begin_object();
  json.field("cluster", cluster::to_hex(state.cluster));
  json.field("member", cluster::to_hex(state.member));
  json.field("condition", name_of(state.condition));
  json.field("process", cluster::to_hex(state.process));
  json.field("canRepair", state.can_repair);
  json.field("hasSoundLog", state.has_sound_log);
  json.field("term", state.term.value);
  json.field("leader", cluster::to_hex(state.leader));
  json.field("lastIndex", state.last_index.value);
  json.field("lastTerm", state.last_term.value);
  json.field("applied", state.applied.value);
  json.field("revision", static_cast<std::uint64_t>(state.revision.value));
  json.field("digestVersion", state.digest_version);
  json.field("digests", digests_text(state.digests));
  if (state.stopping != Stopping::kNo)
    json.field("stopping", state.stopping == Stopping::kSoon ? "soon" : "afterRemoval");
  json.field_if("connected", hex_ids(state.connected));
  json.field_if("linked", hex_ids(state.linked));
  json.field_if("priority", state.priority);
  json.field_if("canLead", state.can_lead);
  json.field_if("hasFullDisk", state.has_full_disk);
  json.field_if("declinesEntries", state.declines_entries);
  json.field_if("isStrained", state.is_strained);
  json.field_if("recentLeaders", hex_ids(state.recent_leaders));
  json.field_if("awaitsRestore", state.awaits_restore);
  json.field_if("hasWitness", state.has_witness);
  json.field_if("isAlone", state.is_alone);
  json.field_if("maxLearners", state.max_learners);
  json.field_if("lacksUsableTicket", state.lacks_usable_ticket);
  json.field_if("isRolledBack", state.is_rolled_back);
  return json.end_object().take();
}

Result<MemberState> parse_member_state(std::string_view json) {
  TRY_ASSIGN(const base::JsonReader object, base::JsonReader::parse(json));
  MemberState state;
  std::string condition_name;
  TRY(object.read("condition", condition_name));
  const auto condition = parse_condition(condition_name);
  if (!condition) return fail(Errc::kInvalid, "the member's condition is unknown");
  state.condition = *condition;
  TRY(read_hex_field(object, "cluster", state.cluster.value));
  TRY(read_hex_field(object, "member", state.member.value));
  TRY(read_hex_field(object, "process", state.process));
  TRY(object.read("canRepair", state.can_repair));
  TRY(object.read("awaitsRestore", state.awaits_restore));
  TRY(object.read("hasSoundLog", state.has_sound_log));
  TRY(object.read("term", state.term.value));
  TRY(read_hex_field(object, "leader", state.leader.value));
  TRY(object.read("lastIndex", state.last_index.value));
  TRY(object.read("lastTerm", state.last_term.value));
  TRY(object.read("applied", state.applied.value));
  TRY(object.read("revision", state.revision.value));
  TRY(object.read("digestVersion", state.digest_version));
  TRY_ASSIGN(state.digests, read_digests(object));
  std::string stopping;
  TRY(object.read("stopping", stopping));
  if (!stopping.empty())
    state.stopping = stopping == "afterRemoval" ? Stopping::kAfterRemoval : Stopping::kSoon;
  TRY(read_ids(object, "connected", state.connected));
  TRY(read_ids(object, "linked", state.linked));
  TRY(object.read("priority", state.priority));
  TRY(object.read("canLead", state.can_lead));
  TRY(object.read("hasFullDisk", state.has_full_disk));
  TRY(object.read("declinesEntries", state.declines_entries));
  TRY(object.read("isStrained", state.is_strained));
  TRY(read_ids(object, "recentLeaders", state.recent_leaders));
  TRY(object.read("hasWitness", state.has_witness));
  TRY(object.read("isRolledBack", state.is_rolled_back));
  TRY(object.read("isAlone", state.is_alone));
  TRY(object.read("maxLearners", state.max_learners));
  TRY(object.read("lacksUsableTicket", state.lacks_usable_ticket));
  return state;
}

}  // namespace etcd::node
