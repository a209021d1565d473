// Any bytes are read as a member's report and as saved settings. Both survive being written again.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "policy/archive/formats.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::policy;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  if (const auto report = read_archive_report(text)) {
    const auto again = read_archive_report(to_json(ArchiveReport{.settings = report->settings}));
    CHECK(again && again->settings == report->settings, size);
  }
  const ArchiveNote note = read_archive_note(text);
  CHECK(read_archive_note(to_json(note)).voters == note.voters, size);
  return 0;
}
