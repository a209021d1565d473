#include "api/concurrency/txn.h"

#include <utility>

#include "base/wire.h"
#include "client/encoding.h"

namespace etcd::api {

client::RequestOp put_op(std::string_view key, std::string_view value, LeaseId lease) {
  return {{}, client::PutRequest{std::string(key), std::string(value), lease.value}, {}, {}};
}

client::RequestOp get_op(std::string_view key) {
  return {client::RangeRequest{std::string(key), {}}, {}, {}, {}};
}

client::RequestOp delete_op(std::string_view key) {
  return {{}, {}, client::DeleteRangeRequest{std::string(key), {}}, {}};
}

client::RequestOp oldest_op(std::string_view prefix) {
  const client::RangeRequest oldest{.key = std::string(prefix),
                                    .range_end = client::end_of_prefix(prefix),
                                    .limit = 1,
                                    .sort_order = client::SortOrder::kAscend,
                                    .sort_target = client::SortTarget::kCreate};
  return {oldest, {}, {}, {}};
}

// Go writes the revision even if it is 0, because it is the member of a oneof.
std::string encode(const CreatedTxn& txn) {
  std::string compare;
  base::WireWriter fields(compare);
  fields.varint(2, std::to_underlying(client::CompareTarget::kCreate));
  fields.bytes_if(3, txn.key);
  fields.int64(5, txn.created.value);
  std::string out;
  base::WireWriter(out).bytes(1, compare);
  return out + client::encode(client::TxnRequest{{}, txn.success, txn.failure});
}

client::KeyValue first_kv(const client::TxnResponse& response, std::size_t place) {
  if (place >= response.responses.size()) return {};
  const auto& range = response.responses[place].response_range;
  return range && !range->kvs.empty() ? range->kvs.front() : client::KeyValue();
}

}  // namespace etcd::api
