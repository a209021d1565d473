// Members: the endpoints of the gRPC proxy, and the choice of the one that gets its calls.
//
// All calls go to one member, so clients see the revisions of one replica, as they would on a
// direct connection. The proxy switches when another member is healthier than the current one. With
// a single endpoint there is nothing to choose, and no probes are sent.
//
// Owner: the proxy's command, on the loop's thread. It must outlive all calls.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/metrics.h"
#include "base/result.h"
#include "client/client.h"
#include "proxy/member.h"
#include "proxy/probe_timing.h"

namespace etcd::proxy {

class Members {
 public:
  // A call in flight. The loop notifies it after a switch or a forced disconnect.
  class Observer {
   public:
    virtual ~Observer() = default;
    virtual void on_members_changed() = 0;
  };
  using ObserverId = std::uint64_t;

  // Of `options`, it uses the endpoints, `first_endpoint`, the TLS files, the keepalive times, the
  // size limits and `run_apart`. The references must outlive the result. Errors: kInvalid, and
  // kUnsupported for a forward proxy that cannot be used.
  static Result<std::unique_ptr<Members>> open(rpc::Loop& loop, const client::Options& options,
                                               const ProbeTiming& timing, base::Metrics& metrics,
                                               base::Logger& log);

  rpc::Loop& loop() { return loop_; }
  const std::shared_ptr<Member>& current() const { return current_; }
  std::size_t size() const { return members_.size(); }
  std::size_t max_request_bytes() const { return max_request_bytes_; }

  // Replaces the endpoints, and returns false if they are the same. `endpoints` must not be empty.
  // Connections to endpoints that stay are kept.
  bool use_endpoints(const std::vector<std::string>& endpoints);
  // Records that the member has rejected a call because of its own state. This may switch members.
  void note_unready(Member& member);

  ObserverId add(Observer& observer);
  void remove(ObserverId id);
  // Also notifies the observer once when the current member has a connection.
  void wait_for_connection(ObserverId id) { waiting_.insert(id); }
  // Cancels an unanswered call after a short delay. A member takes many quick cancellations of such
  // calls for an attack and closes the connection, which all clients of the proxy share.
  void cancel_later(std::unique_ptr<rpc::GrpcCall> call);

 private:
  // The order is from worst to best.
  enum class Health : std::uint8_t { kDown, kSilent, kUnready, kReady };

  Members(rpc::Loop& loop, client::Connections::Settings settings, std::size_t max_request_bytes,
          const ProbeTiming& timing, base::Metrics& metrics, base::Logger& log);
  std::shared_ptr<Member> find_or_connect(const client::Endpoint& endpoint);
  Health health_of(Member& member) const;
  void tick();
  void choose();
  void switch_to(std::shared_ptr<Member> member, const char* reason);
  void notify_soon();
  void notify();
  void cancel_due_calls();

  rpc::Loop& loop_;
  const client::Connections::Settings settings_;
  const std::size_t max_request_bytes_;
  const ProbeTiming timing_;
  base::Logger& log_;
  base::Counter switches_;
  std::vector<std::shared_ptr<Member>> members_;
  std::shared_ptr<Member> current_;

  std::map<ObserverId, Observer*> observers_;
  std::set<ObserverId> waiting_;
  ObserverId last_id_ = 0;
  bool notifies_all_ = false;
  std::deque<std::pair<Time, std::unique_ptr<rpc::GrpcCall>>> to_cancel_;

  rpc::Timer probe_timer_{[this] { tick(); }};
  rpc::Timer notify_timer_{[this] { notify(); }};
  rpc::Timer cancel_timer_{[this] { cancel_due_calls(); }};
};

}  // namespace etcd::proxy
