#include "node/peers/member_state.h"

#include "base/json_fields.h"
#include "base/url.h"
#include "base/whole_number.h"
#include "cluster/member.h"

namespace etcd::node {

namespace {

// One string is much faster to read than hundreds of objects.
std::string digests_text(const std::vector<IndexDigest>& digests) {
  std::string text;
  for (const IndexDigest& one : digests) {
    if (!text.empty()) text += ',';
    text += std::to_string(one.index.value) + ':' + cluster::to_hex(one.digest);
  }
  return text;
}

bool read_digests(const std::string& text, std::vector<IndexDigest>& digests) {
  if (text.empty()) return true;
  for (const std::string_view pair : base::split(text, ',')) {
    const std::size_t colon = pair.find(':');
    const auto index = base::whole_number<std::uint64_t>(pair.substr(0, colon));
    const auto digest = cluster::parse_hex_id(pair.substr(colon + 1));
    if (colon == std::string_view::npos || !index || !digest) return false;
    if (!digests.empty() && LogIndex(*index) <= digests.back().index) return false;
    digests.push_back({LogIndex(*index), *digest});
  }
  return true;
}

// A later version may have more ways to stop.
constexpr base::JsonForm kStoppingForm{
    [](Stopping how) { return std::string(how == Stopping::kSoon ? "soon" : "afterRemoval"); },
    [](const std::string& text, Stopping& how) {
      if (!text.empty()) how = text == "afterRemoval" ? Stopping::kAfterRemoval : Stopping::kSoon;
      return true;
    }};

}  // namespace

void each_json_field(base::Is<MemberState> auto& m, auto&& visit) {
  using base::kHexTextOrZero;
  constexpr auto kIds = base::list_of(base::kHexText);
  visit("cluster", m.cluster, kHexTextOrZero);
  visit("member", m.member, kHexTextOrZero);
  visit("condition", m.condition, base::one_of(kConditionNames));
  visit("process", m.process, kHexTextOrZero);
  visit("canRepair", m.can_repair);
  visit("hasSoundLog", m.has_sound_log);
  visit("term", m.term);
  visit("leader", m.leader, kHexTextOrZero);
  visit("lastIndex", m.last_index);
  visit("lastTerm", m.last_term);
  visit("applied", m.applied);
  visit("revision", m.revision);
  visit("digestVersion", m.digest_version);
  visit("digests", m.digests, base::JsonForm{&digests_text, &read_digests});
  visit.if_set("stopping", m.stopping, kStoppingForm);
  visit.if_set("connected", m.connected, kIds);
  visit.if_set("linked", m.linked, kIds);
  visit.if_set("priority", m.priority);
  visit.if_set("canLead", m.can_lead);
  visit.if_set("hasFullDisk", m.has_full_disk);
  visit.if_set("declinesEntries", m.declines_entries);
  visit.if_set("isStrained", m.is_strained);
  visit.if_set("recentLeaders", m.recent_leaders, kIds);
  visit.if_set("awaitsRestore", m.awaits_restore);
  visit.if_set("hasWitness", m.has_witness);
  visit.if_set("isAlone", m.is_alone);
  visit.if_set("maxLearners", m.max_learners);
  visit.if_set("lacksUsableTicket", m.lacks_usable_ticket);
  visit.if_set("isRolledBack", m.is_rolled_back);
}

std::string member_state_json(const MemberState& state) {
  return base::json_text(state);
}

Result<MemberState> parse_member_state(std::string_view json) {
  return base::from_json<MemberState>(json);
}

}  // namespace etcd::node
