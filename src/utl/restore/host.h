// RestoreHost: what --settings-from adds to `snapshot restore` and `archive restore`. It completes
// the command's flags from the server's settings, compares the backup with the server's data, and
// has the restore replace that data. Without that flag it only warns of settings that are ignored.
//
// Owner: the command.
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/result.h"
#include "cli/flag.h"
#include "restore/restore.h"
#include "utl/recover/witness.h"
#include "utl/report.h"
#include "utl/restore/member_lists.h"
#include "utl/restore/replaced_member.h"
#include "utl/service/server_settings.h"
#include "utl/settings.h"

namespace etcd::utl {

class RestoreHost {
 public:
  RestoreHost(Settings flags, const World& world) : settings_(std::move(flags)), world_(world) {}
  RestoreHost(const RestoreHost&) = delete;
  RestoreHost& operator=(const RestoreHost&) = delete;

  // Call one of these first. Flags of the command line win over the server's settings.
  Status prepare_snapshot(const std::string& snapshot);
  Status prepare_archive(const std::optional<ServerSettings>& server);

  bool is_used() const { return !settings_.host.settings_from.empty(); }
  bool has_given_members() const { return settings_.host.has_initial_cluster; }
  const Settings& settings() const { return settings_; }
  // For RestoreOptions; null without --settings-from.
  const restore::Replacement* replacement() const { return is_used() ? &replacement_ : nullptr; }
  const std::optional<ReplacedMember>& replaced() const { return replaced_; }

  // If a cluster that begins at `first` would take revisions back, returns a --bump-revision that
  // avoids it. It is round, so that hosts with a little more or less data get the same. The restore
  // adds the bump to `base`.
  std::string needed_bump(Revision first, Revision base = {}) const;
  // Its text has the command with `flags`.
  Error lowering_error(Revision first, const std::vector<std::string>& flags) const;
  // It is the last check before the data is replaced, so it also waits to see that no member of
  // a pair is running. See MemberFacts::is_backup_current. Errors: kInvalid, kLocked.
  Result<MemberList> choose_members(const restore::DbState& backup, bool is_current) const;

  // Call it after the restore has succeeded. It keeps the old members of a pair from serving alone.
  void take_old_ticket();
  // Reports what was replaced, or warns if the environment names other folders than these.
  void report(const std::vector<std::string>& data_folders, Report& report) const;

 private:
  Status prepare(const ServerSettings& server, std::string& name,
                 const std::string& initial_cluster);
  Status take_folders(const ServerSettings& server);
  Status take_members(const ServerSettings& server, std::string& name,
                      const std::string& initial_cluster);
  Status take_owner(const ServerSettings& server);
  void read_replaced();
  std::vector<cluster::Member> old_members() const;
  Status read_own_archive(const ServerSettings& server);

  Settings settings_;
  const World& world_;
  restore::Replacement replacement_;
  std::optional<ReplacedMember> replaced_;
  Revision highest_revision_;  // Of the cluster that is replaced, as far as it is known.
  // The ticket of the server's own data directory, if that is the directory to replace.
  ReplacedTicket old_ticket_;
  bool has_taken_ticket_ = false;
  bool was_in_use_ = false;
  MemberFacts members_;
  bool forces_new_cluster_ = false;
  std::string owner_;  // "uid:gid", if the files get one
  std::vector<datadir::Kept> kept_;
};

void warn_of_uncompared_data(const Error& error);

// One line, which is equal on all hosts exactly if they form one cluster.
void report_new_cluster(const cluster::Bootstrap& cluster, Revision revision, Report& report);

cli::Flag settings_from_flag(Settings& settings);

}  // namespace etcd::utl
