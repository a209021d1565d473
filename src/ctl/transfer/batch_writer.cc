#include "ctl/transfer/batch_writer.h"

#include <algorithm>
#include <utility>

namespace etcd::ctl {

namespace {

constexpr std::size_t kMaxBytes = 1024 * 1024;  // by default, servers accept 1.5 MiB

}  // namespace

cli::Outcome BatchWriter::put(client::PutRequest request) {
  const std::string key = request.key;
  const std::size_t bytes = key.size() + request.value.size();
  client::RequestOp operation;
  operation.request_put = std::move(request);
  return add(key, bytes, std::move(operation));
}

cli::Outcome BatchWriter::del(const std::string& key) {
  client::RequestOp operation;
  operation.request_delete_range.emplace().key = key;
  return add(key, key.size(), std::move(operation));
}

cli::Outcome BatchWriter::add(const std::string& key, std::size_t bytes,
                              client::RequestOp operation) {
  const bool is_full = batch_.success.size() >= max_operations_ || bytes_ + bytes > kMaxBytes;
  if (is_full || keys_.contains(key)) TRY(write());
  batch_.success.push_back(std::move(operation));
  keys_.insert(key);
  bytes_ += bytes;
  return {};
}

cli::Outcome BatchWriter::write() {
  if (batch_.success.empty()) return {};
  const client::TxnRequest batch = std::exchange(batch_, {});
  auto written = client_.call(batch);
  while (!written && may_repeat_ && may_repeat_(written.error())) written = client_.call(batch);
  keys_.clear();
  bytes_ = 0;
  if (!written) return fail(failure_of(written.error()));
  return {};
}

}  // namespace etcd::ctl
