#include "rpc/proxy_choice.h"

#include <arpa/inet.h>

#include <algorithm>
#include <utility>

#include "base/base64.h"
#include "base/go_text.h"
#include "base/percent.h"
#include "base/url.h"
#include "base/whole_number.h"
#include "rpc/http_text.h"
#include "rpc/socket_address.h"

namespace etcd::rpc {

namespace {

using IpBytes = std::array<unsigned char, 16>;

constexpr std::size_t kIpBits = 128;
constexpr std::size_t kMappedPrefixBits = 96;
// Go would send connections to the unspecified addresses to the proxy, where they mean the proxy.
constexpr std::array kLocalNetworks = {"127.0.0.0/8", "::1", "0.0.0.0", "::"};

std::optional<IpBytes> parse_ip_bytes(const std::string& text) {
  const std::string ip6 = text.find(':') == std::string::npos ? "::ffff:" + text : text;
  IpBytes bytes{};
  const bool is_ip =
      base::is_ip_address(text) && ::inet_pton(AF_INET6, ip6.c_str(), bytes.data()) == 1;
  return is_ip ? std::optional(bytes) : std::nullopt;
}

bool share_prefix(const IpBytes& a, const IpBytes& b, std::size_t bits) {
  for (std::size_t bit = 0; bit < bits; ++bit) {
    if (((a[bit / 8] ^ b[bit / 8]) & (0x80 >> (bit % 8))) != 0) return false;
  }
  return true;
}

std::string read_variable(const ProxyChoice::Variables& variable, const std::string& name) {
  for (const std::string& spelling : {name, base::lower_case(name)}) {
    const char* const value = variable(spelling.c_str());
    if (value != nullptr && *value != '\0') return value;
  }
  return {};
}

std::string basic_authorization(const std::string& userinfo) {
  if (userinfo.empty()) return {};
  std::string credentials = base::percent_decode(userinfo).value_or(userinfo);
  if (userinfo.find(':') == std::string::npos) credentials += ':';
  return "Basic " + base::base64_encode(credentials);
}

// An unescaped "/", "?" or "#" in a password ends the authority, so that a part of the password
// looks like the host. An "@" after the authority reveals this.
bool is_proxy_url(const base::Url& url) {
  return !url.host.empty() && (url.raw_path + url.tail).find('@') == std::string::npos;
}

}  // namespace

// No message quotes the value, which may have a password.
ProxyChoice::Setting ProxyChoice::read_setting(const Variables& variable, Scheme scheme) {
  const std::string name = scheme == Scheme::kHttp ? "HTTP_PROXY" : "HTTPS_PROXY";
  const std::string text = read_variable(variable, name);
  if (text.empty()) return {};
  const auto url =
      base::Url::parse(text.find("://") == std::string::npos ? "http://" + text : text);
  if (!url || !is_proxy_url(*url)) {
    return {.warning = name +
                       " is not a valid URL and is ignored; special characters in a password "
                       "need percent-encoding"};
  }
  const bool has_port = base::split_host_port(url->host).has_value();
  const bool is_plain =
      url->scheme == "http" || (scheme == Scheme::kGrpc && url->scheme == "https" && has_port);
  if (!is_plain) {
    return {.proxy =
                fail(Errc::kUnsupported, name + " has the scheme " + base::go_quote(url->scheme) +
                                             ", but only http:// proxies are supported")};
  }
  return {.proxy = ForwardProxy{.address = has_port ? url->host : url->host + ":80",
                                .authorization = basic_authorization(url->userinfo)}};
}

ProxyChoice ProxyChoice::from_environment(const Variables& variable) {
  ProxyChoice choice;
  for (const Scheme scheme : {Scheme::kHttp, Scheme::kHttps, Scheme::kGrpc})
    choice.settings_.at(static_cast<std::size_t>(scheme)) = read_setting(variable, scheme);
  for (const char* network : kLocalNetworks) choice.add_exception(network);
  const std::string exceptions = base::lower_case(read_variable(variable, "NO_PROXY"));
  for (const std::string_view entry : base::split(exceptions, ','))
    choice.add_exception(std::string(base::trimmed(entry)));
  return choice;
}

void ProxyChoice::add_exception(const std::string& entry) {
  exempts_all_ = exempts_all_ || entry == "*";
  if (const std::size_t slash = entry.find('/'); slash != std::string::npos) {
    const auto ip = parse_ip_bytes(entry.substr(0, slash));
    const auto bits = base::whole_number<std::uint8_t>(std::string_view(entry).substr(slash + 1));
    const std::size_t mapped = entry.find(':') == std::string::npos ? kMappedPrefixBits : 0;
    if (ip && bits && mapped + *bits <= kIpBits) networks_.push_back({*ip, mapped + *bits, ""});
    return;
  }
  auto [host, port] = base::split_host_port(entry).value_or(base::HostPort{entry, ""});
  if (const auto ip = parse_ip_bytes(host)) return networks_.push_back({*ip, kIpBits, port});
  if (host.starts_with("*.")) host.erase(0, 1);
  if (host.empty()) return;
  const bool includes_itself = host.front() != '.';
  domains_.push_back({includes_itself ? "." + host : host, includes_itself, port});
}

bool ProxyChoice::is_exempt(const std::string& host, const std::string& port) const {
  if (exempts_all_ || host.empty() || host == "localhost") return true;
  if (const auto ip = parse_ip_bytes(host.substr(0, host.find('%')))) {
    return std::ranges::any_of(networks_, [&](const Network& network) {
      // A network such as ::/0 has only IPv6 addresses.
      if (network.prefix_bits < kMappedPrefixBits && host.find(':') == std::string::npos)
        return false;
      return share_prefix(*ip, network.ip, network.prefix_bits) &&
             (network.port.empty() || network.port == port);
    });
  }
  return std::ranges::any_of(domains_, [&](const Domain& domain) {
    return (domain.includes_itself ? "." + host : host).ends_with(domain.suffix) &&
           (domain.port.empty() || domain.port == port);
  });
}

Result<std::optional<ForwardProxy>> ProxyChoice::choose(Scheme scheme,
                                                        std::string_view address) const {
  if (configured(scheme) && !*configured(scheme)) return std::nullopt;
  const auto place = base::split_host_port(address);
  // An address that cannot be written into a request fails in the resolver instead.
  const bool is_printable =
      std::ranges::all_of(address, [](char c) { return c > ' ' && c < 0x7f; });
  if (!place || !is_printable || address.starts_with(kUnixPrefix)) return std::nullopt;
  if (is_exempt(base::lower_case(place->host), place->port)) return std::nullopt;
  return configured(scheme);
}

}  // namespace etcd::rpc
