#include "server/archive_side.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <random>
#include <system_error>
#include <thread>
#include <utility>

#include "base/disk_of.h"
#include "s3/open_archive.h"
#include "s3/target.h"
#include "server/startup.h"

namespace etcd::server {

namespace {

constexpr std::string_view kPagePath = "/archive";
constexpr std::int64_t kAskEveryNs = 1'000'000'000;
constexpr std::int64_t kLookForLeaderNs = 100'000'000;
constexpr std::int64_t kLastFilesNs = 3'000'000'000;

Result<std::unique_ptr<archive::Store>> open_store(const Config& config, base::FileSystem& files,
                                                   base::Clock& clock, base::Logger& log) {
  return s3::open_archive({.target = config.archive.to, .key_file = config.archive.key_file},
                          {.environment = {.variable = [](const char* name) -> const char* {
                                             return std::getenv(name);
                                           },
                                           .files = files},
                           .clock = clock,
                           .logger = log});
}

bool has_room_for(const std::string& folder, std::uint64_t bytes) {
  std::error_code error;
  const std::filesystem::space_info space = std::filesystem::space(folder, error);
  constexpr std::uint64_t kReserve = std::uint64_t{1} << 30;  // for the member itself
  return !error && space.available > bytes + kReserve;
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
  TRY_ASSIGN(auto log_store, open_store(config, files, clock, log));
  TRY_ASSIGN(auto work_store, open_store(config, files, clock, log));
  if (!s3::is_s3(to) && base::disk_of(to) == base::disk_of(config.member.data_dir)) {
    log.warn("the archive is on the same disk as the data directory, and is lost with it",
             {{"archive-to", to}, {"data-dir", config.member.data_dir}});
  }
  std::unique_ptr<ArchiveSide> side(new ArchiveSide(config, files, metrics, clock, log));
  side->log_store_ = std::move(log_store);
  side->work_store_ = std::move(work_store);
  return side;
}

ArchiveSide::ArchiveSide(const Config& config, base::FileSystem& files, base::Metrics& metrics,
                         base::Clock& clock, base::Logger& log)
    : config_(config),
      files_(files),
      registry_(metrics),
      clock_(clock),
      log_(log),
      metrics_(archive::make_metrics(metrics)),
      number_(std::random_device()()),
      log_thread_("archive", clock, Share::kHalf),
      work_thread_("archive-work", clock, Share::kHalf),
      end_thread_("archive-end", clock, Share::kHalf) {}

void ArchiveSide::start(node::LocalNode& node, api::PeerAccess peers) {
  node_ = &node;
  peers_ = std::move(peers);
  turn_ = std::make_shared<ArchiveTurn>(node.status().member_id, clock_.monotonic_ns());
  writer_ = make_writer();
  keeper_ = make_keeper();
  registry_.gauge_function("etcdpp_archive_behind_seconds",
                           "For how long the oldest change has not been stored that this member "
                           "is to store, less what a long --archive-interval makes it wait.",
                           [this] { return writer_->behind_seconds(); });
  is_started_.store(true);
  log_thread_.add([this](std::int64_t now_ns) { return step_log(now_ns); });
  work_thread_.add([this](std::int64_t) { return keeper_->step(); });
  log_thread_.start();
  work_thread_.start();
}

std::unique_ptr<archive::LogWriter> ArchiveSide::make_writer() {
  const node::NodeStatus status = node_->status();
  return std::make_unique<archive::LogWriter>(
      *log_store_,
      archive::LogWriter::Options{.cluster = status.cluster_id,
                                  .member = status.member_id,
                                  .writer = number_,
                                  .interval_ns = config_.archive.interval.count()},
      archive::LogWriter::Outlets{.read_db = [this](auto done) { node_->read_db(std::move(done)); },
                                  .revision = [this] { return node_->view()->revision(); },
                                  .wake = [this] { log_thread_.wakeup().notify(); },
                                  .give_way = [] { std::this_thread::yield(); },
                                  .ask_for_base = [this] { work_thread_.wakeup().notify(); }},
      metrics_, clock_, log_);
}

std::unique_ptr<archive::Keeper> ArchiveSide::make_keeper() {
  const node::NodeStatus status = node_->status();
  const std::string snap_folder = base::join_path(member_dir(config_), "snap");
  archive::Keeper::Options options{.cluster = status.cluster_id,
                                   .member = status.member_id,
                                   .writer = number_,
                                   .base_interval_ns = config_.archive.base_interval.count(),
                                   .keep = {.age_ms = config_.archive.keep.count() / 1'000'000,
                                            .bases = config_.archive.keep_bases,
                                            .needs_check = config_.archive.check}};
  // The next start removes what a check leaves there.
  if (config_.archive.check) options.check_path = base::join_path(snap_folder, "db.tmp.archive");
  return std::make_unique<archive::Keeper>(
      *work_store_, files_, *writer_, std::move(options),
      archive::Keeper::Outlets{
          .read_db = [this](auto done) { node_->read_db(std::move(done)); },
          .hash =
              [this](Revision revision, auto done) {
                node_->hash_kv(revision, 0, [done = std::move(done)](auto result) mutable {
                  if (!result) return done(std::nullopt);
                  done(archive::BaseHash{result->hash, result->compact_revision});
                });
              },
          .is_checker = [this] { return is_checker_.load(); },
          .has_room =
              [snap_folder](std::uint64_t bytes) { return has_room_for(snap_folder, bytes); },
          .wake = [this] { work_thread_.wakeup().notify(); },
          .go_on = [this]() -> Status {
            if (is_stopping_.load()) return fail(Errc::kStopped);
            return {};
          }},
      metrics_, clock_, log_);
}

std::int64_t ArchiveSide::step_log(std::int64_t now_ns) {
  const auto view = node_->cluster();
  if (now_ns - asked_ns_ >= kAskEveryNs) {
    asked_ns_ = now_ns;
    ask_others(*view);
  }
  const MemberId leader = node_->status().leader;
  turn_->look(*view, leader, now_ns);
  is_checker_.store(turn_->is_checker());
  writer_->set_turn(turn_->is_writer());
  const std::int64_t next_ns = writer_->step();
  // Clients write as soon as there is a leader, so the archive begins soon after the election.
  return leader == MemberId(0) ? std::min(next_ns, now_ns + kLookForLeaderNs) : next_ns;
}

void ArchiveSide::ask_others(const cluster::View& view) {
  const MemberId self = node_->status().member_id;
  for (const cluster::Member& member : view.members) {
    if (member.id == self || member.is_learner) continue;
    const auto heard = [turn = turn_, id = member.id, &clock = clock_](const auto& answer) {
      if (!answer || answer->status != 200) return;
      if (const auto report = read_archive_report(answer->body))
        turn->heard(id, *report, clock.monotonic_ns());
    };
    peers_.ask({.urls = member.peer_urls,
                .method = "GET",
                .target = std::string(kPagePath),
                .limit_ns = kAskEveryNs},
               heard);
  }
}

ArchiveReport ArchiveSide::report() const {
  return {.is_writing = writer_->writing().has_value(),
          .behind_ms = static_cast<std::int64_t>(writer_->behind_seconds() * 1000)};
}

rpc::HttpHandler ArchiveSide::with_page(rpc::HttpHandler others) {
  return
      [this, others = std::move(others)](rpc::HttpRequest request, rpc::HttpResponder responder) {
        if (request.path != kPagePath || !is_started_.load())
          return others(std::move(request), std::move(responder));
        if (request.method != "GET")
          return std::move(responder).respond(rpc::method_not_allowed("GET"));
        std::move(responder).respond({.status = 200,
                                      .headers = {{"Content-Type", "application/json"}},
                                      .body = base::Rope(to_json(report()))});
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
  writer_->finish();
  end_thread_.stop();
  keeper_.reset();
}

}  // namespace etcd::server
