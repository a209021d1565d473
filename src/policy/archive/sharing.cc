#include "policy/archive/sharing.h"

#include <utility>

#include "archive/catalog.h"

namespace etcd::policy {

namespace {

// A bucket charges for each look.
constexpr std::chrono::seconds kPauseAfterSight{30};
constexpr std::chrono::seconds kPauseAfterFirstMiss{2};
constexpr std::chrono::seconds kPauseAfterFurtherMiss{5};

}  // namespace

// One miss does not count: a network file system may show a new file late.
void ArchiveSharing::look_for(const std::string& folder, std::chrono::nanoseconds now) {
  if (!folder.starts_with(archive::cluster_folder(cluster_)) || folder.contains("..")) return;
  const bool is_new = std::exchange(folder_, folder) != folder;
  if (now < next_look_ && (!is_new || has_missed_)) return;
  const auto found = store_.get(folder + std::string(archive::kBaseDescription));
  if (!found && found.error().code == Errc::kStopped) return;
  const bool has_missed_before = std::exchange(has_missed_, !found);
  next_look_ = now + (found               ? kPauseAfterSight
                      : has_missed_before ? kPauseAfterFurtherMiss
                                          : kPauseAfterFirstMiss);
  if (found) return set(true);
  if (!has_missed_before) return;
  if (is_shared_) {
    log_.warn("this member does not see the files that another one stores in the archive",
              {{"folder", folder}, base::LogField(found.error())});
  }
  set(false);
}

void ArchiveSharing::set(bool is_shared) {
  is_shared_ = is_shared;
  if (std::exchange(is_exported_, true)) return;
  metrics_.gauge_function("etcdpp_archive_shared",
                          "0 if this member does not see the files that another one stores in the "
                          "archive; 1 if it does, or is the only writer.",
                          [this] { return is_shared_ ? 1 : 0; });
}

}  // namespace etcd::policy
