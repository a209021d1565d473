#include "client/txn.h"

namespace etcd::client {

Operand<std::string> value_of(Keys keys) {
  return {std::move(keys), CompareTarget::kValue};
}

Operand<std::int64_t> version_of(Keys keys) {
  return {std::move(keys), CompareTarget::kVersion};
}

Operand<std::int64_t> create_revision_of(Keys keys) {
  return {std::move(keys), CompareTarget::kCreate};
}

Operand<std::int64_t> mod_revision_of(Keys keys) {
  return {std::move(keys), CompareTarget::kMod};
}

Operand<std::int64_t> lease_of(Keys keys) {
  return {std::move(keys), CompareTarget::kLease};
}

RangeRequest op::get(const Keys& keys) {
  return {.key = keys.key(), .range_end = keys.range_end()};
}

PutRequest op::put(std::string key, std::string value, std::int64_t lease) {
  return {.key = std::move(key), .value = std::move(value), .lease = lease};
}

DeleteRangeRequest op::del(const Keys& keys) {
  return {.key = keys.key(), .range_end = keys.range_end()};
}

RequestOp Txn::operation_of(RangeRequest request) {
  return {.request_range = std::move(request), .request_txn = {}};
}

RequestOp Txn::operation_of(PutRequest request) {
  return {.request_put = std::move(request), .request_txn = {}};
}

RequestOp Txn::operation_of(DeleteRangeRequest request) {
  return {.request_delete_range = std::move(request), .request_txn = {}};
}

RequestOp Txn::operation_of(Txn nested) {
  RequestOp operation;
  operation.request_txn.push_back(std::move(nested.request_));
  return operation;
}

}  // namespace etcd::client
