#include "client/error.h"

#include <string_view>

#include "client/own_errors.h"
#include "rpc/status.h"

namespace etcd::client {

namespace {

struct KnownText {
  std::string_view text;
  ErrorKind kind;
};

// A watch's error has a status before the text, and errors of size have numbers after it.
constexpr KnownText kKnownTexts[] = {
    {kClientClosedText, ErrorKind::kClientClosed},
    {kSessionLostText, ErrorKind::kSessionLost},
    {kLockedText, ErrorKind::kLocked},
    {kLockLostText, ErrorKind::kLockLost},
    {"session expired", ErrorKind::kSessionLost},
    {"etcdserver: mvcc: required revision has been compacted", ErrorKind::kCompacted},
    {"etcdserver: mvcc: required revision is a future revision", ErrorKind::kFutureRevision},
    {"etcdserver: key not found", ErrorKind::kKeyNotFound},
    {"etcdserver: requested lease not found", ErrorKind::kLeaseNotFound},
    {"etcdserver: lease already exists", ErrorKind::kLeaseExists},
    {"etcdserver: mvcc: database space exceeded", ErrorKind::kNoSpace},
    {"etcdserver: too many requests", ErrorKind::kTooManyRequests},
    {"etcdserver: request is too large", ErrorKind::kTooLarge},
    {"etcdserver: too many operations in txn request", ErrorKind::kTooLarge},
    {"etcdserver: request timed out", ErrorKind::kTimeout},
    {"etcdserver: authentication failed", ErrorKind::kAuthFailed},
    {"etcdserver: invalid auth token", ErrorKind::kAuthFailed},
    {"etcdserver: user name is empty", ErrorKind::kAuthFailed},
};

}  // namespace

ErrorKind Error::kind() const {
  for (const KnownText& known : kKnownTexts) {
    if (message.find(known.text) != std::string::npos) return known.kind;
  }
  // With "grpc: " before it, the text may be about the response to a write that was executed.
  if (message.starts_with("trying to send message larger than max")) return ErrorKind::kTooLarge;
  switch (code) {
    case Code::kCanceled: return ErrorKind::kCanceled;
    case Code::kDeadlineExceeded: return ErrorKind::kTimeout;
    case Code::kUnavailable: return ErrorKind::kUnavailable;
    case Code::kUnauthenticated: return ErrorKind::kAuthFailed;
    case Code::kPermissionDenied: return ErrorKind::kPermissionDenied;
    default: return ErrorKind::kOther;
  }
}

bool Error::is_outcome_unknown() const {
  switch (code) {
    case Code::kCanceled:
    case Code::kUnknown:
    case Code::kDeadlineExceeded:
    case Code::kInternal:
    case Code::kUnavailable:
    case Code::kDataLoss: return true;
    // etcd executes the write that exceeds the quota, and still reports that there is no space.
    case Code::kResourceExhausted:
      return kind() != ErrorKind::kTooManyRequests && kind() != ErrorKind::kTooLarge;
    default: return false;
  }
}

std::string Error::text() const {
  const bool speaks_for_itself =
      message.starts_with("etcdserver: ") || message.starts_with("rpc error: ") ||
      message.starts_with("etcdpp: ") || code == Code::kDeadlineExceeded || code == Code::kCanceled;
  std::string text = message;
  if (!speaks_for_itself || message.empty()) {
    const auto name = rpc::name_of(static_cast<rpc::GrpcCode>(code));
    text = "rpc error: code = " + std::string(name) + " desc = " + message;
  }
  return reason.empty() ? text : text + " (" + reason + ")";
}

}  // namespace etcd::client
