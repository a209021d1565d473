// Standby: the member while it has no node. The client ports stay closed, so that clients turn to
// other members.
//
// Owner: Member, on the thread that opens it.
#pragma once

#include <memory>
#include <optional>
#include <utility>

#include "base/log.h"
#include "base/metrics.h"
#include "member/peer_side.h"
#include "member/settings.h"
#include "member/start/starter.h"
#include "member/threads.h"
#include "member/tls_side.h"
#include "member/worker_threads.h"
#include "rpc/name_checks.h"
#include "rpc/server.h"

namespace etcd::member {

class Standby {
 public:
  // All must outlive it.
  Standby(const Config& config, const TlsSide& tls, base::Metrics& metrics, base::Logger& logger);
  ~Standby();
  Standby(const Standby&) = delete;
  Standby& operator=(const Standby&) = delete;

  // Serves /metrics and the probes of liveness on --listen-metrics-urls.
  Status serve_monitors();
  // Connects `starter`, which must outlive this, to the other members. Call it once at most.
  Status reach_peers(Starter& starter, bool listens);
  // After reach_peers().
  PeerSide& peers() { return *peers_; }

 private:
  rpc::HttpResponse page(const rpc::HttpRequest& request) const;

  const Config& config_;
  const TlsSide& tls_;
  base::Metrics& metrics_;
  base::Logger& logger_;
  ProcessClock clock_;
  LoopThread loop_{"standby", clock_};
  const std::shared_ptr<rpc::NameChecks> name_checks_ = std::make_shared<rpc::NameChecks>(
      tls::system_names(), [this](node::Job job) { names_.push(std::move(job)); }, clock_);
  WorkerThreads names_{"metrics-names", 2, clock_};
  rpc::ServiceTable no_services_;
  std::unique_ptr<rpc::Server> monitors_;
  base::Metrics unshown_;  // The peers' metrics would name an id that the member is about to lose.
  std::optional<PeerSide> peers_;
};

}  // namespace etcd::member
