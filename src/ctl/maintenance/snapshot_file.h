// SnapshotFile: writes a snapshot to PATH.part, and renames that to PATH once it is complete,
// verified and durable. After a failure, PATH is unchanged. If another process is writing to
// PATH.part, this one takes PATH.2.part: both save a whole snapshot, and the last one stays.
//
// Format: the database, followed by the 32 bytes of its SHA-256. The server sends this digest, or
// the CRC-32C of each part: then this class verifies the parts and computes the digest itself.
// Owner: one command.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/parallel_sha256.h"
#include "base/steady_write_back.h"
#include "client/messages.h"

namespace etcd::ctl {

class SnapshotFile {
 public:
  // Creates PATH.part.
  static Result<std::unique_ptr<SnapshotFile>> create(const std::string& path);
  // Removes PATH.part if finish() did not succeed.
  ~SnapshotFile();
  SnapshotFile(const SnapshotFile&) = delete;
  SnapshotFile& operator=(const SnapshotFile&) = delete;

  // Errors: kCorrupt if the part's checksum is wrong; those of the file system.
  Status append(const client::SnapshotResponse& part);
  // Errors: kCorrupt if the digest is wrong, or if something is missing.
  Status finish();
  // What finish() could not do, although the file is complete.
  const std::vector<std::string>& warnings() const { return warnings_; }
  std::uint64_t size() const { return size_; }
  const std::string& part_path() const { return part_path_; }

 private:
  explicit SnapshotFile(std::string path);
  Result<std::unique_ptr<base::File>> open_part();
  Status check(const client::SnapshotResponse& part);
  Status check_size() const;
  Status write_db();
  Status write_digest();
  Status write(std::string_view bytes);

  const std::string path_;
  std::string part_path_;
  std::unique_ptr<base::FileSystem> files_;
  std::unique_ptr<base::File> part_;
  std::optional<base::SteadyWriteBack> write_back_;  // of part_
  std::uint64_t size_ = 0;
  std::uint64_t written_ = 0;
  std::uint64_t missing_ = 0;            // bytes, according to the last part
  std::string waiting_;                  // to be written; its last 32 bytes may be the digest
  std::optional<std::uint32_t> crc32c_;  // of all parts, if the server sends it
  base::ParallelSha256 digest_;
  std::vector<std::string> warnings_;
};

}  // namespace etcd::ctl
