// The transactions of the Lock and Election services. Each compares when one key was created.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "client/messages.h"

namespace etcd::api {

client::RequestOp put_op(std::string_view key, std::string_view value, LeaseId lease);
client::RequestOp get_op(std::string_view key);
client::RequestOp delete_op(std::string_view key);
// Gets the key under `prefix` that was created first.
client::RequestOp oldest_op(std::string_view prefix);

// It runs `success` if `key` was created at `created`, where 0 means that the key does not exist.
struct CreatedTxn {
  std::string_view key;
  Revision created;
  std::vector<client::RequestOp> success;
  std::vector<client::RequestOp> failure = {};
};
std::string encode(const CreatedTxn& txn);

// Returns the first key-value of the Range at that place, or an empty one.
client::KeyValue first_kv(const client::TxnResponse& response, std::size_t place);

}  // namespace etcd::api
