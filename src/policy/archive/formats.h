// The JSON of GET /archive and of member/archive.json (docs/internals/formats.md#archive).
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "archive/known_writers.h"
#include "base/ids.h"

namespace etcd::policy {

struct ArchiveSettings {
  bool has_key = false;
  std::chrono::milliseconds keep = {};
  std::uint64_t keep_bases = 0;
  bool checks = false;

  friend bool operator==(const ArchiveSettings&, const ArchiveSettings&) = default;
};
using SettingsByVoter = std::map<MemberId, ArchiveSettings>;

// What a member with an archive says about itself.
struct ArchiveReport {
  bool is_writing = false;
  std::int64_t behind_ms = 0;
  archive::WriterList writers = {};
  // The member is fenced and has written before, so the archive may end with a wrong state.
  bool wrote_wrong_state = false;
  // While members differed, the writer may have continued the log of another state.
  std::uint64_t settled_disputes = 0;
  std::string base = {};  // The folder of the copy of the db that its log continues, if it writes.
  std::optional<ArchiveSettings> settings = {};
};
std::string to_json(const ArchiveReport& report);
std::optional<ArchiveReport> read_archive_report(std::string_view json);

// What a member remembers across its restarts.
struct ArchiveNote {
  archive::WriterList writers = {};
  SettingsByVoter voters = {};
  std::string folder = {};       // The archive's directory; empty for a bucket.
  std::string mount_point = {};  // The member has seen the archive's files on this mount.
  bool was_disputed = false;     // The member has stored no base since a dispute.

  friend bool operator==(const ArchiveNote&, const ArchiveNote&) = default;
};
std::string to_json(const ArchiveNote& note);
// An invalid field counts as missing.
ArchiveNote read_archive_note(std::string_view json);

}  // namespace etcd::policy
