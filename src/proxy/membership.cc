#include "proxy/membership.h"

#include <utility>

#include "base/json_reader.h"
#include "base/json_writer.h"
#include "client/encoding.h"
#include "proxy/keep_alives.h"

namespace etcd::proxy {

namespace {

constexpr std::chrono::seconds kRegistrationTimeout{5};
constexpr std::chrono::seconds kRegistrationBackoff{1};
constexpr std::chrono::seconds kListTimeout{1};

}  // namespace

std::string registration_json(const Registered& proxy) {
  base::JsonWriter json;
  json.begin_object().field("Op", 0).field("Addr", proxy.address);
  json.field("Metadata",
             base::JsonWriter().begin_object().field("name", proxy.name).end_object().str());
  return json.end_object().take();
}

std::optional<Registered> parse_registration(std::string_view json) {
  Registered proxy;
  std::string metadata;
  const auto object = base::JsonReader::parse(json);
  if (!object || !object->read("Addr", proxy.address) || !object->read("Metadata", metadata))
    return std::nullopt;
  const auto inner = base::JsonReader::parse(metadata);
  if (!inner || !inner->read("name", proxy.name) || proxy.address.empty()) return std::nullopt;
  return proxy;
}

Membership::Membership(Upstream& upstream, Options options, base::Logger& log)
    : upstream_(upstream), options_(std::move(options)), log_(log) {
  if (!options_.prefix.empty()) grant_lease();
}

void Membership::register_methods(rpc::ServiceTable& services) {
  services.add("etcdserverpb.Cluster", "MemberList",
               [this](rpc::UnaryCall call) { list(std::move(call)); });
}

void Membership::list(rpc::UnaryCall call) {
  if (options_.advertised_url.empty())
    return upstream_.forward(client::MemberListRequest::kMethod, std::move(call));
  if (options_.prefix.empty()) return respond_with_proxies(std::move(call));
  client::RangeRequest request;
  request.key = options_.prefix + "/";
  request.range_end = client::end_of_prefix(request.key);
  request.serializable = true;
  auto on_read = [this, call = std::move(call)](const auto& found) mutable {
    if (found) {
      proxies_.clear();
      for (const client::KeyValue& kv : found->kvs) {
        if (auto proxy = parse_registration(kv.value)) proxies_.push_back(std::move(*proxy));
      }
    }
    respond_with_proxies(std::move(call));
  };
  upstream_.ask<client::RangeResponse>(client::RangeRequest::kMethod, request, kListTimeout,
                                       std::move(on_read));
}

void Membership::respond_with_proxies(rpc::UnaryCall call) const {
  client::MemberListResponse response;
  const auto add = [&](const Registered& proxy) {
    client::Member& member = response.members.emplace_back();
    member.name = proxy.name;
    member.clientURLs = {proxy.address};
  };
  for (const Registered& proxy : proxies_) add(proxy);
  if (proxies_.empty()) add({options_.advertised_url, options_.host_name});
  std::move(call).respond(base::Rope(client::encode(response)));
}

void Membership::grant_lease() {
  client::LeaseGrantRequest request;
  request.TTL = options_.ttl_s;
  const auto on_granted = [this](const auto& granted) {
    if (!granted) return retry_registration(granted.error());
    put_registration(granted->ID);
  };
  upstream_.ask<client::LeaseGrantResponse>(client::LeaseGrantRequest::kMethod, request,
                                            kRegistrationTimeout, on_granted);
}

void Membership::put_registration(std::int64_t lease) {
  client::PutRequest put;
  put.key = options_.prefix + "/" + options_.advertised_url;
  put.value = registration_json({options_.advertised_url, options_.host_name});
  put.lease = lease_ = lease;
  const auto on_written = [this](const auto& written) {
    if (!written) return retry_registration(written.error());
    log_.info("registered session with lease",
              {{"addr", options_.advertised_url}, {"lease-ttl", options_.ttl_s}});
    renew_lease();
  };
  upstream_.ask<client::PutResponse>(client::PutRequest::kMethod, put, kRegistrationTimeout,
                                     on_written);
}

void Membership::retry_registration(const rpc::GrpcStatus& error) {
  log_.warn("failed to create a session", {{"error", error.message}});
  start_timer(upstream_.loop(), register_timer_, kRegistrationBackoff);
}

void Membership::renew_lease() {
  const auto on_renewed = [this](const auto& renewed) {
    rpc::Loop& loop = upstream_.loop();
    if (!renewed) return start_timer(loop, renew_timer_, kRegistrationBackoff);
    if (renewed->TTL > 0) {
      return start_timer(loop, renew_timer_, Time(std::chrono::seconds(renewed->TTL)) / 3);
    }
    log_.warn("session expired; possible network partition or server restart");
    log_.warn("creating a new session to rejoin");
    start_timer(loop, register_timer_, kRegistrationBackoff);
  };
  upstream_.ask<client::LeaseKeepAliveResponse>(
      kKeepAliveMethod, client::LeaseKeepAliveRequest{lease_}, kRegistrationTimeout, on_renewed);
}

}  // namespace etcd::proxy
