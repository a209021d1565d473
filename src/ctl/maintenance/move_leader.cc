#include "base/hex.h"
#include "base/url.h"
#include "ctl/answers.h"
#include "ctl/commands.h"
#include "ctl/maintenance/every_endpoint.h"
#include "ctl/maintenance/member_argument.h"

namespace etcd::ctl {

namespace {

struct Leader {
  std::string endpoint;
  std::uint64_t id;
};

Answer<Leader> find_leader(Session& session) {
  TRY_ASSIGN(const auto answers, ask_each(session, session.endpoints(), client::StatusRequest{}));
  for (const auto& answer : answers) {
    if (answer.response && answer.response->leader == answer.response->header.member_id) {
      return Leader{answer.endpoint, answer.response->leader};
    }
  }
  for (const auto& answer : answers) {
    if (!answer.response) return fail(failure_of(answer.response.error()));
  }
  return cli::bad_arguments("no leader endpoint given at [" + base::join(session.endpoints(), " ") +
                            "]");
}

cli::Outcome move_leader(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 1) return cli::bad_arguments("move-leader command needs 1 argument");
  TRY(session.begin(kNoFields));
  TRY_ASSIGN(const Leader leader, find_leader(session));
  TRY_ASSIGN(const auto client, session.client_for({leader.endpoint}));
  TRY_ASSIGN(const std::uint64_t target, member_of(*client, arguments[0]));
  const auto response = client->call(client::MoveLeaderRequest{target});
  if (!response) return fail(failure_of(response.error()));
  show(session, *response, {.simple = [&] {
         cli::print_line("Leadership transferred from " + base::hex_number(leader.id) + " to " +
                         base::hex_number(target));
       }});
  return {};
}

}  // namespace

cli::Command move_leader_command(Session& session) {
  return {.use = "move-leader <transferee-member-id>",
          .counts_arguments = true,
          .summary = "Makes another member the leader, given its ID or its name",
          .group = kClusterCommands,
          .run = [&session](const cli::Arguments& arguments) {
            return move_leader(session, arguments);
          }};
}

}  // namespace etcd::ctl
