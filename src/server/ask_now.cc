#include "server/ask_now.h"

#include <optional>
#include <utility>

#include "base/running_clock.h"
#include "rpc/loop.h"

namespace etcd::server {

// Turns a loop of its own meanwhile.
Result<peer::Answer> ask_now(MemberRequest request) {
  base::RunningClock clock(base::system_clock());
  rpc::Loop loop(clock);
  peer::Network network(loop, [](peer::Network::Job job) { job(); }, request.limit_ns);
  network.use_tls(request.tls);
  network.use_proxies(rpc::ProxyChoice::from_environment());
  std::optional<Result<peer::Answer>> answer;
  peer::ask(network, std::move(request.urls), request.fields, "GET", std::move(request.target), std::move(request.body), request.limit_ns,
            [&](Result<peer::Answer> got) { answer = std::move(got); });
  for (; !answer; clock.tick()) loop.run_once(base::RunningClock::kTick.count());
  return std::move(*answer);
}

}  // namespace etcd::server
