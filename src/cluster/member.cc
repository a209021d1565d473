#include "cluster/member.h"

#include "base/hex.h"
#include "base/json_reader.h"
#include "base/json_writer.h"
#include "base/whole_number.h"

namespace etcd::cluster {

namespace {

void append_raft_attributes(base::JsonWriter& json, const Member& member) {
  json.field("peerURLs", member.peer_urls);
  json.field_if("isLearner", member.is_learner);
}

void append_attributes(base::JsonWriter& json, const Member& member) {
  json.field_if("name", member.name);
  json.field_if("clientURLs", member.client_urls);
}

void append_member(base::JsonWriter& json, const Member& member) {
  json.field("id", member.id.value);
  append_raft_attributes(json, member);
  append_attributes(json, member);
}

Result<Member> read_member(const base::JsonReader& json) {
  Member member;
  TRY(json.read("id", member.id.value));
  TRY(json.read("peerURLs", member.peer_urls));
  TRY(json.read("isLearner", member.is_learner));
  TRY(json.read("name", member.name));
  TRY(json.read("clientURLs", member.client_urls));
  return member;
}

}  // namespace

std::string to_hex(std::uint64_t id) {
  return base::hex_number(id);
}

std::optional<std::uint64_t> parse_hex_id(std::string_view text) {
  return base::whole_number<std::uint64_t>(text, 16);
}

std::string member_json(const Member& member) {
  base::JsonWriter json;
  json.begin_object();
  append_member(json, member);
  return json.end_object().take();
}

std::string member_change_json(const MemberChange& change) {
  base::JsonWriter json;
  json.begin_object();
  append_member(json, change.member);
  json.field("isPromote", change.is_promote);
  return json.end_object().take();
}

std::string raft_attributes_json(const Member& member) {
  base::JsonWriter json;
  json.begin_object();
  append_raft_attributes(json, member);
  return json.end_object().take();
}

std::string attributes_json(const Member& member) {
  base::JsonWriter json;
  json.begin_object();
  append_attributes(json, member);
  return json.end_object().take();
}

Result<Member> parse_member(std::string_view json) {
  TRY_ASSIGN(const base::JsonReader object, base::JsonReader::parse(json));
  return read_member(object);
}

std::string member_list_json(const std::vector<Member>& members) {
  base::JsonWriter json;
  json.begin_array();
  for (const Member& member : members) json.raw(member_json(member));
  return json.end_array().take();
}

Result<std::vector<Member>> parse_member_list(std::string_view json) {
  TRY_ASSIGN(const std::vector<base::JsonReader> objects, base::JsonReader::parse_list(json));
  std::vector<Member> members;
  for (const base::JsonReader& object : objects) {
    TRY_ASSIGN(Member member, read_member(object));
    members.push_back(std::move(member));
  }
  return members;
}

Result<MemberChange> parse_member_change(std::string_view json) {
  TRY_ASSIGN(const base::JsonReader object, base::JsonReader::parse(json));
  MemberChange change;
  TRY_ASSIGN(change.member, read_member(object));
  TRY(object.read("isPromote", change.is_promote));
  return change;
}

}  // namespace etcd::cluster
