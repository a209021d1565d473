#include "server/repair/repair_options.h"

#include <filesystem>
#include <functional>
#include <random>

#include "server/lifecycle/first_data.h"
#include "server/lifecycle/wanted_members.h"
#include "server/repair/archive_source.h"
#include "server/repair/restart.h"

namespace etcd::server {

namespace {

// After an error the count is the highest number, and the attempt to write decides.
std::uint64_t free_bytes_in(const std::string& directory) {
  std::error_code error;
  return std::filesystem::space(directory, error).available;
}

}  // namespace

// With --force-new-cluster nothing is repaired: a restart would force a new cluster once more, and
// split the one that has grown from it.
node::RepairOptions repair_options(const Config& config, base::FileSystem& files,
                                   base::Metrics& metrics, base::Logger& logger) {
  std::random_device random;
  const bool is_forced = config.maintenance.force_new_cluster;
  node::RepairOptions options{
      .is_enabled = config.repair.mode != "never" && !is_forced,
      .join = is_forced ? Texts() : base::to_strings(config.repair.join),
      .peer_urls = base::to_strings(config.cluster.initial_advertise_peer_urls),
      .may_found = may_begin_cluster(config),
      .remove_absent_after = config.repair.remove_absent_after,
      .expects_removals =
          config.repair.remove_absent_after > Duration(0) || config.lifecycle.shrink_on_stop,
      .is_unwanted = std::bind_front(is_unwanted, std::cref(config), std::ref(files)),
      .process = std::uint64_t{random()} << 32 | random() | 1,
      .free_bytes = free_bytes_in,
      .metrics = &metrics};
  // The leader removes unwanted members even if no other absence is too long.
  const bool has_list = config.lifecycle.shrink_on_stop && !config.lifecycle.flags_dir.empty();
  if (has_list && options.remove_absent_after == Duration(0))
    options.remove_absent_after = Duration::max();
  if (options.is_enabled) options.restart = restart_process;
  if (!options.is_enabled || config.archive.to.empty()) return options;
  options.write_db_from_archive = [&config, &files, &logger](const std::string& path,
                                                             std::mutex& wal_mutex) {
    return write_db_from_archive(config, files, path, wal_mutex, logger);
  };
  if (config.repair.mode != "lossy") return options;
  options.restore_from_archive = [&config, &files, &logger] {
    return restore_member_from_archive(config, files, logger);
  };
  return options;
}

}  // namespace etcd::server
