#include "member/lifecycle/wanted_members.h"

#include <algorithm>
#include <utility>

#include "base/url.h"
#include "cluster/bootstrap.h"
#include "config/value_file.h"

namespace etcd::member {

std::optional<WantedList> read_wanted_list(const Config& config, base::FileSystem& files) {
  const LifecycleConfig& lifecycle = config.lifecycle;
  if (!lifecycle.shrink_on_stop || lifecycle.flags_dir.empty()) return std::nullopt;
  const auto text =
      config::read_flag_file(files, base::join_path(lifecycle.flags_dir, "initial-cluster"));
  if (!text) return std::nullopt;
  const auto members = cluster::parse_initial_cluster(*text);
  if (!members) return std::nullopt;
  WantedList names;
  for (const cluster::InitialMember& member : *members) names.push_back(member.name);
  return names;
}

bool is_unwanted(const Config& config, base::FileSystem& files, const std::string& name) {
  const auto wanted = read_wanted_list(config, files);
  // A member that has never started has no name.
  return wanted && !name.empty() && std::ranges::count(*wanted, config.member.name) > 0 &&
         std::ranges::count(*wanted, name) == 0;
}

rpc::HttpHandler with_wanted_page(const Config& config, base::FileSystem& files,
                                  rpc::HttpHandler others) {
  return [&config, &files, others = std::move(others)](rpc::HttpRequest request,
                                                       rpc::HttpResponder responder) {
    const bool is_asked = request.path == kWantedPath && request.method == "GET";
    const auto wanted = is_asked ? read_wanted_list(config, files) : std::nullopt;
    if (!wanted) return others(std::move(request), std::move(responder));
    std::move(responder).respond({.status = 200,
                                  .headers = {{"Content-Type", "text/plain; charset=utf-8"}},
                                  .body = base::Rope(base::join(*wanted, "\n"))});
  };
}

}  // namespace etcd::member
