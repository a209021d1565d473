// The log line "request stats": what a unary request was and how long it took, with etcd's fields. Values never get into the log.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "api/phases.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/log.h"
#include "rpc/call.h"

namespace etcd::api {

// What kind of request a method takes: how it is counted, and how it is described in the log.
enum class RequestType : std::uint8_t {
  kRange,
  kPut,
  kDeleteRange,
  kTxn,
  kReadonlyTxn,
  kCompaction,
  kLeaseGrant,
  kLeaseRevoke,
  kAlarm,
  kOther
};
inline constexpr std::size_t kRequestTypes = 10;
// The label of etcd_server_request_duration_seconds; "" for kOther, which is not measured.
std::string_view name_of(RequestType type);

// A request that is about to be answered.
struct FinishedRequest {
  const rpc::CallInfo& info;
  std::string_view request;
  const base::RequestProgress& progress;
  RequestType type;
  std::int64_t answered_ns;
  const base::Rope* response;  // It is null after an error, and for a stream.
  const rpc::GrpcStatus& status;
  // The keys that a Range has found, or whether a reading Txn has succeeded; otherwise -1.
  std::int64_t count = -1;

  std::int64_t took_ns() const { return answered_ns - info.started_ns; }
  Phases phases() const;
};

// Returns the number in a field that follows the response's header. It copies no key-values.
std::int64_t leading_number(const base::Rope& response, std::uint32_t field);

class RequestStats {
 public:
  // Requests slower than `warn_after_ns` (0: none) are logged at level warn, all of them at level debug if that is on. Both must outlive it.
  RequestStats(std::int64_t warn_after_ns, base::Clock& clock, base::Logger& logger);

  // Any thread; cheap unless it logs.
  void note(const FinishedRequest& finished) const {
    if (wants(finished.took_ns())) log(finished);
  }

 private:
  bool wants(std::int64_t took_ns) const {
    return logs_all_ || (warn_after_ns_ > 0 && took_ns > warn_after_ns_);
  }
  void log(const FinishedRequest& finished) const;

  std::int64_t warn_after_ns_;
  bool logs_all_;
  base::Clock& clock_;
  base::Logger& logger_;
};


}  // namespace etcd::api
