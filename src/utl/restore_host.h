// RestoreHost: what --settings-from adds to `snapshot restore` and `archive restore`. It completes
// the command's flags from the server's settings, and has the restore replace the server's folders.
// Without that flag it changes nothing, and only warns of settings that the restore ignores.
//
// Owner: the command.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/flag.h"
#include "restore/restore.h"
#include "utl/commands.h"
#include "utl/server_settings.h"

namespace etcd::utl {

class RestoreHost {
 public:
  RestoreHost(Settings flags, const World& world) : settings_(std::move(flags)), world_(world) {}
  RestoreHost(const RestoreHost&) = delete;
  RestoreHost& operator=(const RestoreHost&) = delete;

  // Call one of these first. Flags of the command line win over the server's settings.
  Status prepare_snapshot(const std::string& snapshot);
  // Returns the archive: `given`, or if that is empty the server's. Also sets the server's
  // variables for S3 in this process.
  Result<std::string> prepare_archive(const std::string& given);

  const Settings& settings() const { return settings_; }
  // For RestoreOptions; null without --settings-from.
  const restore::Replacement* replacement() const { return is_used() ? &replacement_ : nullptr; }

  // Prints what was replaced, or a warning if the environment names other folders than these.
  void report(const std::vector<std::string>& data_folders) const;

 private:
  bool is_used() const { return !settings_.host.settings_from.empty(); }
  Result<ServerSettings> read_settings() const;
  Status take_folders(const ServerSettings& server);
  Status take_members(const ServerSettings& server, std::string& name,
                      std::string& initial_cluster);
  Status take_owner(const ServerSettings& server);

  Settings settings_;
  const World& world_;
  restore::Replacement replacement_;
  std::string owner_;  // "uid:gid", if the files get one
  std::string kept_;   // lines about the old folders
};

cli::Flag settings_from_flag(Settings& settings);

}  // namespace etcd::utl
