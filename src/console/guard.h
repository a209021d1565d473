// The rules that keep other machines, other web sites and other users of this machine out of the
// console, and that keep the console from writing. Pure.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "rpc/http.h"

namespace etcd::console {

inline constexpr std::string_view kWatchMethod = "/etcdserverpb.Watch/Watch";

struct Access {
  bool is_local_only = true;
  // Without TLS, the Host field must have one of these names, "localhost" or an IP address.
  std::set<std::string> host_names = {};
  // If it is not empty, the field X-Etcd-Console must have this value.
  std::string secret = {};
};

// Returns the refusal of a request that may not read anything below /console/.
std::optional<rpc::HttpResponse> refuse_visitor(const Access& access,
                                                const rpc::HttpRequest& request);

// Returns the refusal of a request for /console/api/ that does not come from the console's page.
std::optional<rpc::HttpResponse> refuse_foreign_page(const Access& access,
                                                     const rpc::HttpRequest& request);

// Returns the gRPC path of a method such as "KV/Range" if the console may call it. The text is a
// constant.
std::optional<std::string_view> allowed_method(std::string_view name);

struct Page {
  std::string_view path;
  std::string query = {};

  std::string target() const { return std::string(path) + (query.empty() ? "" : "?") + query; }
};

// Returns the page with a name such as "metrics" if the console may read it. Its query has only the
// known parameters of `request`.
std::optional<Page> allowed_page(std::string_view name, const rpc::HttpRequest& request);

// Every answer carries these fields.
rpc::HttpFields protective_fields();

}  // namespace etcd::console
