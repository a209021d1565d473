#include "member/real_host.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "dns/name_service.h"
#include "member/archive_source.h"
#include "member/initial_members.h"
#include "member/lifecycle/first_data.h"
#include "rpc/listener.h"

namespace etcd::member {

Status check_ports_are_free(const Config& config) {
  const MemberConfig& member = config.member;
  std::vector<rpc::Listener> listeners;
  for (const Urls* urls :
       {&member.listen_peer_urls, &member.listen_client_urls, &member.listen_client_http_urls,
        &config.monitoring.listen_metrics_urls}) {
    for (const ListenPlace& place : listen_places(*urls)) {
      TRY_ASSIGN(rpc::Listener listener, rpc::Listener::bind(place.address));
      listeners.push_back(std::move(listener));
    }
  }
  const auto port_of = [](const rpc::Listener& one) {
    return one.address().substr(one.address().rfind(':') + 1);
  };
  for (rpc::Listener& listener : listeners) {
    if (std::ranges::count(listeners, port_of(listener), port_of) > 1) TRY(listener.listen());
  }
  return {};
}

Standby& RealHost::new_standby() {
  return standby_.emplace(with_.config, with_.tls, with_.metrics, with_.logger);
}

Status RealHost::stand_by() {
  TRY(check_ports_are_free(with_.config));
  TRY(new_standby().serve_monitors());
  return standby_->reach_peers(*starter_, true);
}

void RealHost::ask(node::PeerRequest request,
                   std::function<void(Result<node::PeerResponse>)> done) {
  if (!standby_) CHECK(new_standby().reach_peers(*starter_, false));
  standby_->peers().ask(std::move(request), std::move(done));
}

Result<std::vector<cluster::InitialMember>> RealHost::find_first_members() {
  TRY_ASSIGN(auto members, initial_members(with_.config, dns::system_name_service(), with_.logger));
  with_.tls.dial_peers->always_ask_for(expected_name(with_.config, members));
  return members;
}

cluster::ResolveUrls RealHost::resolver(bool waits_for_dns) {
  dns::NameService names = dns::system_name_service();
  if (waits_for_dns) names = dns::patient(names, with_.logger);
  return [names](const std::vector<std::string>& urls) { return dns::resolved(urls, names); };
}

Result<ArchiveFacts> RealHost::inspect_archive(ClusterId founded) {
  return member::inspect_archive(with_.config, with_.files, founded, with_.logger);
}

Status RealHost::restore_as_requested(const base::DirectoryLock& lock) {
  return restore_first_data(with_.config, with_.files, lock, base::system_clock(), with_.logger);
}

Status RealHost::restore_newest(const base::DirectoryLock& lock) {
  return restore_member_from_archive(with_.config, with_.files, lock, with_.logger);
}

}  // namespace etcd::member
