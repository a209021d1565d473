#include "api/requests/logged_record.h"

#include <utf8.h>

#include <algorithm>
#include <iterator>
#include <vector>

#include "base/json_reader.h"
#include "base/whole_number.h"

namespace etcd::api {

namespace {

// Reverses base::escaped_text(), and drops the mark of a truncated key.
std::string logged_bytes(std::string_view text) {
  constexpr std::string_view kLetters = "abfnrtv";
  constexpr std::string_view kControls = "\a\b\f\n\r\t\v";
  std::string bytes;
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '\\' || i + 1 == text.size()) {
      bytes += text[i];
      continue;
    }
    const char kind = text[++i];
    const std::size_t digits = kind == 'x' ? 2 : kind == 'u' ? 4 : kind == 'U' ? 8 : 0;
    const auto code = base::whole_number<std::uint32_t>(text.substr(i + 1, digits), 16).value_or(0);
    i += digits;
    if (digits > 2) {
      utf8::unchecked::append(code, std::back_inserter(bytes));
    } else if (digits == 2) {
      bytes += static_cast<char>(code);
    } else {
      bytes += kLetters.contains(kind) ? kControls[kLetters.find(kind)] : kind;
    }
  }
  return std::string(recorded_part(bytes));
}

Status read_bytes(const base::JsonReader& object, std::string_view name, std::string& bytes) {
  TRY(object.read(name, bytes));
  bytes = logged_bytes(bytes);
  return {};
}

Status read_operations(const base::JsonReader& json, RequestRecord& record) {
  TRY_ASSIGN(const auto operations, json.objects("operations"));
  for (const base::JsonReader& object : operations) {
    RecordedOperation& operation = record.operations.emplace_back();
    std::string type;
    TRY(object.read("type", type));
    const auto* const known = std::ranges::find(kOperationNames, type);
    if (known == kOperationNames.end()) return fail(Errc::kInvalid, "unknown operation");
    operation.type = static_cast<RecordedOperation::Type>(known - kOperationNames.begin());
    TRY(read_bytes(object, "key", operation.key));
    TRY(read_bytes(object, "range_end", operation.range_end));
  }
  return json.read("omitted_operations", record.omitted_operations);
}

Status read_deleted_keys(const base::JsonReader& json, LoggedRecord& logged) {
  std::uint64_t count = 0;
  std::vector<std::string> keys;
  std::vector<std::string> bounds;
  TRY(json.read("deleted", count));
  TRY(json.read("deleted_keys", keys));
  TRY(json.read("deleted_between", bounds));
  for (const std::string& key : keys) logged.record.deleted.add(logged_bytes(key));
  logged.has_unnamed_keys = count > keys.size();
  if (bounds.size() != 2) return {};
  logged.lowest = logged_bytes(bounds[0]);
  logged.highest = logged_bytes(bounds[1]);
  return {};
}

}  // namespace

Result<LoggedRecord> parse_logged_record(std::string_view line) {
  TRY_ASSIGN(const auto json, base::JsonReader::parse(line));
  LoggedRecord logged;
  RequestRecord& record = logged.record;
  std::uint64_t port = 0;
  std::string code;
  TRY(json.read("time", logged.time));
  TRY(read_bytes(json, "client", record.client));
  TRY(json.read("host", record.host));
  TRY(json.read("port", port));
  TRY(json.read("method", record.method));
  TRY(json.read("code", code));
  TRY(json.read("outcome_unknown", record.is_outcome_unknown));
  TRY(json.read("revision", record.revision.value));
  TRY(read_operations(json, record));
  TRY(read_deleted_keys(json, logged));
  record.port = static_cast<std::uint16_t>(port);
  if (code != "OK") record.status.code = rpc::GrpcCode::kUnknown;
  return logged;
}

}  // namespace etcd::api
