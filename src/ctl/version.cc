#include "cli/product.h"
#include "ctl/commands.h"

namespace etcd::ctl {

cli::Command version_command() {
  return {.use = "version",
          .summary = "Prints the version of etcdctl",
          .group = kOtherCommands,
          .run = [](const cli::Arguments&) -> cli::Outcome {
            cli::print("etcdctl version: 3.7.5\nAPI version: 3.7\n");
            cli::print_product_version();
            return {};
          }};
}

}  // namespace etcd::ctl
