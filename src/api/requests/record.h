// RequestRecord: who asked for what, how it ended, and where the time went. The lists of slow
// requests and of deletions, their followers and the request log all share one record.
//
// It never has a value, a password or a token. Its size is bounded by the limits below.
#pragma once

#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/phases.h"
#include "api/requests/deleted_keys.h"
#include "base/ids.h"
#include "rpc/status.h"

namespace etcd::api {

inline constexpr std::size_t kMaxRecordedOperations = 128;

struct RecordedOperation {
  enum class Type : std::uint8_t { kRange, kPut, kDelete, kTxn };

  Type type = Type::kRange;
  std::string key = {};  // It is truncated to kMaxRecordedKeyBytes, like `range_end`.
  std::string range_end = {};
  LeaseId lease = {};
};

// The names of the types in a line of JSON, in their order.
inline constexpr std::array<std::string_view, 4> kOperationNames = {"range", "put", "delete",
                                                                    "txn"};

struct RequestRecord {
  std::int64_t wall_ns = 0;  // The request arrived then.
  std::string client = {};   // The name and the host are empty if no client has asked.
  std::string host = {};
  std::uint16_t port = 0;
  std::string method = {};  // The gRPC method, or an event: "LeaseExpiry", "MemberAdded".

  // A Txn has the operations of the branch that it took. If it failed, it has all its writes.
  std::vector<RecordedOperation> operations = {};
  std::size_t omitted_operations = 0;
  std::optional<bool> succeeded = {};  // It tells the branch of a Txn.
  LeaseId lease = {};
  std::string subject = {};  // It names the user, role, member or revision that the request is for.

  rpc::GrpcStatus status = {};
  bool is_outcome_unknown = false;  // The request has failed, but may still take effect.
  Revision revision = {};           // It is 0 unless the request has changed a key.
  DeletedKeys deleted = {};
  std::size_t request_bytes = 0;
  std::size_t response_bytes = 0;
  Phases phases = {};

  bool has(RecordedOperation::Type type) const;
  // Returns about how much memory the record takes.
  std::size_t bytes() const;
};

using SharedRecord = std::shared_ptr<const RequestRecord>;

// Appends the record as one line of JSON. Clients' text is escaped as by base::escaped_text().
void append_json_line(std::string& out, const RequestRecord& record);
// Appends the line that stands for `count` records that were dropped.
void append_gap_line(std::string& out, std::uint64_t count);

// Selects records. A field that is not set selects all.
struct RecordFilter {
  std::optional<std::string> client = {};  // It is a name, a host, or "name@host".
  std::optional<std::string> key = {};
  bool is_prefix = false;

  // Whether the request is the client's, and names or has deleted the key.
  bool matches(const RequestRecord& record) const;
  // Whether the request is the client's, and has or may have deleted the key.
  bool matches_deletion(const RequestRecord& record) const;
  // Whether the request is the client's, and has or may have written or deleted the key.
  bool matches_change(const RequestRecord& record) const;
};

}  // namespace etcd::api
