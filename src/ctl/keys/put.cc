#include <memory>

#include "ctl/commands.h"
#include "ctl/keys/changes.h"
#include "ctl/keys/requests.h"

namespace etcd::ctl {

namespace {

cli::Outcome put(Session& session, const PutOptions& options, const cli::Arguments& arguments) {
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(const client::PutRequest request,
             put_request(options, arguments, session.input_limit()));
  TRY_ASSIGN(const client::PutResponse response, session.call(request));
  show(session, response, views_of(session, response));
  return {};
}

}  // namespace

cli::Command put_command(Session& session) {
  const auto options = std::make_shared<PutOptions>();
  return {.use = "put [options] <key> <value> (<value> can also be given from stdin)",
          .summary = "Puts a key with a value",
          .description =
              "Puts a key with a value.\n\n"
              "Without the argument, the value is read from stdin: cat file | etcdctl put key\n"
              "A key or value that begins with '-' needs '--' before it: etcdctl put -- key -1",
          .group = kKeyCommands,
          .flags = flags_of(*options),
          .run = [&session, options](const cli::Arguments& arguments) {
            return put(session, *options, arguments);
          }};
}

}  // namespace etcd::ctl
