#include "ctl/maintenance/member_argument.h"

#include <algorithm>
#include <vector>

#include "base/go_text.h"
#include "base/url.h"
#include "cli/numbers.h"

namespace etcd::ctl {

Answer<std::uint64_t> member_of(client::Client& cluster, const std::string& text) {
  const auto id = cli::parse_member(text);
  // An id must not depend on a quorum here, so that the command's own request reports its loss.
  const auto list = cluster.call(client::MemberListRequest{.linearizable = !id});
  if (!list && id && list.error().code != client::Code::kDeadlineExceeded) return *id;
  if (!list) return fail(failure_of(list.error()));
  std::vector<std::string> names;
  std::vector<std::uint64_t> named;
  for (const client::Member& member : list->members) {
    if (id && member.ID == *id) return *id;
    if (member.name.empty()) continue;
    names.push_back(member.name);
    if (member.name == text) named.push_back(member.ID);
  }
  if (named.size() == 1) return named.front();
  if (id) return *id;
  std::ranges::sort(names);
  return cli::bad_arguments(
      "bad member ID arg (" + std::string(named.empty() ? "no" : "more than one") +
      " member is named " + base::go_quote(text) + "), expecting ID in Hex or one of the names " +
      base::join(names, ", "));
}

}  // namespace etcd::ctl
