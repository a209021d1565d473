#include "member/archive_side.h"

#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <thread>
#include <utility>

#include "base/disk_of.h"
#include "base/random_number.h"
#include "member/archive_mount.h"
#include "member/startup.h"
#include "node/disk_space/spare_space.h"
#include "s3/open_archive.h"

namespace etcd::member {

namespace {

constexpr std::int64_t kLastFilesNs = 3'000'000'000;

// Confirms the present mount if it has files of the cluster. Returns false if the expected mount is
// missing. It may hang.
bool look_at_mount(archive::MountGuard& guard, ClusterId cluster) {
  const auto point = guard.check();
  if (!point) return false;
  std::error_code ignored;
  const std::string files = base::join_path(guard.folder(), archive::cluster_folder(cluster));
  if (std::filesystem::exists(files, ignored) && guard.check().value_or("") == *point)
    guard.confirm(*point);
  return true;
}

}  // namespace

Result<std::unique_ptr<ArchiveSide>> ArchiveSide::open(const Config& config,
                                                       base::FileSystem& files,
                                                       base::Metrics& metrics, base::Clock& clock,
                                                       base::Logger& log) {
  const std::string& to = config.archive.to;
  if (to.empty()) return nullptr;
  if (config.archive.interval.count() <= 0 || config.archive.base_interval.count() <= 0)
    return fail(Errc::kInvalid, "--archive-interval and --archive-base-interval must be above 0");
  std::unique_ptr<ArchiveSide> side(new ArchiveSide(config, files, metrics, clock, log));
  TRY(side->open_stores());
  side->note_ = policy::load_archive_note(files, paths_of(config), log);
  return side;
}

// This touches no folder: a folder may hang.
Status ArchiveSide::open_stores() {
  mount_ = guard_archive_mount(config_, files_);
  const auto variable = [](const char* name) -> const char* { return std::getenv(name); };
  for (std::unique_ptr<archive::Store>* store : {&log_store_, &work_store_}) {
    const auto detach = [&](std::unique_ptr<base::FileSystem> files,
                            std::unique_ptr<archive::Store> folder) {
      auto detached = std::make_unique<DetachedStore>(std::move(files), std::move(folder),
                                                      DetachedStore::Timeouts());
      work_folder_ = detached.get();
      return detached;
    };
    const s3::ArchivePlace place{config_.archive.to, config_.archive.key_file, detach, mount_};
    TRY_ASSIGN(*store, s3::open_archive(place, {{variable, files_}, clock_, log_}));
  }
  return {};
}

// A member that stands by learns the mount, too: the mount may be gone when that member takes over.
void ArchiveSide::look_at_folder(ClusterId cluster) {
  if (work_folder_ == nullptr) return;
  const std::string before = mount_->confirmed();
  const auto is_mounted =
      work_folder_->ask([mount = mount_, cluster] { return look_at_mount(*mount, cluster); });
  if (mount_->confirmed() != before) log_thread_.wakeup().notify();  // That thread saves it.
  if (!is_mounted.value_or(false) || std::exchange(has_compared_disks_, true)) return;
  const std::string& to = config_.archive.to;
  const std::string& data_dir = config_.member.data_dir;
  const auto is_same =
      work_folder_->ask([to, data_dir] { return base::disk_of(to) == base::disk_of(data_dir); });
  if (!is_same.value_or(false)) return;
  log_.warn("the archive is on the same disk as the data directory, and is lost with it",
            {{"archive-to", to}, {"data-dir", data_dir}});
}

void ArchiveSide::start(node::LocalNode& node) {
  const config::ArchiveConfig& flags = config_.archive;
  const datadir::Paths paths = paths_of(config_);
  const auto has_free_space = [this, paths](std::uint64_t bytes) {
    const std::uint64_t db_bytes = files_.file_size(paths.db).value_or(0);
    return node::can_spare_in(paths.snap, {.bytes = bytes, .db_bytes = db_bytes}).value_or(false);
  };
  // Everybody may read the note, so that the service's user still can after a start as root.
  const auto open_note_to_all = [path = paths.archive_writers()] {
    namespace fs = std::filesystem;
    std::error_code ignored;
    fs::permissions(path, fs::perms::group_read | fs::perms::others_read, fs::perm_options::add,
                    ignored);
  };
  stage_ = std::make_unique<policy::ArchiveStage>(
      node,
      policy::ArchiveStage::Options{
          .paths = paths,
          .note = std::move(note_),
          .settings = {.has_key = !flags.key_file.empty(),
                       .keep = std::chrono::duration_cast<std::chrono::milliseconds>(flags.keep),
                       .keep_bases = flags.keep_bases,
                       .checks = flags.check},
          .interval = flags.interval,
          .base_interval = flags.base_interval},
      policy::ArchiveStage::Dependencies{
          .log_store = *log_store_,
          .work_store = *work_store_,
          .files = files_,
          .metrics = metrics_,
          .clock = clock_,
          .log = log_,
          .ask_peer = node.options().ask_peer,
          .new_writer_id = [] { return static_cast<std::uint32_t>(base::random_number()); },
          .wake = [this] { log_thread_.wakeup().notify(); },
          .wake_work = [this] { work_thread_.wakeup().notify(); },
          .has_free_space = has_free_space,
          .may_continue = [this] { return is_stopping_ ? fail(Errc::kStopped) : Status(); },
          .give_way = [] { std::this_thread::yield(); },
          .after_save = open_note_to_all,
          .mount = mount_.get()});
  is_started_.store(true);
  log_thread_.add([this](std::int64_t now_ns) { return stage_->step(now_ns); });
  work_thread_.add([this, cluster = node.status().cluster_id](std::int64_t now_ns) {
    const std::int64_t next_ns = stage_->step_work(now_ns);
    look_at_folder(cluster);
    return next_ns;
  });
  log_thread_.start();
  work_thread_.start();
}

rpc::HttpHandler ArchiveSide::with_page(rpc::HttpHandler others) {
  return
      [this, others = std::move(others)](rpc::HttpRequest request, rpc::HttpResponder responder) {
        if (request.path != policy::kArchivePath)
          return others(std::move(request), std::move(responder));
        if (!is_started_.load())
          return std::move(responder).respond(rpc::plain_error(503, "this member is starting"));
        if (request.method != "GET")
          return std::move(responder).respond(rpc::method_not_allowed("GET"));
        std::move(responder).respond({.status = 200,
                                      .headers = {{"Content-Type", "application/json"}},
                                      .body = base::Rope(to_json(stage_->report()))});
      };
}

void ArchiveSide::stop() {
  is_stopping_.store(true);
  work_store_->stop();
  work_thread_.stop();
  const std::int64_t end_ns = clock_.monotonic_ns() + kLastFilesNs;
  end_thread_.add([this, end_ns](std::int64_t now_ns) {
    if (now_ns < end_ns) return end_ns;
    log_store_->stop();
    return now_ns + kLastFilesNs;
  });
  end_thread_.start();
  log_thread_.stop();
}

void ArchiveSide::finish() {
  stage_->finish();
  end_thread_.stop();
}

}  // namespace etcd::member
