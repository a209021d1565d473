// Options: what the configuration decides for the services, and how they reach the other members.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "base/unique_function.h"
#include "node/peers/ask_peer.h"
#include "rpc/http.h"

namespace etcd::tls {
class Context;
}

namespace etcd::trace {
class Tracer;
}

namespace etcd::api {

class Tokens;
struct RequestRecord;
class RequestSearch;

// Each level includes those before it.
enum class RequestLogLevel : std::uint8_t { kDeletes, kWrites, kAll };

// A feature gate as etcd_server_feature_enabled shows it.
struct Feature {
  std::string name;
  std::string stage;  // "ALPHA", "BETA"
  bool enabled = false;
};

// The connections to the other members. Empty functions: there are no other members.
struct PeerAccess {
  // Since when the member has answered, monotonic; 0: it does not answer. Any thread.
  std::function<std::int64_t(MemberId)> active_since_ns = {};
  // Any thread. `done` runs within the call or on a thread of the connections.
  node::AskPeer ask = {};
};

struct TlsUse {
  std::string name;  // It is "client", "peer" or "peer-dial".
  std::shared_ptr<tls::Context> context;
};

// The bounds of grpc_server_handling_seconds with extensive metrics, for rpc::Options.
inline std::vector<double> handling_buckets() {
  return {0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10};
}

// Runs a job on a thread of its kind, oldest job first, until the Api is destroyed.
using RunElsewhere = std::function<void(base::UniqueFunction<void()> job)>;

struct Options {
  PeerAccess peers = {};
  std::vector<TlsUse> tls_uses = {};  // For /debug/clients.
  bool is_replica = false;            // --replica: as a learner, the member serves all calls.
  bool strict_reconfig_check = true;  // --strict-reconfig-check
  std::size_t max_txn_ops = 128;      // --max-txn-ops
  std::size_t max_request_bytes = 1536 * 1024;      // --max-request-bytes
  std::int64_t request_timeout_ns = 7'000'000'000;  // 5 s and two election timeouts
  std::int64_t election_timeout_ns = 1'000'000'000;
  // --watch-progress-notify-interval; at least 100 ms
  std::int64_t watch_progress_interval_ns = 600'000'000'000;
  bool progress_on_read = true;                // ETCDPP_PROGRESS_ON_READ, see progress_on_read.h
  std::int64_t warn_request_ns = 300'000'000;  // --warning-unary-request-duration; 0: never
  std::int64_t warn_apply_ns = 100'000'000;    // --warning-apply-duration: for reads
  bool extensive_metrics = false;              // --metrics
  std::int64_t corrupt_check_ns = 0;           // --corrupt-check-time; 0: never
  // --compact-hash-check-time, with the feature gate CompactHashCheck; 0: never
  std::int64_t compact_hash_check_ns = 0;
  bool health_stops_on_defragment = false;       // the feature gate StopGRPCServiceOnDefrag
  std::set<std::string> cors = {"*"};            // --cors
  std::set<std::string> host_whitelist = {"*"};  // --host-whitelist
  bool json_gateway = true;                      // --enable-grpc-gateway
  bool trusts_metrics_port = false;              // --trust-metrics-urls
  // Status and /version report it, so that tools can distinguish this server from Go's.
  std::string etcdpp_version = {};
  rpc::HttpHandler pprof = {};  // It serves /debug/pprof/. Without --enable-pprof it is empty.
  // --auth-token and --auth-token-ttl; none: simple tokens with etcd's default time to live
  std::shared_ptr<Tokens> tokens = {};
  int bcrypt_cost = 10;           // --bcrypt-cost
  bool client_cert_auth = false;  // --client-cert-auth: a certificate's common name is a user
  // For long reads, for waiting for pages of the db, for hashing passwords and for verifying the
  // signatures of tokens. None: such work runs on the thread that needs its outcome.
  RunElsewhere read_elsewhere = {};
  RunElsewhere page_in_elsewhere = {};
  RunElsewhere hash_elsewhere = {};
  RunElsewhere verify_elsewhere = {};
  std::size_t read_threads = 2;  // The threads of `read_elsewhere`; at least two.
  // It gets the records for the request log, on any thread. Without --request-log it is empty.
  std::function<void(std::shared_ptr<const RequestRecord>)> log_request = {};
  // It gives the request log to a search until a monotonic time, and then calls `done`, both on
  // another thread. Without --request-log it is empty.
  std::function<void(RequestSearch&, std::int64_t until_ns, base::UniqueFunction<void()> done)>
      search_request_log = {};
  RequestLogLevel request_log_level = RequestLogLevel::kWrites;
  trace::Tracer* tracer = nullptr;        // It is null without --enable-distributed-tracing.
  std::vector<std::string> command_line;  // for /debug/vars
  std::vector<Feature> features;          // for /metrics
  std::string toolchain;                  // for /metrics, where etcd names its Go release
};

}  // namespace etcd::api
