// The errors that the library produces itself.
#pragma once

#include <string>
#include <utility>

#include "client/error.h"

namespace etcd::client {

inline constexpr const char* kClientClosedText = "etcdpp: the client is closed";
inline constexpr const char* kSessionLostText = "etcdpp: the session is lost";
inline constexpr const char* kLockedText = "etcdpp: the lock has another owner";
inline constexpr const char* kLockLostText = "etcdpp: the lock is lost";

namespace errors {

inline Error canceled() {
  return {Code::kCanceled, "context canceled"};
}
inline Error timed_out(std::string reason = {}) {
  return {Code::kDeadlineExceeded, "context deadline exceeded", std::move(reason)};
}
inline Error malformed() {
  return {Code::kInternal, "malformed answer"};
}
inline Error client_closed() {
  return {Code::kCanceled, kClientClosedText};
}
inline Error session_lost(std::string reason) {
  return {Code::kNotFound, kSessionLostText, std::move(reason)};
}
inline Error locked() {
  return {Code::kAlreadyExists, kLockedText};
}
inline Error lock_lost(std::string reason) {
  return {Code::kNotFound, kLockLostText, std::move(reason)};
}

// True if the same request may succeed later without any change.
inline bool is_transient(const Error& error) {
  const ErrorKind kind = error.kind();
  return kind == ErrorKind::kTimeout || kind == ErrorKind::kUnavailable ||
         kind == ErrorKind::kCanceled || kind == ErrorKind::kTooManyRequests ||
         error.code == Code::kInternal;
}

}  // namespace errors
}  // namespace etcd::client
