#include "utl/member_lists.h"

#include <algorithm>
#include <set>

#include "base/url.h"
#include "bolt/read_file.h"
#include "bolt/schema.h"
#include "cluster/member.h"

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

Result<MemberList> members_in_db(base::FileSystem& files, const std::string& path) {
  TRY_ASSIGN(const bolt::ReadTx db, bolt::read_file(files, path));
  MemberList members;
  TRY(db.for_each(bolt::schema::kMembers, [&](std::string_view, std::string_view json) -> Status {
    TRY_ASSIGN(const cluster::Member member, cluster::parse_member(json));
    if (member.is_started()) members.push_back({member.name, member.peer_urls});
    return {};
  }));
  return members;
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
