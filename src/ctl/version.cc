#include "ctl/commands.h"

namespace etcd::ctl {

cli::Command version_command() {
  return {.use = "version",
          .summary = "Prints the version of etcdctl",
          .group = kOtherCommands,
          .run = [](const cli::Arguments&) -> cli::Outcome {
            cli::print("etcdctl version: 3.7.5\nAPI version: 3.7\n");
            return {};
          }};
}

}  // namespace etcd::ctl
