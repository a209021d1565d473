#include "node/applying/slow_entry.h"

#include <string>

#include "apply/request.h"
#include "apply/request_text.h"
#include "base/go_text.h"

namespace etcd::node {

namespace {

std::string took(std::int64_t ns) { return base::format_duration(base::Duration(ns)); }

// What was asked, what was answered, and the error if there is one.
void append_outcome(const SlowEntry& slow, base::Logger::Fields& fields) {
  const auto request = apply::decode_internal(slow.entry.data.view());
  const auto& reply = slow.applied.reply;
  const bool has_response = reply && reply->response;
  const std::string size = has_response ? "size:" + std::to_string(reply->response->size()) : "";
  fields.emplace_back("request", request ? apply::describe(*request) : std::string());
  fields.emplace_back("response", size);
  if (reply && !reply->response) fields.emplace_back(reply->response.error());
}

}  // namespace

base::Logger::Fields describe(const SlowEntry& slow) {
  base::Logger::Fields fields = {{"took", took(slow.took_ns)},
                                 {"expected-duration", took(slow.expected_ns)},
                                 {"prefix", ""}};
  append_outcome(slow, fields);
  return fields;
}

base::Logger::Fields describe_refused(const SlowEntry& refused) {
  base::Logger::Fields fields = {{"took", took(refused.took_ns)}};
  append_outcome(refused, fields);
  return fields;
}

}  // namespace etcd::node
