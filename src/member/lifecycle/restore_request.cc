#include "member/lifecycle/restore_request.h"

#include <cstdint>

#include "cluster/member.h"
#include "text/typed_time.h"

namespace etcd::member {

namespace {

// A snapshot ends with its SHA-256. Opening a pipe would consume it, so a pipe has only its path.
std::string identify_snapshot(base::FileSystem& files, const std::string& path) {
  std::string digest(32, '\0');
  const std::uint64_t size = files.file_size(path).value_or(0);
  if (size < digest.size()) return "path " + path;
  const auto file = files.open(path, base::OpenMode::kRead);
  const bool is_read = file && (*file)->pread(size - digest.size(), digest.data(), digest.size());
  return is_read ? "snapshot " + digest : "path " + path;
}

// A relative time means another moment at each start, but is the same request.
std::string identify_state(const archive::Target& target, const std::string& typed) {
  if (const auto ago = text::parse_ago(typed)) return "ago " + std::to_string(ago->count());
  if (target.time_ms) return "time " + std::to_string(*target.time_ms);
  return target.revision ? "revision " + std::to_string(target.revision->value) : "newest";
}

}  // namespace

Result<archive::Target> restore_target(const LifecycleConfig& flags) {
  TRY_ASSIGN(archive::Target target, archive::parse_target(flags.restore_to));
  if (flags.restore_history.empty()) return target;
  target.history = cluster::parse_hex_id(flags.restore_history);
  if (!target.history) return fail(Errc::kInvalid, "--restore-history is not a hexadecimal id");
  return target;
}

Result<std::optional<std::string>> identify_request(const Config& config, base::FileSystem& files) {
  const LifecycleConfig& flags = config.lifecycle;
  if (flags.restore_from.empty()) return std::nullopt;
  const std::string token = config.cluster.initial_cluster_token + "\n";
  if (flags.restore_from != config::kFromArchive)
    return token + identify_snapshot(files, flags.restore_from);
  TRY_ASSIGN(const archive::Target target, restore_target(flags));
  if (target.is_newest() && !target.history) return std::nullopt;
  return token + identify_state(target, flags.restore_to) +
         (target.history ? " of " + cluster::to_hex(*target.history) : "");
}

}  // namespace etcd::member
