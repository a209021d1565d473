#include "ctl/doctor/checks.h"

#include <algorithm>

#include "cluster/member.h"
#include "ctl/quoting.h"

namespace etcd::ctl::doctor {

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

std::string rounded(Duration duration) {
  const bool is_long = duration >= std::chrono::seconds(1);
  const std::int64_t tenths = duration.count() / (is_long ? 100'000'000 : 100'000);
  const std::string fraction = tenths < 100 ? "." + std::to_string(tenths % 10) : "";
  return std::to_string(tenths / 10) + fraction + (is_long ? " s" : " ms");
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

}  // namespace etcd::ctl::doctor
