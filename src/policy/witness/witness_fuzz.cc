// The note and the messages: what is accepted must survive being written and read again.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "policy/witness/messages.h"
#include "policy/witness/note.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::policy;
  const std::string_view json(reinterpret_cast<const char*>(data), size);
  if (const auto note = parse_witness_note(json))
    CHECK(parse_witness_note(witness_note_json(*note)) == *note);
  if (const auto request = parse_witness_request(json))
    CHECK(parse_witness_request(witness_request_json(*request)) == *request);
  if (const auto reply = parse_witness_reply(json))
    CHECK(parse_witness_reply(witness_reply_json(*reply)) == *reply);
  if (const auto report = report_in_denial(json))
    CHECK(report_in_denial(denial_json(*report)) == *report);
  return 0;
}
