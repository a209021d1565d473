// KvService: serves reads from the cache or from a shared call, and forwards writes.
//
// Only serializable reads without a token are answered from the cache, because etcd must check the
// permissions of each request that has one. A response is not cached if it is older than a write
// that the proxy has seen, or if a write with an unknown outcome may still be committed.
//
// Owner: the proxy, on its loop.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/metrics.h"
#include "client/messages.h"
#include "proxy/changed_keys.h"
#include "proxy/read_cache.h"
#include "proxy/shared_calls.h"
#include "proxy/upstream.h"
#include "rpc/client_memory.h"
#include "rpc/service.h"

namespace etcd::proxy {

class KvService {
 public:
  struct Options {
    // No response is older than an earlier one (--experimental-serializable-ordering).
    bool orders_reads = false;
    std::shared_ptr<base::MemoryBudget> memory = std::make_shared<base::MemoryBudget>();
  };

  // The references must outlive it.
  KvService(Upstream& upstream, const Options& options, base::Metrics& metrics);
  void register_methods(rpc::ServiceTable& services);
  // Forwards a call that may change any cached response, and empties the cache.
  void forward_and_clear_cache(const client::Method& method, rpc::UnaryCall call);

 private:
  using Reservation = std::unique_ptr<rpc::ClientCharge>;

  void range(rpc::UnaryCall call, Reservation reserved = nullptr);
  void reserve(rpc::UnaryCall call, rpc::MemoryQueue& queue, std::size_t bytes);
  void finish_range(rpc::UnaryCall call, Reservation reserved, Upstream::Answer answer);
  const base::SharedBytes* find_cached(const std::string& cache_key);
  void read(Upstream::CallId id, const client::RangeRequest& request, Upstream::Request forwarded,
            Upstream::OnAnswer on_answer);
  void read_in_order(Upstream::CallId id, client::RangeRequest request, Upstream::Request forwarded,
                     Upstream::OnAnswer on_answer);
  void read_alone(rpc::UnaryCall call);
  void write(client::Method method, rpc::UnaryCall call, ChangedKeys keys);
  void note_write(const Upstream::Answer& answer);
  std::int64_t real_time_ns();
  void update_size();

  Upstream& upstream_;
  const Options options_;
  SharedCalls reads_{[this](SharedCalls::Id call) { upstream_.cancel(call); }};
  ReadCache cache_;
  base::MemoryCharge cache_charge_{options_.memory, base::MemoryKind::kCache};
  rpc::MemoryQueue lists_{upstream_.loop(), base::MemoryKind::kLargeRequests};
  rpc::MemoryQueue retries_{upstream_.loop(), base::MemoryKind::kAnswers};
  std::int64_t newest_revision_ = 0;  // It is tracked only if reads are ordered.
  std::int64_t written_revision_ = 0;
  std::int64_t in_doubt_until_ns_ = 0;
  base::Gauge keys_, hits_, misses_;
};

}  // namespace etcd::proxy
