#include "node/repair/member_state.h"

#include "base/url.h"
#include "base/whole_number.h"
#include "cluster/json.h"
#include "cluster/json_reader.h"
#include "cluster/member.h"

namespace etcd::node {

namespace {

// Ids and digests are hex strings, since tools such as jq round large numbers.
Status read_hex_field(const cluster::JsonReader& object, std::string_view key,
                      std::uint64_t& value) {
  std::string text = "0";
  TRY(object.read(key, text));
  const auto parsed = cluster::parse_hex_id(text);
  if (!parsed) return fail(Errc::kInvalid, std::string(key) + " is not a hex number");
  value = *parsed;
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

Result<std::vector<IndexDigest>> read_digests(const cluster::JsonReader& state) {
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
  std::string out;
  cluster::JsonObject object(out);
  object.text("cluster", cluster::to_hex(state.cluster));
  object.text("member", cluster::to_hex(state.member));
  object.text("condition", name_of(state.condition));
  object.text("process", cluster::to_hex(state.process));
  object.flag("canRepair", state.can_repair);
  object.flag("hasSoundLog", state.has_sound_log);
  object.number("term", state.term.value);
  object.text("leader", cluster::to_hex(state.leader));
  object.number("lastIndex", state.last_index.value);
  object.number("lastTerm", state.last_term.value);
  object.number("applied", state.applied.value);
  object.number("revision", static_cast<std::uint64_t>(state.revision.value));
  object.number("digestVersion", state.digest_version);
  object.text("digests", digests_text(state.digests));
  if (state.stopping != Stopping::kNo)
    object.text("stopping", state.stopping == Stopping::kSoon ? "soon" : "afterRemoval");
  std::vector<std::string> connected;
  for (const MemberId id : state.connected) connected.push_back(cluster::to_hex(id));
  object.texts_if("connected", connected);
  object.end();
  return out;
}

Result<MemberState> parse_member_state(std::string_view json) {
  TRY_ASSIGN(const cluster::JsonReader object, cluster::JsonReader::parse(json));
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
  std::vector<std::string> connected;
  TRY(object.read("connected", connected));
  for (const std::string& text : connected) {
    const auto id = cluster::parse_hex_id(text);
    if (!id) return fail(Errc::kInvalid, "a connected member's id is not a hex number");
    state.connected.emplace_back(*id);
  }
  return state;
}

}  // namespace etcd::node
