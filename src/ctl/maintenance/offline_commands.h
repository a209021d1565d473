// The commands that etcdctl had up to 3.5 and that etcdutl has today. Many scripts still call them,
// often with flags such as --endpoints that etcdutl rejects. So etcdctl parses the command line,
// and replaces its process by etcdutl, which it looks for beside itself and then in $PATH.
#pragma once

#include <string>

#include "cli/command.h"
#include "ctl/session.h"

namespace etcd::ctl {

cli::Command snapshot_restore_command();
cli::Command snapshot_status_command(Session& session);
// Implements `defrag --data-dir`. Returns only if etcdutl cannot be started.
cli::Outcome defragment_offline(const std::string& data_folder);

}  // namespace etcd::ctl
