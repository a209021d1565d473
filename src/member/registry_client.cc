#include "member/registry_client.h"

#include <chrono>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "client/client.h"

namespace etcd::member {

namespace {

struct Connected {
  client::EventLoop loop;
  std::unique_ptr<client::Client> client;
};

tl::unexpected<Error> failure(Errc code, const client::Error& error) {
  return fail(code, error.text());
}

// The password may stand behind the name: "name:password".
void set_user(const DiscoveryConfig& config, client::Options& options) {
  const std::size_t colon = config.password.empty() ? config.user.find(':') : std::string::npos;
  options.user = config.user.substr(0, colon);
  options.password = colon == std::string::npos ? config.password : config.user.substr(colon + 1);
}

client::Options options_of(const DiscoveryConfig& config) {
  client::Options options;
  options.endpoints = {config.endpoints.begin(), config.endpoints.end()};
  options.tls = {.cert = config.cert,
                 .key = config.key,
                 .ca = config.cacert,
                 .is_wanted = !config.insecure_transport,
                 .skips_verification = config.insecure_skip_tls_verify};
  set_user(config, options);
  options.request_timeout = config.request_timeout;
  options.patience = std::chrono::nanoseconds(0);  // discovery tries again itself, and logs it
  options.keepalive_time = config.keepalive_time;
  options.keepalive_timeout = config.keepalive_timeout;
  options.uses_all_endpoints = false;
  return options;
}

Result<std::vector<RegistryEntry>> read(client::Client& client, const std::string& prefix) {
  auto found = client.get_prefix(prefix);
  if (!found) return failure(Errc::kIo, found.error());
  std::vector<RegistryEntry> entries;
  for (client::KeyValue& kv : *found)
    entries.push_back({std::move(kv.key), std::move(kv.value), Revision(kv.create_revision)});
  return entries;
}

Status write(client::Client& client, const std::string& key, const std::string& value) {
  const auto written = client.put(key, value);
  if (!written) return failure(Errc::kIo, written.error());
  return {};
}

}  // namespace

Result<Registry> open_registry(const DiscoveryConfig& config) {
  const auto to = std::make_shared<Connected>();
  auto client = client::Client::open(to->loop, options_of(config));
  if (!client) return failure(Errc::kInvalid, client.error());
  to->client = std::move(*client);
  return Registry{
      .read = [to](const std::string& prefix) { return read(*to->client, prefix); },
      .write = [to](const std::string& key,
                    const std::string& value) { return write(*to->client, key, value); },
      .sleep = [](std::int64_t ns) { std::this_thread::sleep_for(std::chrono::nanoseconds(ns)); }};
}

}  // namespace etcd::member
