#include "peer/network.h"

#include <algorithm>
#include <utility>

namespace etcd::peer {

namespace {

constexpr std::int64_t kKnownForNs = 10 * rpc::kSecond;
constexpr std::int64_t kUnknownForNs = rpc::kSecond;  // members dial ten times a second
constexpr int kMaxTimeoutFactor = 8;

}  // namespace

void Network::find(const base::Url& url, Found found) {
  if (url.is_secure() && tls_ == nullptr) return found(fail(Errc::kInvalid, "no TLS for " + url.to_string() + ": KeyFile and CertFile are not presented"));
  const std::string address = rpc::address_of(url);
  if (const auto numeric = rpc::numeric_address(address)) return found(Addresses{*numeric});
  Host& host = hosts_[url.host];
  if (!host.is_looked_up && host.until_ns <= loop_.now_ns()) {
    host.is_looked_up = true;
    look_up(url.host, address);
  }
  if (host.addresses.empty() && host.is_looked_up) return host.waiting.push_back(std::move(found));
  found(answer(host));
}

void Network::look_up(const std::string& name, const std::string& address) {
  look_up_apart_([this, &loop = loop_, alive = std::weak_ptr<bool>(alive_), ask = look_up_, name, address]() mutable {
    auto addresses = ask(address);
    loop.post([this, alive = std::move(alive), name = std::move(name), addresses = std::move(addresses)]() mutable {
      if (!alive.expired()) looked_up(name, std::move(addresses));
    });
  });
}

// The address that is tried first stays so while the host has it; and if the name service fails, that says nothing about the host.
void Network::looked_up(const std::string& name, Result<Addresses> addresses) {
  Host& host = hosts_[name];
  host.is_looked_up = false;
  host.until_ns = loop_.now_ns() + (addresses ? kKnownForNs : kUnknownForNs);
  if (addresses) {
    const auto used = host.addresses.empty() ? addresses->end() : std::ranges::find(*addresses, host.addresses.front());
    if (used != addresses->end()) std::rotate(addresses->begin(), used, addresses->end());
    host.addresses = std::move(*addresses);
    host.failed.clear();
  } else {
    host.failure = addresses.error();
    if (host.addresses.empty()) host.addresses = std::exchange(host.failed, {});
  }
  const Result<Addresses> found = answer(host);
  for (Found& waiting : std::exchange(host.waiting, {})) waiting(found);
}

Result<Network::Addresses> Network::answer(const Host& host) {
  if (host.addresses.empty()) return fail(host.failure);
  return host.addresses;
}

void Network::failed(const base::Url& url, const rpc::SocketAddress& address) {
  const auto host = hosts_.find(url.host);
  if (host == hosts_.end() || std::erase(host->second.addresses, address) == 0) return;
  host->second.failed.push_back(address);
  if (host->second.addresses.empty()) host->second.until_ns = 0;
}

// The time to connect stays: the other kernel answers that, and TCP's own pauses between attempts
// would delay the end of a network partition.
rpc::ClientLimits Network::limits_for(const base::Url& url, rpc::ClientLimits limits) const {
  const auto factor = timeout_factors_.find(url.host);
  if (factor == timeout_factors_.end()) return limits;
  limits.handshake_ns *= factor->second;
  limits.head_ns *= factor->second;
  return limits;
}

void Network::note_slow(const base::Url& url) {
  int& factor = timeout_factors_.try_emplace(url.host, 1).first->second;
  factor = std::min(2 * factor, kMaxTimeoutFactor);
}

void Network::note_answer(const base::Url& url) {
  const auto factor = timeout_factors_.find(url.host);
  if (factor != timeout_factors_.end() && --factor->second == 1) timeout_factors_.erase(factor);
}

Result<std::optional<rpc::ForwardProxy>> proxy_for(const rpc::ProxyChoice& proxies,
                                                   const base::Url& url) {
  using Scheme = rpc::ProxyChoice::Scheme;
  return proxies.choose(url.is_secure() ? Scheme::kHttps : Scheme::kHttp, rpc::address_of(url));
}

Call::Call(Network& network, base::Url url, rpc::ClientRequest request, rpc::ClientLimits limits, rpc::ClientEvents events,
           base::UniqueFunction<void(rpc::HttpClientCall&)> begun)
    : network_(network), url_(std::move(url)), events_(std::move(events)), begun_(std::move(begun)) {
  request.host = url_.host;
  if (url_.is_secure()) request.tls = network_.tls();
  request.from = network_.from();
  const auto proxy = proxy_for(network_.proxies(), url_);
  if (!proxy) {
    end_at(network_.loop().now_ns(), proxy.error());
    return;
  }
  request.proxy = *proxy;
  if (request.proxy) url_.host = request.proxy->address;
  if (request.connection != nullptr) {  // where to does not matter any more
    begin(Network::Addresses(), std::move(request), limits);
    return;
  }
  // What the look-up takes is part of the whole.
  const std::int64_t end_ns = limits.total_ns == 0 ? 0 : network_.loop().now_ns() + limits.total_ns;
  if (end_ns != 0) end_at(end_ns, {Errc::kTimeout, "dial tcp: lookup " + url_.host + ": i/o timeout"});
  network_.find(url_, [this, alive = std::weak_ptr<bool>(alive_), request = std::move(request), limits, end_ns](const auto& servers) mutable {
    if (alive.expired()) return;
    if (end_ns != 0) limits.total_ns = std::max<std::int64_t>(end_ns - network_.loop().now_ns(), 1);
    begin(servers, std::move(request), limits);
  });
}

void Call::begin(const Result<Network::Addresses>& servers, rpc::ClientRequest request, const rpc::ClientLimits& limits) {
  ends_.cancel();
  if (!servers) return end_at(network_.loop().now_ns(), servers.error());
  rpc::ClientEvents events = std::move(events_);
  const rpc::SocketAddress first = servers->empty() ? rpc::SocketAddress() : servers->front();
  events.on_head = [this, first, told = std::move(events.on_head)](int status, const rpc::Metadata& fields) mutable {
    is_answered_ = true;
    network_.note_answer(url_);
    if (call_->server().value_or(first) != first) network_.failed(url_, first);
    if (told) told(status, fields);
  };
  events.on_end = [this, first, told = std::move(events.on_end)](Status outcome) mutable {
    if (!outcome && !is_answered_) network_.failed(url_, call_->server().value_or(first));
    if (!outcome && outcome.error().code == Errc::kTimeout && !is_answered_ && has_reached_host())
      network_.note_slow(url_);
    told(std::move(outcome));
  };
  call_ =
      std::make_unique<rpc::HttpClientCall>(network_.loop(), *servers, std::move(request),
                                            network_.limits_for(url_, limits), std::move(events));
  if (begun_) begun_(*call_);
}

void Call::end_at(std::int64_t time_ns, Error error) {
  ends_.set_callback([this, error = std::move(error)] { end(error); });
  network_.loop().timers().start(ends_, time_ns);
}

// An address that is found later comes too late.
void Call::end(const Error& error) {
  alive_.reset();
  auto told = std::move(events_.on_end);
  told(fail(error));
}

}  // namespace etcd::peer
