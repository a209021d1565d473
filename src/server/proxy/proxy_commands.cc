#include "server/proxy/proxy_commands.h"

#include "base/clock.h"
#include "base/log.h"
#include "cli/output.h"
#include "member/descriptors.h"
#include "server/proxy/gateway_command.h"
#include "server/proxy/grpc_proxy_command.h"

namespace etcd::server {

bool is_proxy_command(const std::vector<std::string>& arguments) {
  return arguments.size() > 1 && (arguments[1] == "gateway" || arguments[1] == "grpc-proxy");
}

int run_proxy_command(const std::vector<std::string>& arguments,
                      const std::shared_ptr<base::LogSink>& output) {
  (void)member::raise_descriptor_limit();  // the gateway has two for each client
  base::Logger log(output, base::LogLevel::kInfo, base::LogFormat::kJson, base::system_clock());
  cli::Command root{.use = "etcd", .summary = "etcd server"};
  root.commands = {gateway_command(log, arguments), grpc_proxy_command(output, arguments)};
  cli::Program program{.root = std::move(root)};
  return cli::run(program, {arguments.begin() + 1, arguments.end()});
}

tl::unexpected<cli::Failure> proxy_failure(const std::string& text) {
  cli::note(text);
  return cli::failed(cli::kExitError);
}

}  // namespace etcd::server
