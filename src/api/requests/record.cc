#include "api/requests/record.h"

#include <algorithm>

#include "base/escaped_text.h"
#include "base/json_writer.h"
#include "base/time_text.h"
#include "cluster/member.h"

namespace etcd::api {

namespace {

std::string recorded_key_text(std::string_view key) {
  return base::escaped_text(key) + (key.size() == kMaxRecordedKeyBytes ? "..." : "");
}

void write_lease(base::JsonWriter& json, LeaseId lease) {
  if (lease == LeaseId(0)) return;
  const std::string digits = cluster::to_hex(static_cast<std::uint64_t>(lease.value));
  json.field("lease", std::string(16 - digits.size(), '0') + digits);
}

void append_operations(base::JsonWriter& json, const std::vector<RecordedOperation>& operations) {
  json.begin_array();
  for (const RecordedOperation& operation : operations) {
    json.begin_object();
    json.field("type", kOperationNames[static_cast<std::size_t>(operation.type)]);
    json.field_if("key", recorded_key_text(operation.key));
    json.field_if("range_end", recorded_key_text(operation.range_end));
    write_lease(json, operation.lease);
    json.end_object();
  }
  json.end_array();
}

void write_times(base::JsonWriter& json, const Phases& phases) {
  const auto microseconds = [](std::chrono::nanoseconds time) {
    return static_cast<std::uint64_t>(time / std::chrono::microseconds(1));
  };
  json.field("took_us", microseconds(phases.total()));
  json.field("turn_us", microseconds(phases.turn));
  json.field("raft_us", microseconds(phases.raft));
  json.field("queue_us", microseconds(phases.queue));
  json.field("work_us", microseconds(phases.work));
}

void write_outcome(base::JsonWriter& json, const RequestRecord& record) {
  json.field("code", rpc::name_of(record.status.code));
  json.field_if("error", base::escaped_text(record.status.message));
  json.field_if("outcome_unknown", record.is_outcome_unknown);
  if (record.succeeded) json.field("succeeded", *record.succeeded);
  if (record.revision.value > 0)
    json.field("revision", static_cast<std::uint64_t>(record.revision.value));
  if (record.deleted.count() == 0) return;
  json.field("deleted", record.deleted.count());
  std::vector<std::string> keys;
  for (const std::string& key : record.deleted.first_keys()) keys.push_back(recorded_key_text(key));
  json.field("deleted_keys", keys);
  if (record.deleted.count() == keys.size()) return;
  keys = {recorded_key_text(record.deleted.lowest()), recorded_key_text(record.deleted.highest())};
  json.field("deleted_between", keys);
}

// The filter may have the client as `etcdctl requests` prints it, with its port.
bool is_of_client(const RecordFilter& filter, const RequestRecord& record) {
  if (!filter.client || filter.client == record.client) return true;
  std::string_view address = *filter.client;
  if (address.starts_with(record.client + "@")) address.remove_prefix(record.client.size() + 1);
  const std::string port = ":" + std::to_string(record.port);
  return address == record.host || address == record.host + port ||
         address == "[" + record.host + "]" + port;
}

bool names_key(const RecordFilter& filter, const RecordedOperation& operation) {
  const std::string_view key = recorded_part(*filter.key);
  if (filter.is_prefix ? operation.key.starts_with(key) : operation.key == key) return true;
  const bool has_no_end = operation.range_end == std::string_view("\0", 1);
  return operation.key <= key && (has_no_end || key < operation.range_end);
}

bool has_deleted_key(const RecordFilter& filter, const RequestRecord& record) {
  return filter.is_prefix ? record.deleted.has_prefix(*filter.key)
                          : record.deleted.has(*filter.key);
}

}  // namespace

bool RequestRecord::has(RecordedOperation::Type type) const {
  return std::ranges::contains(operations, type, &RecordedOperation::type);
}

std::size_t RequestRecord::bytes() const {
  std::size_t sum = sizeof(*this) + client.size() + host.size() + subject.size() +
                    status.message.size() + deleted.bytes();
  for (const RecordedOperation& operation : operations)
    sum += sizeof(operation) + operation.key.size() + operation.range_end.size();
  return sum;
}

void append_json_line(std::string& out, const RequestRecord& record) {
  base::JsonWriter json;
  json.begin_object();
  json.field("time", base::utc_time(record.wall_ns));
  json.field_if("client", base::escaped_text(record.client));
  json.field_if("host", record.host);
  if (record.port != 0) json.field("port", record.port);
  json.field("method", record.method);
  if (!record.operations.empty()) {
    json.key("operations");
    append_operations(json, record.operations);
  }
  if (record.omitted_operations > 0) json.field("omitted_operations", record.omitted_operations);
  write_lease(json, record.lease);
  json.field_if("subject", base::escaped_text(record.subject));
  write_outcome(json, record);
  json.field("request_bytes", record.request_bytes);
  json.field("response_bytes", record.response_bytes);
  write_times(json, record.phases);
  out.append(json.end_object().str()).push_back('\n');
}

void append_gap_line(std::string& out, std::uint64_t count) {
  out += "{\"dropped\":" + std::to_string(count) + "}\n";
}

bool RecordFilter::matches(const RequestRecord& record) const {
  if (!is_of_client(*this, record)) return false;
  return !key || has_deleted_key(*this, record) ||
         std::ranges::any_of(record.operations, [&](const RecordedOperation& operation) {
           return operation.type != RecordedOperation::Type::kTxn && names_key(*this, operation);
         });
}

bool RecordFilter::matches_deletion(const RequestRecord& record) const {
  if (!is_of_client(*this, record)) return false;
  if (!key || has_deleted_key(*this, record)) return true;
  if (!record.is_outcome_unknown) return false;
  // The record of a revoke does not say which keys its lease had.
  return record.method == "LeaseRevoke" ||
         std::ranges::any_of(record.operations, [&](const RecordedOperation& operation) {
           return operation.type == RecordedOperation::Type::kDelete && names_key(*this, operation);
         });
}

bool RecordFilter::matches_change(const RequestRecord& record) const {
  if (record.revision.value == 0 && !record.is_outcome_unknown) return false;
  if (!is_of_client(*this, record)) return false;
  const bool deletes = record.deleted.count() > 0 || record.method == "LeaseRevoke" ||
                       record.has(RecordedOperation::Type::kDelete);
  return (deletes && matches_deletion(record)) || record.omitted_operations > 0 ||
         std::ranges::any_of(record.operations, [&](const RecordedOperation& operation) {
           return operation.type == RecordedOperation::Type::kPut &&
                  (!key || names_key(*this, operation));
         });
}

}  // namespace etcd::api
