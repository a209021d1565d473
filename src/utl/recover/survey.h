// The first step of `etcdutl recover`: reads the survivor's files, and asks the other members.
#pragma once

#include <string>

#include "base/result.h"
#include "policy/quorum/recovery_files.h"
#include "utl/settings.h"
#include "wal/log_contents.h"

namespace etcd::utl {

// The paths from the flags and from --settings-from. An empty path is unknown.
struct GivenPaths : policy::ServerPaths {
  bool has_key_flag = false;  // --key-file was given, so an empty path means "no key".
};

struct SurvivorSurvey {
  policy::Survivors survivors = {};
  wal::LogContents log = {};
  bool is_running = false;
  bool is_fenced = false;
  bool is_rolled_back = false;  // The reason for the fence.
};

// A running server asks the other members itself, and has `timeout` for each round. The paths in
// `given` win over the server's paths, which may be those of a container. Changes nothing.
// Errors: kInvalid if the member waits for a repair or has a quorum; those of reading its files.
Result<SurvivorSurvey> survey_survivors(const std::string& folder, const GivenPaths& given,
                                        base::Duration timeout, const World& world);

std::string survivors_table(const policy::Survivors& survivors);

// Pauses between two reads of a file that the server writes. Errors: those of World::progress.
Status pause_for_server(const World& world);

}  // namespace etcd::utl
