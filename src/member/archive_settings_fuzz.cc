// Any bytes are read as a member's report and as saved settings. Both survive being written again.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "member/archive_turn.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::member;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto report = read_archive_report(text)) {
    const auto again = read_archive_report(to_json(ArchiveReport{.settings = report->settings}));
    CHECK(again && again->settings == report->settings, size);
  }
  const SettingsByVoter voters = read_voters(text);
  etcd::base::JsonWriter json;
  write_voters(voters, json.begin_object());
  CHECK(read_voters(json.end_object().take()) == voters, size);
  return 0;
}
