#include "node/retention_storage.h"

#include <string>
#include <variant>

#include "base/data_files.h"
#include "base/whole_file.h"

namespace etcd::node {

// Notes that are lost only delay a compaction, so errors are ignored. A run without a retention
// removes them, since it does not keep them up to date.
AutoCompaction::Storage open_retention_storage(base::FileSystem& files, const NodeOptions& options,
                                               const RetentionOwner& owner, Revision present,
                                               Worker& worker) {
  constexpr std::uint64_t kMaxNotesBytes = std::uint64_t{64} << 10;
  const std::string path = base::join_path(options.disk.snap_folder, data_files::kRetentionNotes);
  if (std::holds_alternative<std::monostate>(options.auto_compaction)) {
    if (files.exists(path)) (void)files.remove(path);
    return {};
  }
  const std::string found = base::read_whole_file(files, path, kMaxNotesBytes).value_or("");
  return {.found = decode_retention_notes(found, owner, present),
          .save = [&files, &worker, path, owner](const RetentionNotes& notes) {
            worker.inbox().push([&files, path, text = encode_retention_notes(owner, notes)] {
              (void)write_retention_notes(files, path, text);
            });
          }};
}

}  // namespace etcd::node
