#include "member/older_peers.h"

#include <future>
#include <memory>
#include <utility>
#include <vector>

#include "base/json_reader.h"
#include "cluster/older_members.h"

namespace etcd::member {

std::optional<cluster::Version> server_version_in(const Result<node::PeerResponse>& response) {
  if (!response || response->status != 200) return std::nullopt;
  const auto object = base::JsonReader::parse(response->body);
  std::string text;
  if (!object || !object->read("etcdserver", text)) return std::nullopt;
  return cluster::parse_version(text);
}

// Authentication stops only the swap itself. If it is enabled later, Duties warns.
Status check_older_peers(node::LocalNode& node, const node::AskPeer& ask) {
  const auto view = node.cluster();
  if (!cluster::runs_below(cluster::parse_version(view->cluster_version), 7)) return {};
  using Answer = std::optional<cluster::Version>;
  std::vector<std::pair<std::string, std::future<Answer>>> questions;
  for (const cluster::Member& member : view->members) {
    if (member.id == node.status().member_id) continue;
    const auto answer = std::make_shared<std::promise<Answer>>();
    questions.emplace_back(member.is_started() ? member.name : cluster::to_hex(member.id),
                           answer->get_future());
    ask({.urls = member.peer_urls, .target = "/version", .timeout = std::chrono::seconds(1)},
        [answer](const auto& response) { answer->set_value(server_version_in(response)); });
  }
  std::vector<cluster::PeerVersion> peers;
  for (auto& [name, answer] : questions) {
    if (const Answer version = answer.get()) peers.push_back({name, *version});
  }
  return cluster::check_peers(peers, node.takes_over_from_go() && node.auth_view()->enabled());
}

}  // namespace etcd::member
