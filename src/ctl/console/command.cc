// `etcdctl console`: serves the console on this machine until it is interrupted.
#include <unistd.h>

#include <cstdio>
#include <memory>

#include "base/clock.h"
#include "base/hex.h"
#include "console/console.h"
#include "ctl/commands.h"
#include "ctl/console/cluster_host.h"
#include "ctl/interrupts.h"
#include "rpc/server.h"

namespace etcd::ctl {

namespace {

// The HTTP server only logs what browsers do wrong, which is of no use to the user.
struct DiscardedLog : base::LogSink {
  void write(std::string_view) override {}
};

Answer<std::string> random_secret() {
  std::string bytes(16, '\0');
  if (::getentropy(bytes.data(), bytes.size()) != 0)
    return cli::failed(cli::kExitError, "the system has no random bytes for the console's secret");
  return base::to_hex(bytes);
}

rpc::HttpHandler only_console(const console::Console& pages) {
  return [&pages](const rpc::HttpRequest& request, rpc::HttpResponder responder) {
    if (console::Console::serves(request.path)) return pages.serve(request, std::move(responder));
    std::move(responder).respond(rpc::not_found());
  };
}

cli::Outcome serve_console(Session& session, std::int64_t port) {
  if (port < 0 || port > UINT16_MAX) return cli::bad_arguments("--port must be from 0 to 65535");
  TRY(session.begin({cli::Format::kSimple}));
  TRY_ASSIGN(const std::string secret, random_secret());
  ClusterHost host(session);
  TRY(host.find_members());
  const console::Console pages({.secret = secret}, host);
  const rpc::ServiceTable no_services;
  base::Logger logger(std::make_shared<DiscardedLog>(), base::LogLevel::kError,
                      base::LogFormat::kJson, base::system_clock());
  rpc::Server server({}, no_services, only_console(pages), {&session.loop().inner()}, logger);
  const auto address = server.listen("127.0.0.1:" + std::to_string(port), rpc::Serves::kHttpOnly);
  if (!address) return cli::failed(cli::kExitError, address.error().detail);
  const Interrupts interrupts(session.loop());
  // A browser does not send the part after # to any server.
  cli::print_line("http://" + *address + "/console/#secret=" + secret);
  (void)std::fflush(stdout);
  cli::note("Open this URL in a browser on this machine. Ctrl-C stops the console.");
  while (interrupts.signal() == 0) host.run_next_job();
  return {};
}

}  // namespace

cli::Command console_command(Session& session) {
  const auto port = std::make_shared<std::int64_t>(0);
  return {.use = "console [options]",
          .summary = "Shows the cluster in a browser",
          .description =
              "Serves a web console for the cluster on 127.0.0.1, and prints its URL. The console\n"
              "only reads, with the certificate and the user of this command.\n"
              "\n"
              "Examples:\n"
              "  etcdctl console\n"
              "  etcdctl --endpoints https://etcd-1:2379 --user root console --port 8080",
          .group = kClusterCommands,
          .flags = {{.name = "port", .value = port.get(), .help = "port to listen on; 0: any"}},
          .run = [&session, port](const cli::Arguments&) { return serve_console(session, *port); }};
}

}  // namespace etcd::ctl
