// Sends one request to several endpoints in parallel, each over its own connection.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ctl/session.h"
#include "rpc/loop.h"

namespace etcd::ctl {

// Returns the endpoints that the user gave or, with `of_cluster` (--cluster), the client URLs of
// all members.
Answer<std::vector<std::string>> chosen_endpoints(Session& session, bool of_cluster);

template <typename Response>
struct EndpointAnswer {
  std::string endpoint;
  client::Result<Response> response = tl::unexpected<client::Error>(client::Error{});
};

template <typename Response>
struct GracePeriod {
  base::Duration length;
  std::function<bool(const Response&)> begins_with;
};

// Returns the answers in the order of `endpoints`. With a `grace_period`, it waits only that long
// for the others once it has a response that begins the period.
template <typename Request>
Answer<std::vector<EndpointAnswer<typename Request::Response>>> ask_each(
    Session& session, const std::vector<std::string>& endpoints, const Request& request,
    const std::optional<GracePeriod<typename Request::Response>>& grace_period = {}) {
  std::vector<EndpointAnswer<typename Request::Response>> answers;
  std::vector<std::unique_ptr<client::Client>> clients;
  std::size_t missing = endpoints.size();
  for (const std::string& endpoint : endpoints) answers.push_back({endpoint});
  bool has_enough = false;
  for (auto& answer : answers) {
    TRY_ASSIGN(auto client, session.open_client({answer.endpoint}));
    client->start(request, [&](client::Result<typename Request::Response> response) {
      if (grace_period && response && grace_period->begins_with(*response)) has_enough = true;
      answer.response = std::move(response);
      --missing;
    });
    clients.push_back(std::move(client));
  }
  bool is_late = false;
  rpc::Timer grace([&] { is_late = true; });
  rpc::Loop& loop = session.loop().inner();
  const auto is_done = [&] {
    if (grace_period && has_enough && !is_late && !grace.started())
      loop.timers().start(grace, loop.clock().monotonic_ns() + grace_period->length.count());
    return missing == 0 || is_late;
  };
  if (!session.loop().run_until(is_done)) return cli::failed(cli::kExitError, "context canceled");
  return answers;
}

}  // namespace etcd::ctl
