#include <algorithm>
#include <chrono>
#include <memory>

#include "ctl/commands.h"
#include "ctl/maintenance/every_endpoint.h"
#include "ctl/maintenance/offline_commands.h"

namespace etcd::ctl {

namespace {

// Go's etcd blocks while it defragments, which can cost the leader its leadership. If the leader
// comes last, the leadership does not move to a member that will be blocked next.
Answer<std::vector<std::string>> leader_last(Session& session,
                                             const std::vector<std::string>& endpoints) {
  TRY_ASSIGN(auto answers, ask_each(session, endpoints, client::StatusRequest{}));
  const auto is_follower = [](const EndpointAnswer<client::StatusResponse>& answer) {
    return !answer.response || answer.response->leader != answer.response->header.member_id;
  };
  std::stable_partition(answers.begin(), answers.end(), is_follower);
  std::vector<std::string> ordered;
  for (const auto& answer : answers) ordered.push_back(answer.endpoint);
  return ordered;
}

Answer<bool> defragment(Session& session, const std::string& endpoint) {
  TRY_ASSIGN(const auto client, session.client_for({endpoint}));
  const auto begun = std::chrono::steady_clock::now();
  const auto response = client->call(client::DefragmentRequest{}, session.patient());
  const std::string took = base::format_duration(std::chrono::steady_clock::now() - begun);
  if (response) {
    cli::print_line("Finished defragmenting etcd member[" + endpoint + "]. took " + took);
  } else {
    cli::note("Failed to defragment etcd member[" + endpoint + "]. took " + took + ". (" +
              response.error().text() + ")");
  }
  return response.has_value();
}

cli::Outcome defrag(Session& session, bool of_cluster) {
  TRY(session.begin(kAnyFormat));
  TRY_ASSIGN(std::vector<std::string> endpoints, chosen_endpoints(session, of_cluster));
  if (endpoints.size() > 1) {
    TRY_ASSIGN(endpoints, leader_last(session, endpoints));
  }
  bool all_done = true;
  for (const std::string& endpoint : endpoints) {
    const Answer<bool> done = defragment(session, endpoint);
    if (!done && endpoints.size() == 1) return fail(done.error());
    // A login at a member that is down must not keep the others from their turn.
    if (!done)
      cli::note("Failed to defragment etcd member[" + endpoint + "]. (" + done.error().text + ")");
    all_done = all_done && done.value_or(false);
  }
  return all_done ? cli::Outcome() : cli::Outcome(cli::failed(cli::kExitError));
}

}  // namespace

cli::Command defrag_command(Session& session) {
  const auto of_cluster = std::make_shared<bool>(false);
  const auto data_folder = std::make_shared<std::string>();
  const auto is_offline = std::make_shared<bool>(false);
  return {.use = "defrag",
          .summary = "Releases unused space in the databases of members",
          .group = kClusterCommands,
          .flags = {{.name = "cluster",
                     .value = of_cluster.get(),
                     .help = "use all client URLs of the cluster's members"},
                    {.name = "data-dir",
                     .value = data_folder.get(),
                     .help = "run etcdutl defrag on this data directory of a stopped member",
                     .was_given = is_offline.get()}},
          .run = [&session, of_cluster, data_folder,
                  is_offline](const cli::Arguments&) -> cli::Outcome {
            if (!*is_offline) return defrag(session, *of_cluster);
            if (data_folder->empty())
              return cli::bad_arguments("empty string is passed to --data-dir option");
            return defragment_offline(*data_folder);
          }};
}

}  // namespace etcd::ctl
