#include "cluster/member.h"

#include "base/hex.h"
#include "base/json_fields.h"
#include "base/whole_number.h"

namespace etcd::cluster {

// The v2 store keeps these two parts of a member apart.
struct RaftAttributes : Member {};
struct Attributes : Member {};

template <base::Is<Member, RaftAttributes, Attributes> M>
void each_json_field(M& m, auto&& visit) {
  if constexpr (base::Is<M, Member>) visit("id", m.id);
  if constexpr (!base::Is<M, Attributes>) {
    visit("peerURLs", m.peer_urls);
    visit.if_set("isLearner", m.is_learner);
  }
  if constexpr (!base::Is<M, RaftAttributes>) {
    visit.if_set("name", m.name);
    visit.if_set("clientURLs", m.client_urls);
  }
}

void each_json_field(base::Is<MemberChange> auto& m, auto&& visit) {
  each_json_field(m.member, visit);
  visit("isPromote", m.is_promote);
}

std::string to_hex(std::uint64_t id) {
  return base::hex_number(id);
}

std::optional<std::uint64_t> parse_hex_id(std::string_view text) {
  return base::whole_number<std::uint64_t>(text, 16);
}

std::string member_json(const Member& member) { return base::json_text(member); }
std::string member_change_json(const MemberChange& change) { return base::json_text(change); }
std::string member_list_json(const std::vector<Member>& members) { return base::json_text(members); }
std::string attributes_json(const Member& member) { return base::json_text(Attributes{member}); }

std::string raft_attributes_json(const Member& member) {
  return base::json_text(RaftAttributes{member});
}

Result<Member> parse_member(std::string_view json) { return base::from_json<Member>(json); }

Result<std::vector<Member>> parse_member_list(std::string_view json) {
  TRY_ASSIGN(const std::vector<base::JsonReader> objects, base::JsonReader::parse_list(json));
  std::vector<Member> members;
  for (const auto& object : objects) TRY(base::JsonDecoder::read(object, members.emplace_back()));
  return members;
}

Result<MemberChange> parse_member_change(std::string_view json) {
  return base::from_json<MemberChange>(json);
}

}  // namespace etcd::cluster
