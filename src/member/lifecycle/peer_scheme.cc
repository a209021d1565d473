#include "member/lifecycle/peer_scheme.h"

#include <algorithm>
#include <chrono>
#include <string_view>

namespace etcd::member {

namespace {

constexpr std::chrono::seconds kSchemeRetryPause{1};

std::string_view after_http_scheme(std::string_view url) {
  for (const std::string_view scheme : {"http://", "https://"}) {
    if (url.starts_with(scheme)) return url.substr(scheme.size());
  }
  return url;
}

}  // namespace

void PeerScheme::begin() {
  node_.read_barrier(jobs_.then([this](const Status& passed) { take_barrier(passed); }));
}

void PeerScheme::take_barrier(const Status& passed) {
  if (!passed) return retry();
  const auto view = node_.cluster();
  const cluster::Member* const self = view->find(node_.status().member_id);
  if (self == nullptr || std::ranges::is_permutation(self->peer_urls, advertised_)) return;
  if (!std::ranges::is_permutation(self->peer_urls, advertised_, {}, after_http_scheme,
                                   after_http_scheme))
    return;
  logger_.info("updating the scheme of the local member's peer URLs",
               {{"registered-peer-urls", self->peer_urls}, {"advertise-peer-urls", advertised_}});
  const cluster::Member updated{.id = self->id, .peer_urls = advertised_};
  node_.change_membership({.type = raft::ConfChangeType::kUpdateNode,
                           .node_id = updated.id,
                           .context = base::SharedBytes(cluster::member_json(updated))},
                          0, jobs_.then([this](const Status& applied) {
                            if (!applied) retry();
                          }));
}

void PeerScheme::retry() {
  jobs_.after(kSchemeRetryPause, [this] { begin(); });
}

}  // namespace etcd::member
