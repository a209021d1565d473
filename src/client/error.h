// Error: why a request failed. Result<T>: a value or an Error.
#pragma once

#include <cstdint>
#include <string>
#include <tl/expected.hpp>
#include <utility>

namespace etcd::client {

// gRPC's status codes.
enum class Code : std::uint8_t {
  kCanceled = 1,
  kUnknown = 2,
  kInvalidArgument = 3,
  kDeadlineExceeded = 4,
  kNotFound = 5,
  kAlreadyExists = 6,
  kPermissionDenied = 7,
  kResourceExhausted = 8,
  kFailedPrecondition = 9,
  kAborted = 10,
  kOutOfRange = 11,  // the revision is compacted or in the future
  kUnimplemented = 12,
  kInternal = 13,
  kUnavailable = 14,  // a write may or may not have been executed
  kDataLoss = 15,
  kUnauthenticated = 16,
};

// The failures that programs usually handle. Several of them share one Code.
enum class ErrorKind : std::uint8_t {
  kOther,
  kCanceled,
  kClientClosed,
  kTimeout,
  kUnavailable,  // No member could be reached, or the cluster has no leader.
  kCompacted,
  kFutureRevision,
  kKeyNotFound,
  kLeaseNotFound,
  kLeaseExists,
  kNoSpace,
  kTooManyRequests,
  kTooLarge,  // The request has too many bytes or too many operations.
  kAuthFailed,
  kPermissionDenied,
  kSessionLost,
  kLocked,  // Mutex::try_lock() found another owner or waiter.
  kLockLost,
};

struct Error {
  Code code = Code::kUnknown;
  std::string message = {};  // "etcdserver: key not found"
  // The cause of a timeout: "127.0.0.1:2379: connect: connection refused".
  std::string reason = {};

  // The text that etcd's tools print, followed by the reason in brackets.
  std::string text() const;
  ErrorKind kind() const;
  // False if the request was certainly not executed. If true, a write may have been executed, or
  // may still be: read before you send it again.
  bool is_outcome_unknown() const;
};

template <typename T>
using Result = tl::expected<T, Error>;

}  // namespace etcd::client
