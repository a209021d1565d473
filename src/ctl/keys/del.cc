#include <memory>

#include "ctl/commands.h"
#include "ctl/keys/changes.h"
#include "ctl/keys/requests.h"

namespace etcd::ctl {

namespace {

cli::Outcome del(Session& session, const DelOptions& options, const cli::Arguments& arguments) {
  TRY_ASSIGN(const client::DeleteRangeRequest request, delete_request(options, arguments));
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(const client::DeleteRangeResponse response, session.call(request));
  show(session, response, views_of(session, response));
  return {};
}

}  // namespace

cli::Command del_command(Session& session) {
  const auto options = std::make_shared<DelOptions>();
  return {.use = "del [options] <key> [range_end]",
          .counts_arguments = true,
          .summary = "Deletes a key or a range of keys",
          .group = kKeyCommands,
          .flags = flags_of(*options),
          .run = [&session, options](const cli::Arguments& arguments) {
            return del(session, *options, arguments);
          }};
}

}  // namespace etcd::ctl
