#include "node/duties/retention_notes.h"

#include <cstdint>

#include "base/crc32c.h"
#include "base/url.h"
#include "base/whole_number.h"
#include "cluster/member.h"

namespace etcd::node {

namespace {

// With a higher age, times in nanoseconds could overflow.
constexpr std::chrono::years kMaxNoteAge(100);

std::string head_of(const RetentionOwner& owner) {
  return "1 " + cluster::to_hex(owner.cluster) + " " + cluster::to_hex(owner.member);
}

}  // namespace

std::string encode_retention_notes(const RetentionOwner& owner, const RetentionNotes& notes) {
  std::string line = head_of(owner);
  for (const RetentionNote& note : notes)
    line += "," + std::to_string(note.revision.value) + " " + std::to_string(note.age.count());
  return line + "\n" + cluster::to_hex(base::crc32c(0, line)) + "\n";
}

RetentionNotes decode_retention_notes(std::string_view text, const RetentionOwner& owner,
                                      Revision present) {
  const auto lines = base::split(text, '\n');
  if (lines.size() < 2 || lines[1] != cluster::to_hex(base::crc32c(0, lines[0]))) return {};
  const auto parts = base::split(lines[0], ',');
  if (parts.empty() || parts.front() != head_of(owner)) return {};
  RetentionNotes notes;
  for (std::size_t i = 1; i < parts.size(); ++i) {
    const auto words = base::split(parts[i], ' ');
    if (words.size() != 2) return {};
    const auto revision = base::whole_number<std::int64_t>(words[0]);
    const std::chrono::milliseconds age(base::whole_number<std::int64_t>(words[1]).value_or(-1));
    if (!revision || *revision < 0 || age.count() < 0 || age > kMaxNoteAge) return {};
    if (!notes.empty() && (Revision(*revision) < notes.back().revision || age > notes.back().age))
      return {};
    if (Revision(*revision) > present) break;
    notes.push_back({.revision = Revision(*revision), .age = age});
  }
  return notes;
}

Status write_retention_notes(base::FileSystem& files, const std::string& path,
                             std::string_view text) {
  TRY_ASSIGN(const auto file, files.open(path, base::OpenMode::kCreate));
  TRY(file->pwrite(0, text));
  return file->truncate(text.size());
}

}  // namespace etcd::node
