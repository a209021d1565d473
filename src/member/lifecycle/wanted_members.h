// The wanted list: the names of the members that a cluster with --shrink-on-stop should have.
//
// A member that stops cannot tell a scale-down from a restart. But Kubernetes updates a mounted
// Secret while a pod runs, so the file initial-cluster of --flags-dir shows the difference. A pod
// that is terminating gets no update, and asks the others for their lists.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "member/settings.h"
#include "rpc/http.h"

namespace etcd::member {

using WantedList = std::vector<std::string>;

// The page has one name a line, or the status 404.
inline constexpr std::string_view kWantedPath = "/etcdpp/wanted";

// Reads the file anew. Returns nothing without --shrink-on-stop or a valid file.
std::optional<WantedList> read_wanted_list(const Config& config, base::FileSystem& files);

// Reads the file anew. Returns true if it lists the local member, but not the one named `name`.
bool is_unwanted(const Config& config, base::FileSystem& files, const std::string& name);

// Passes other requests to `others`. `config` and `files` must outlive the handler.
rpc::HttpHandler with_wanted_page(const Config& config, base::FileSystem& files,
                                  rpc::HttpHandler others);

}  // namespace etcd::member
