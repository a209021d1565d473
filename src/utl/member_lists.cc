#include "utl/member_lists.h"

#include <algorithm>
#include <set>

#include "base/url.h"

namespace etcd::utl {

namespace {

std::set<std::string> member_names(const MemberList& members) {
  std::set<std::string> names;
  for (const cluster::InitialMember& member : members) names.insert(member.name);
  return names;
}

}  // namespace

Result<MemberList> checked_members(const MemberFlags& flags, const cluster::ResolveUrls& resolve) {
  TRY_ASSIGN(const std::vector<base::Url> advertised, base::parse_member_urls(flags.peer_urls));
  TRY_ASSIGN(MemberList initial, cluster::parse_initial_cluster(flags.initial_cluster));
  const auto local = std::ranges::find(initial, flags.name, &cluster::InitialMember::name);
  if (local != initial.end())
    TRY(cluster::check_advertised(*local, base::to_strings(advertised), resolve));
  TRY(cluster::check_initial_cluster(initial, flags.name));
  return initial;
}

Status check_same_members(const MemberLists& lists, const std::string& name) {
  const std::set<std::string> before = member_names(lists.of_backup);
  if (!before.contains(name) || before == member_names(lists.of_settings)) return {};
  return fail(Errc::kInvalid,
              "the server's settings name other members than the backup; all hosts must restore "
              "with the same ones, so choose one:\n  --initial-cluster " +
                  cluster::to_string(lists.of_backup) +
                  "   (as in the backup)\n  --initial-cluster " +
                  cluster::to_string(lists.of_settings) + "   (as in the settings)");
}

}  // namespace etcd::utl
