#include "doctor/checks.h"

#include <algorithm>

#include "base/time_text.h"
#include "cluster/member.h"

namespace etcd::doctor {

std::string label_of(const MemberFacts& member) {
  return member.name.empty() ? cluster::to_hex(member.id) : quoted_if_odd(member.name);
}

std::string label_of(const Facts& facts, std::uint64_t id) {
  const auto member = std::ranges::find(facts.members, id, &MemberFacts::id);
  return member == facts.members.end() ? cluster::to_hex(id) : label_of(*member);
}

std::string in_words(const std::vector<std::string>& items) {
  std::string text;
  for (std::size_t i = 0; i < items.size(); ++i)
    text += (i == 0 ? "" : i + 1 == items.size() ? " and " : ", ") + items[i];
  return text;
}

std::string expiry_in_words(const Facts& facts, std::int64_t expires_s) {
  return (expires_s <= facts.time_s ? " expired at " : " expires at ") +
         base::utc_time(expires_s * 1'000'000'000).substr(0, 19) + "Z.";
}

std::string rounded(Duration duration) {
  const bool is_long = duration >= std::chrono::seconds(1);
  const std::int64_t tenths = duration.count() / (is_long ? 100'000'000 : 100'000);
  const std::string fraction = tenths < 100 ? "." + std::to_string(tenths % 10) : "";
  return std::to_string(tenths / 10) + fraction + (is_long ? " s" : " ms");
}

bool answers(const MemberFacts& member) {
  return member.state.has_value();
}

bool sees_leader(const MemberFacts& member) {
  return member.state && member.state->has_leader;
}

bool is_unsound(const MemberFacts& member) {
  return (member.metrics && !member.metrics->condition.empty()) ||
         (member.state && !member.state->errors.empty());
}

const Link* link_of(const MemberFacts& member, std::uint64_t peer) {
  if (!member.metrics) return nullptr;
  const auto link = std::ranges::find(member.metrics->links, peer, &Link::peer);
  return link == member.metrics->links.end() ? nullptr : &*link;
}

std::optional<bool> hears(const MemberFacts& member, std::uint64_t peer) {
  const Link* const link = link_of(member, peer);
  return link == nullptr ? std::nullopt : std::optional(link->received_bytes > 0);
}

bool is_heard(const Facts& facts, const MemberFacts& silent) {
  return std::ranges::any_of(
      facts.members, [&](const MemberFacts& member) { return hears(member, silent.id) == true; });
}

std::int64_t entries_behind(const Facts& facts, const MemberFacts& member) {
  std::int64_t committed = 0;
  for (const MemberFacts& other : facts.members) {
    if (other.earlier_state) committed = std::max(committed, other.earlier_state->committed);
  }
  return member.state ? committed - member.state->applied : 0;
}

// Go's etcd has no such metric. But it stops answering heartbeats while a write waits, and then
// sends only the few bytes that keep its streams open.
std::optional<bool> write_waits(const Facts& facts, const MemberFacts& member) {
  constexpr Duration kMinWait = std::chrono::seconds(1);
  constexpr std::int64_t kMaxIdleBytesPerSecond = 60;
  if (!member.state || !member.metrics) return std::nullopt;
  const MemberMetrics& metrics = *member.metrics;
  if (metrics.syncs.slow > 0 && metrics.syncs.slow == metrics.syncs.count) return true;
  if (metrics.wal_write_waiting) return *metrics.wal_write_waiting >= kMinWait;
  const MemberFacts* const leader = leader_of(facts);
  if (leader == &member) return metrics.syncs.count == 0;  // It writes before it sends.
  const Link* const replies = leader == nullptr ? nullptr : link_of(*leader, member.id);
  if (member.state->is_etcdpp || replies == nullptr || hears(member, leader->id) != true)
    return std::nullopt;
  const std::int64_t seconds = std::max<std::int64_t>(facts.interval / std::chrono::seconds(1), 1);
  return replies->received_bytes <= kMaxIdleBytesPerSecond * seconds;
}

const MemberFacts* leader_of(const Facts& facts) {
  const auto leader = std::ranges::find_if(facts.members, [](const MemberFacts& member) {
    return member.state && member.state->is_leader;
  });
  return leader == facts.members.end() ? nullptr : &*leader;
}

std::vector<std::string> command_for(const Facts& facts, const MemberFacts& member,
                                     const std::vector<std::string>& words) {
  std::vector<std::string> command = {"etcdctl", "--endpoints=" + member.endpoint};
  command.insert(command.end(), facts.connection_flags.begin(), facts.connection_flags.end());
  command.insert(command.end(), words.begin(), words.end());
  return command;
}

std::vector<std::string> command_for(const Facts& facts, const std::vector<std::string>& words) {
  const auto fitness = [](const MemberFacts& member) {
    if (!member.state) return 0;
    return member.is_learner ? 1 : 2 + member.state->has_leader + member.state->is_leader;
  };
  return command_for(facts, *std::ranges::max_element(facts.members, {}, fitness), words);
}

}  // namespace etcd::doctor
