// What all commands of etcdutl get: their environment, and the values of their flags.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/go_text.h"
#include "base/log.h"
#include "cli/command.h"
#include "cluster/bootstrap.h"
#include "utl/progress.h"

namespace etcd::utl {

// What the commands need from their environment. Must outlive the program.
struct World {
  base::FileSystem& files;
  base::Logger& log;
  cluster::ResolveUrls resolve;  // called only for URLs whose texts differ
  Progress progress;
  std::vector<std::string> command_line = {};
};

// The variables that the flags set. Must outlive the program.
struct Settings {
  base::Duration lock_timeout = std::chrono::seconds(10);
  std::string format = "simple";
  std::string data_folder;

  struct Restore {
    std::string wal_folder;
    std::string name = "default";
    std::string initial_cluster = "default=http://localhost:2380";
    std::string token = "etcd-cluster";
    std::string peer_urls = "http://localhost:2380";
    bool skip_hash_check = false;
    std::uint64_t initial_map_bytes = std::uint64_t{10} << 30;
    std::uint64_t revision_bump = 0;
    bool mark_compacted = false;
  } restore;

  struct Archive {
    std::string to = "newest";
    std::string name;
    std::string initial_cluster = "default=http://localhost:2380";
    std::string cluster;
    std::string history;
    std::string writer;
    std::string copy;
    std::string key_file;
    bool has_key_file = false;
    bool accepts_less = false;
  } archive;

  // For both kinds of restore. Flags that were given win over the server's settings.
  struct Host {
    std::string settings_from;
    bool has_settings_from = false;
    bool has_name = false;
    bool has_initial_cluster = false;
    bool has_peer_urls = false;
    bool has_token = false;
  } host;

  std::string checksums = "enforce";  // or "warn"
  std::string checked_wal_folder;
  std::int64_t hash_revision = 0;
  std::string target_version;
  bool force = false;
};

}  // namespace etcd::utl
