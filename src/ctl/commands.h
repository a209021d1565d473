// The commands of etcdctl, each made by its own file. The session must outlive them.
#pragma once

#include "cli/command.h"
#include "ctl/session.h"

namespace etcd::ctl {

inline constexpr std::string_view kKeyCommands = "Key-value commands";
inline constexpr std::string_view kClusterCommands = "Cluster maintenance commands";
inline constexpr std::string_view kConcurrencyCommands = "Concurrency commands";
inline constexpr std::string_view kUserCommands = "Authentication commands";
inline constexpr std::string_view kOtherCommands = "Utility commands";

cli::Command get_command(Session& session);
cli::Command put_command(Session& session);
cli::Command del_command(Session& session);
cli::Command txn_command(Session& session);
cli::Command watch_command(Session& session);
cli::Command compaction_command(Session& session);
cli::Command lease_command(Session& session);
cli::Command ls_command(Session& session);
cli::Command export_command(Session& session);
cli::Command import_command(Session& session);

cli::Command alarm_command(Session& session);
cli::Command clients_command(Session& session);
cli::Command console_command(Session& session);
cli::Command defrag_command(Session& session);
cli::Command doctor_command(Session& session);
cli::Command downgrade_command(Session& session);
cli::Command endpoint_command(Session& session);
cli::Command member_command(Session& session);
cli::Command move_leader_command(Session& session);
cli::Command quota_command(Session& session);
cli::Command requests_command(Session& session);
cli::Command snapshot_command(Session& session);
cli::Command space_command(Session& session);
cli::Command top_command(Session& session);

cli::Command elect_command(Session& session);
cli::Command lock_command(Session& session);

cli::Command auth_command(Session& session);
cli::Command role_command(Session& session);
cli::Command user_command(Session& session);

cli::Command check_command(Session& session);
cli::Command make_mirror_command(Session& session);
cli::Command version_command();

}  // namespace etcd::ctl
