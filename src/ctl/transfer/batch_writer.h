// BatchWriter: combines many changes into few transactions and keeps their order, for make-mirror.
//
// Owner: one command. A transaction never changes a key twice, and stays below the server's limits
// on operations and bytes.
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <utility>

#include "ctl/session.h"

namespace etcd::ctl {

class BatchWriter {
 public:
  // Decides whether a transaction that failed is sent again, though the server may have carried it
  // out.
  using MayRepeat = std::function<bool(const client::Error&)>;
  BatchWriter(client::Client& client, std::size_t max_operations, MayRepeat may_repeat = {})
      : client_(client), max_operations_(max_operations), may_repeat_(std::move(may_repeat)) {}

  // Add a change. If the transaction is full, they write it first.
  cli::Outcome put(client::PutRequest request);
  cli::Outcome del(const std::string& key);
  // Writes the changes that were added since the last write.
  cli::Outcome write();

 private:
  cli::Outcome add(const std::string& key, std::size_t bytes, client::RequestOp operation);

  client::Client& client_;
  const std::size_t max_operations_;
  const MayRepeat may_repeat_;
  client::TxnRequest batch_;
  std::set<std::string> keys_;
  std::size_t bytes_ = 0;
};

}  // namespace etcd::ctl
