// Requests come from clients and entries from other members: every decoder and every check on any bytes.
#include <cstdint>
#include <string_view>
#include <variant>

#include "apply/check.h"
#include "apply/fields.h"
#include "apply/legacy_request.h"
#include "apply/request.h"
#include "base/check.h"
#include "base/proto_fields.h"

namespace {

bool lies_in(std::string_view part, std::string_view whole) {
  return part.empty() || (part.data() >= whole.data() && part.data() + part.size() <= whole.data() + whole.size());
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::apply;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  if (const auto range = decode_range(bytes)) (void)check_range_stream(*range);
  if (const auto put = decode_put(bytes)) {
    CHECK(lies_in(put->key, bytes) && lies_in(put->value, bytes));
    (void)check_put(*put);
  }
  if (const auto del = decode_delete_range(bytes)) (void)check_delete_range(*del);
  const auto survey = survey_txn(bytes, 128);
  CHECK(survey.has_value() == decode_txn(bytes).has_value());
  if (const auto txn = decode_txn(bytes)) {
    CHECK(!txn->parts.empty());
    CHECK(survey->quota_cost == quota_cost(*txn) && survey->ops == txn->ops.size());
    (void)check_overlaps(*txn);
    (void)txn->is_serializable();
  }
  (void)etcd::base::from_proto<CompactionRequest>(bytes);
  (void)etcd::base::from_proto<LeaseGrantRequest>(bytes);
  (void)etcd::base::from_proto<LeaseCheckpointRequest>(bytes);
  (void)etcd::base::from_proto<AlarmRequest>(bytes);
  // A v2 method without a path also decodes as an unknown request, which stops the member.
  const auto entry = decode_internal(bytes);
  const bool is_known = entry && !std::holds_alternative<std::monostate>(entry->request);
  CHECK(!is_known || !decode_legacy_request(bytes));
  return 0;
}
