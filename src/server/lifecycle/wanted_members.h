// Which members a cluster with --shrink-on-stop should have.
//
// If only the last member stops, it cannot tell a scale-down from a restart, and stays a member.
// But Kubernetes updates a mounted Secret while the pods run, so the leader learns the difference
// from the file initial-cluster of --flags-dir.
#pragma once

#include <string>

#include "base/file.h"
#include "server/config.h"

namespace etcd::server {

// Reads the file anew. Returns true if it lists the local member, but not the one named `name`.
bool is_unwanted(const Config& config, base::FileSystem& files, const std::string& name);

}  // namespace etcd::server
