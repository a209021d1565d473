#include "utl/restore/member_lists.h"

#include <algorithm>
#include <set>

#include "base/url.h"

namespace etcd::utl {

namespace {

bool are_equal(const MemberList& a, const MemberList& b) {
  return cluster::to_string(a) == cluster::to_string(b);
}

bool has_member(const MemberList& members, const cluster::InitialMember& self,
                const cluster::ResolveUrls& resolve) {
  const auto named = std::ranges::find(members, self.name, &cluster::InitialMember::name);
  return std::ranges::count(members, self.name, &cluster::InitialMember::name) == 1 &&
         cluster::check_advertised(*named, self.peer_urls, resolve);
}

bool has_later_data(const MemberFacts& facts) {
  return !facts.of_data.empty() && !facts.is_data_outdated;
}

bool contradicts_backup(const MemberFacts& facts) {
  if (are_equal(facts.of_data, facts.of_backup)) return false;
  if (has_later_data(facts)) return true;
  return !facts.is_backup_current && facts.are_settings_given && !facts.of_settings.empty() &&
         !are_equal(facts.of_settings, facts.of_backup);
}

// The settings must not overlap with the backup, or other hosts would take the backup's members.
bool has_moved(const MemberFacts& facts) {
  if (facts.of_settings.empty() || share_a_url(facts.of_settings, facts.of_backup)) return false;
  const bool is_confirmed = has_later_data(facts) && are_equal(facts.of_data, facts.of_settings);
  if (has_later_data(facts) && !is_confirmed && !are_equal(facts.of_data, facts.of_backup))
    return false;
  if (facts.of_settings.size() > 1) return true;
  if (facts.of_backup.size() == 1 && facts.of_backup.front().name == facts.self.name) return true;
  if (facts.expects_peers) return is_confirmed && facts.are_settings_given;
  return facts.are_settings_given || is_confirmed || facts.of_backup.size() <= 1;
}

Error no_choice(const MemberFacts& facts, const cluster::ResolveUrls& resolve) {
  std::string choices;
  std::set<std::string> offered;
  const auto offer = [&](const MemberList& members, const std::string& source) {
    const std::string list = cluster::to_string(members);
    if (has_member(members, facts.self, resolve) && offered.insert(list).second)
      choices += "\n  --initial-cluster " + list + "   (" + source + ")";
  };
  if (has_later_data(facts)) offer(facts.of_data, "as in the data that is replaced");
  offer(facts.of_backup, "as in the backup");
  if (facts.are_settings_given) offer(facts.of_settings, "as in the settings");
  const std::string problem = has_member(facts.of_backup, facts.self, resolve)
                                  ? "this host's member list differs from the backup's"
                                  : "the backup has the members " +
                                        cluster::to_string(facts.of_backup) + ", and not " +
                                        cluster::to_string({facts.self});
  return {Errc::kInvalid, problem +
                              "; restore on every host, including hosts that are already restored, "
                              "with the same --initial-cluster" +
                              (choices.empty() ? ", which must list all members" : ":" + choices)};
}

}  // namespace

bool share_a_url(const MemberList& a, const MemberList& b) {
  std::set<std::string> urls;
  for (const cluster::InitialMember& member : a)
    urls.insert(member.peer_urls.begin(), member.peer_urls.end());
  return std::ranges::any_of(b, [&](const cluster::InitialMember& member) {
    return std::ranges::any_of(member.peer_urls, [&](auto& url) { return urls.contains(url); });
  });
}

Result<MemberList> checked_members(const MemberFlags& flags, const cluster::ResolveUrls& resolve) {
  TRY_ASSIGN(const std::vector<base::Url> advertised, base::parse_member_urls(flags.peer_urls));
  TRY_ASSIGN(MemberList initial, cluster::parse_initial_cluster(flags.initial_cluster));
  const auto local = std::ranges::find(initial, flags.name, &cluster::InitialMember::name);
  if (local != initial.end())
    TRY(cluster::check_advertised(*local, base::to_strings(advertised), resolve));
  TRY(cluster::check_initial_cluster(initial, flags.name));
  return initial;
}

Result<MemberList> choose_members(const MemberFacts& facts, const cluster::ResolveUrls& resolve) {
  const bool is_in_backup = has_member(facts.of_backup, facts.self, resolve);
  if (is_in_backup && !contradicts_backup(facts)) return facts.of_backup;
  if (!is_in_backup && has_moved(facts)) return facts.of_settings;
  return fail(no_choice(facts, resolve));
}

}  // namespace etcd::utl
