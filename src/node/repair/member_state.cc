#include "node/repair/member_state.h"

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

void append_digests(const std::vector<IndexDigest>& digests, std::string& out) {
  out += '[';
  for (const IndexDigest& one : digests) {
    if (&one != digests.data()) out += ',';
    cluster::JsonObject object(out);
    object.number("index", one.index.value);
    object.text("digest", cluster::to_hex(one.digest));
    object.end();
  }
  out += ']';
}

Result<std::vector<IndexDigest>> read_digests(const cluster::JsonReader& state) {
  TRY_ASSIGN(const std::vector<cluster::JsonReader> objects, state.objects("digests"));
  std::vector<IndexDigest> digests;
  for (const cluster::JsonReader& object : objects) {
    IndexDigest one;
    TRY(object.read("index", one.index.value));
    TRY(read_hex_field(object, "digest", one.digest));
    if (!digests.empty() && one.index <= digests.back().index)
      return fail(Errc::kInvalid, "the digests are not sorted by index");
    digests.push_back(one);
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
  object.number("digestVersion", state.digest_version);
  object.key("digests");
  append_digests(state.digests, out);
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
  TRY(object.read("digestVersion", state.digest_version));
  TRY_ASSIGN(state.digests, read_digests(object));
  return state;
}

}  // namespace etcd::node
