#include "console/guard.h"

#include <algorithm>
#include <array>

#include "base/go_text.h"
#include "base/percent.h"
#include "base/url.h"

namespace etcd::console {

namespace {

constexpr std::string_view kPackage = "/etcdserverpb.";

// Txn and Alarm are missing because they can write.
constexpr std::array<std::string_view, 11> kAllowedMethods = {"/etcdserverpb.KV/Range",
                                                              "/etcdserverpb.Maintenance/Status",
                                                              "/etcdserverpb.Cluster/MemberList",
                                                              "/etcdserverpb.Lease/LeaseTimeToLive",
                                                              "/etcdserverpb.Lease/LeaseLeases",
                                                              "/etcdserverpb.Auth/Authenticate",
                                                              "/etcdserverpb.Auth/UserGet",
                                                              "/etcdserverpb.Auth/UserList",
                                                              "/etcdserverpb.Auth/RoleGet",
                                                              "/etcdserverpb.Auth/RoleList",
                                                              kWatchMethod};

struct AllowedPage {
  std::string_view name;
  std::string_view path;
  std::string_view fixed_query = {};
};

constexpr std::array<AllowedPage, 7> kAllowedPages = {{
    {"metrics", "/metrics"},
    {"space", "/debug/space", "format=json"},
    {"clients", "/debug/clients"},
    {"watches", "/debug/watches"},
    {"slow", "/debug/requests", "list=slow"},
    {"deleted", "/debug/requests", "list=deleted"},
    {"changed", "/debug/requests", "list=changed&search_ms=2000"},
}};

std::string without_port(const std::string& address) {
  if (const auto place = base::split_host_port(address)) return place->host;
  const bool has_brackets = address.starts_with('[') && address.ends_with(']');
  return has_brackets ? address.substr(1, address.size() - 2) : address;
}

bool is_on_this_machine(const rpc::Peer& peer) {
  const std::string host = without_port(peer.address);
  const bool is_unix_socket = host == "@";
  return is_unix_socket || host == "::1" || host.starts_with("127.");
}

// A web site can make its own name resolve to this server, but it cannot have one of these names.
bool is_known_host(const Access& access, const std::string& host_field) {
  const std::string host = base::lower_case(without_port(host_field));
  if (host == "localhost" || base::is_ip_address(host)) return true;
  const auto is_same = [&](const std::string& name) { return base::lower_case(name) == host; };
  return host != "*" && std::ranges::any_of(access.host_names, is_same);
}

// The time of the comparison does not depend on where the texts differ.
bool is_same_secret(std::string_view given, std::string_view secret) {
  if (given.size() != secret.size()) return false;
  int difference = 0;
  for (std::size_t i = 0; i < secret.size(); ++i) difference |= given[i] ^ secret[i];
  return difference == 0;
}

}  // namespace

std::optional<rpc::HttpResponse> refuse_visitor(const Access& access,
                                                const rpc::HttpRequest& request) {
  const rpc::Peer& peer = *request.peer;
  // A browser that has such a certificate also sends it with other sites' requests for /v3/.
  if (peer.verified_common_name) {
    return rpc::plain_error(
        403, "The console is not served to client certificates. Run `etcdctl console` instead.");
  }
  if (access.is_local_only && !is_on_this_machine(peer)) {
    return rpc::plain_error(403,
                            "The console is served only to the member's own machine. Run `etcdctl "
                            "console`, or start the member with ETCD_CONSOLE=on.");
  }
  if (!peer.is_secure && !is_known_host(access, request.host)) {
    return rpc::plain_error(421,
                            "The console does not know this host name. Use an IP address, or add "
                            "the name to the member's --host-whitelist.");
  }
  return std::nullopt;
}

std::optional<rpc::HttpResponse> refuse_foreign_page(const Access& access,
                                                     const rpc::HttpRequest& request) {
  // Another site's page can send this field only with CORS, which no answer grants.
  const std::string mark = request.header("x-etcd-console");
  if (mark.empty()) return rpc::plain_error(403, "The field X-Etcd-Console is missing.");
  const std::string origin = request.header("origin");
  if (!origin.empty() && origin != "http://" + request.host && origin != "https://" + request.host)
    return rpc::plain_error(403, "The request comes from another site.");
  if (!access.secret.empty() && !is_same_secret(mark, access.secret))
    return rpc::plain_error(403, "Open the whole URL that `etcdctl console` has printed.");
  return std::nullopt;
}

std::optional<std::string_view> allowed_method(std::string_view name) {
  for (const std::string_view path : kAllowedMethods) {
    if (path.substr(kPackage.size()) == name) return path;
  }
  return std::nullopt;
}

std::optional<Page> allowed_page(std::string_view name, const rpc::HttpRequest& request) {
  const auto found = std::ranges::find(kAllowedPages, name, &AllowedPage::name);
  if (found == kAllowedPages.end()) return std::nullopt;
  Page page{found->path, std::string(found->fixed_query)};
  for (const std::string_view parameter : {"key", "prefix", "limit"}) {
    const std::vector<std::string> values = request.query_values(parameter);
    if (values.empty()) continue;
    page.query.append(page.query.empty() ? "" : "&").append(parameter);
    page.query += '=' + base::percent_encode(values.front());
  }
  return page;
}

// A browser enforces both policies: the first names the origin, and the second the paths. So even
// an injected script cannot reach /v3/. One policy could not name an origin with an IPv6 address.
rpc::HttpFields protective_fields() {
  return {{"Content-Security-Policy",
           "default-src 'none'; script-src 'self'; connect-src 'self'; style-src 'self'; "
           "img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; "
           "require-trusted-types-for 'script'; trusted-types 'none'"},
          {"Content-Security-Policy", "default-src *:*/console/; connect-src *:*/console/api/"},
          {"X-Content-Type-Options", "nosniff"},
          {"Cross-Origin-Opener-Policy", "same-origin"},
          {"Referrer-Policy", "same-origin"},
          {"Cache-Control", "no-store"}};
}

}  // namespace etcd::console
