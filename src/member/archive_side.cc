#include "member/archive_side.h"

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <random>
#include <system_error>
#include <thread>
#include <utility>

#include "base/data_files.h"
#include "base/disk_of.h"
#include "member/archive_mount.h"
#include "member/startup.h"
#include "node/disk_space/spare_space.h"
#include "node/report_damage.h"
#include "policy/quorum/recovery_files.h"
#include "s3/open_archive.h"
#include "wal/wal.h"

namespace etcd::member {

namespace {

constexpr std::string_view kPagePath = "/archive";
constexpr std::int64_t kAskEveryNs = 1'000'000'000;
constexpr std::int64_t kLookForLeaderNs = 100'000'000;
constexpr std::int64_t kLastFilesNs = 3'000'000'000;

archive::WriterId random_writer_id() {
  return std::random_device()();
}

ArchiveSettings archive_settings_of(const Config& config) {
  return {.has_key = !config.archive.key_file.empty(),
          .keep = std::chrono::duration_cast<std::chrono::milliseconds>(config.archive.keep),
          .keep_bases = config.archive.keep_bases,
          .checks = config.archive.check};
}

bool read_was_disputed(std::string_view json) {
  const auto file = base::JsonReader::parse(json);
  bool was_disputed = false;
  return file && file->read("wasDisputed", was_disputed) && was_disputed;
}

void export_settings(const ArchiveSettings& settings, base::Metrics& metrics) {
  metrics.gauge("etcdpp_archive_has_key", "Whether --archive-key-file is set.")
      .set(settings.has_key ? 1 : 0);
  metrics.gauge("etcdpp_archive_keep_seconds", "The value of --archive-keep.")
      .set(std::chrono::duration<double>(settings.keep).count());
  metrics.gauge("etcdpp_archive_keep_bases", "The value of --archive-keep-bases.")
      .set(static_cast<double>(settings.keep_bases));
  metrics.gauge("etcdpp_archive_check_enabled", "The value of --archive-check.")
      .set(settings.checks ? 1 : 0);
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
  side->load_writers();
  export_settings(side->settings_, metrics);
  return side;
}

// This touches no folder: a folder may hang.
Status ArchiveSide::open_stores() {
  mount_ = guard_archive_mount(config_, files_);
  for (std::unique_ptr<archive::Store>* store : {&log_store_, &work_store_}) {
    const auto detach = [&](std::unique_ptr<base::FileSystem> files,
                            std::unique_ptr<archive::Store> folder) {
      auto detached = std::make_unique<DetachedStore>(std::move(files), std::move(folder),
                                                      DetachedStore::Timeouts());
      work_folder_ = detached.get();
      return detached;
    };
    TRY_ASSIGN(*store,
               s3::open_archive({.target = config_.archive.to,
                                 .key_file = config_.archive.key_file,
                                 .wrap_folder = detach,
                                 .mount = mount_},
                                {.environment = {.variable = [](const char* name) -> const char* {
                                                   return std::getenv(name);
                                                 },
                                                 .files = files_},
                                 .clock = clock_,
                                 .logger = log_}));
  }
  return {};
}

// A member that stands by learns the mount, too: the mount may be gone when that member takes over.
void ArchiveSide::look_at_folder() {
  if (work_folder_ == nullptr) return;
  const std::string before = mount_->confirmed();
  const auto is_mounted = work_folder_->ask([mount = mount_, cluster = node_->status().cluster_id] {
    return look_at_mount(*mount, cluster);
  });
  if (mount_->confirmed() != before) log_thread_.wakeup().notify();  // That thread saves it.
  if (is_mounted.value_or(false) && !std::exchange(has_compared_disks_, true)) warn_of_same_disk();
}

void ArchiveSide::warn_of_same_disk() {
  const std::string& to = config_.archive.to;
  const std::string& data_dir = config_.member.data_dir;
  const auto is_same =
      work_folder_->ask([to, data_dir] { return base::disk_of(to) == base::disk_of(data_dir); });
  if (!is_same.value_or(false)) return;
  log_.warn("the archive is on the same disk as the data directory, and is lost with it",
            {{"archive-to", to}, {"data-dir", data_dir}});
}

void ArchiveSide::check_sharing(std::int64_t now_ns) {
  if (const std::string folder = turn_->base_of_other_writer(now_ns); !folder.empty()) {
    sharing_->look_for(folder, std::chrono::nanoseconds(now_ns));
  } else if (writer_->writing()) {
    sharing_->note_only_writer();
  }
}

// A list that has outlived the member's WAL describes other data.
void ArchiveSide::load_writers() {
  const std::string name(data_files::kArchiveWriters);
  if (!wal::exists(files_, paths_of(config_).wal))
    (void)files_.remove(paths_of(config_).archive_writers());
  const auto json = member_folder_.get(name);
  const auto saved = json ? archive::read_writer_list(*json) : fail(json.error());
  if (!saved && saved.error().code != Errc::kNotExist)
    log_.warn("failed to read the list of the archive's writers", {base::LogField(saved.error())});
  saved_writers_ = saved.value_or(archive::WriterList());
  saved_.voters = read_voters(json.value_or(""));
  saved_.was_disputed = was_disputed_ = read_was_disputed(json.value_or(""));
}

// A recovery raises the term, after which the saved list vouches for nothing.
void ArchiveSide::add_writers_of_recovery() {
  const auto order = policy::RecoveryFiles(files_, config_.member.data_dir).read_order();
  if (!order || order->step != policy::RecoveryOrder::Step::kDone ||
      order->member != node_->status().member_id)
    return;
  for (const archive::WriterId id : order->archive_writers)
    writers_->add({{.id = id, .index = order->archived_index}});
}

Status ArchiveSide::save_writers(const archive::WriterList& list) {
  const Memory memory = present_memory();
  base::JsonWriter json;
  archive::write_fields(list, json.begin_object());
  write_voters(memory.voters, json);
  if (mount_) write_mount(*mount_, json);
  json.field_if("wasDisputed", memory.was_disputed);
  Status saved =
      member_folder_.put(std::string(data_files::kArchiveWriters), json.end_object().take() + "\n");
  if (saved) {
    saved_writers_ = list;
    saved_ = memory;
  }
  // Everybody may read the list, so that the service's user still can after a start as root. The
  // list has no secrets.
  using std::filesystem::perms;
  std::error_code ignored;
  std::filesystem::permissions(paths_of(config_).archive_writers(),
                               perms::group_read | perms::others_read,
                               std::filesystem::perm_options::add, ignored);
  if (!std::exchange(has_save_failed_, !saved) && !saved)
    log_.warn("failed to save the list of the archive's writers", {base::LogField(saved.error())});
  return saved;
}

ArchiveSide::Memory ArchiveSide::present_memory() const {
  return {.voters = voters_->last_reported(),
          .mount_point = mount_ ? mount_->confirmed() : "/",
          .was_disputed = was_disputed_};
}

void ArchiveSide::save_memory() {
  if (present_memory() != saved_) (void)save_writers(saved_writers_);
}

ArchiveSide::ArchiveSide(const Config& config, base::FileSystem& files, base::Metrics& metrics,
                         base::Clock& clock, base::Logger& log)
    : config_(config),
      settings_(archive_settings_of(config)),
      files_(files),
      registry_(metrics),
      clock_(clock),
      log_(log),
      metrics_(archive::make_metrics(metrics)),
      member_folder_(files, paths_of(config).member, archive::file_changed_ms),
      log_thread_("archive", clock, Share::kHalf),
      work_thread_("archive-work", clock, Share::kHalf),
      end_thread_("archive-end", clock, Share::kHalf) {}

void ArchiveSide::start(node::LocalNode& node, api::PeerAccess peers) {
  node_ = &node;
  peers_ = std::move(peers);
  turn_ = std::make_shared<ArchiveTurn>(node.status().member_id, clock_.monotonic_ns(), settings_);
  voters_ = std::make_shared<VoterSettings>(node.status().member_id, saved_.voters);
  const LogIndex committed = std::max(node.status().committed, node.status().applied);
  writers_ = std::make_shared<archive::KnownWriters>(random_writer_id(), saved_writers_, committed,
                                                     node.status().term);
  add_writers_of_recovery();
  writer_ = make_writer();
  keeper_ = make_keeper();
  sharing_ =
      std::make_unique<ArchiveSharing>(*work_store_, node.status().cluster_id, registry_, log_);
  registry_.gauge_function("etcdpp_archive_behind_seconds",
                           "For how long the oldest change has not been stored that this member "
                           "is to store, less what a long --archive-interval makes it wait; or for "
                           "how long the archive has lacked a copy of the db to restore from.",
                           [this] { return writer_->behind_seconds(); });
  is_started_.store(true);
  log_thread_.add([this](std::int64_t now_ns) { return step_log(now_ns); });
  work_thread_.add([this](std::int64_t now_ns) {
    check_sharing(now_ns);
    const std::int64_t next_ns = keeper_->step();
    look_at_folder();
    return next_ns;
  });
  log_thread_.start();
  work_thread_.start();
}

std::unique_ptr<archive::LogWriter> ArchiveSide::make_writer() {
  const node::NodeStatus status = node_->status();
  return std::make_unique<archive::LogWriter>(
      *log_store_, *writers_,
      archive::LogWriter::Options{.cluster = status.cluster_id,
                                  .member = status.member_id,
                                  .interval_ns = config_.archive.interval.count()},
      archive::LogWriter::Dependencies{
          .read_db = [this](auto done) { node_->read_db(std::move(done)); },
          .position = [this] { return position(); },
          .new_writer_id = random_writer_id,
          .read_barrier = [this](auto done) { node_->read_barrier(std::move(done)); },
          .save_writers = [this](const auto& list) { return save_writers(list); },
          .wake = [this] { log_thread_.wakeup().notify(); },
          .give_way = [] { std::this_thread::yield(); },
          .wake_keeper = [this] { work_thread_.wakeup().notify(); }},
      metrics_, clock_, log_);
}

std::unique_ptr<archive::Keeper> ArchiveSide::make_keeper() {
  const node::NodeStatus status = node_->status();
  const auto has_free_space = [this, paths = paths_of(config_)](std::uint64_t bytes) {
    const std::uint64_t db_bytes = files_.file_size(paths.db).value_or(0);
    return node::can_spare_in(paths.snap, {.bytes = bytes, .db_bytes = db_bytes}).value_or(false);
  };
  archive::Keeper::Options options{.cluster = status.cluster_id,
                                   .member = status.member_id,
                                   .base_interval_ns = config_.archive.base_interval.count(),
                                   .keep = {.age_ms = settings_.keep.count(),
                                            .bases = settings_.keep_bases,
                                            .needs_check = settings_.checks}};
  // The next start removes what a check leaves there.
  if (config_.archive.check)
    options.check_path = paths_of(config_).db + data_files::kArchiveCheckSuffix;
  return std::make_unique<archive::Keeper>(
      *work_store_, files_, *writer_, std::move(options),
      archive::Keeper::Dependencies{
          .read_db = [this](auto done) { node_->read_db(std::move(done)); },
          .hash =
              [this](Revision revision, auto done) {
                node_->hash_kv(revision, 0, [done = std::move(done)](auto result) mutable {
                  if (!result) return done(std::nullopt);
                  done(archive::BaseHash{result->hash, result->compact_revision});
                });
              },
          .is_checker = [this] { return is_checker_.load(); },
          .has_free_space = has_free_space,
          .wake = [this] { work_thread_.wakeup().notify(); },
          .may_continue = [this]() -> Status {
            if (is_stopping_.load()) return fail(Errc::kStopped);
            return {};
          },
          .on_damage =
              [this](const Error& error) {
                node::report_damage(node_->integrity(), node::Finder::kArchive, error);
              },
          .longest_retention = [this](const archive::Keep& own) { return voters_->longest(own); }},
      metrics_, clock_, log_);
}

archive::Position ArchiveSide::position() {
  const node::NodeStatus status = node_->status();
  return {.index = status.applied,
          .revision = node_->view()->revision(),
          .term = status.term,
          .is_current = has_caught_up_ && status.leader == leader_};
}

void ArchiveSide::ask_regularly(const cluster::View& view, MemberId leader, std::int64_t now_ns) {
  const bool has_other_leader = std::exchange(leader_, leader) != leader;
  if (has_other_leader) {
    barrier_.forget();
    has_caught_up_ = false;
  }
  if (const auto passed = barrier_.take(); passed && *passed) {
    has_caught_up_ = true;
    voters_->end_round();
  }
  if ((has_other_leader && leader != MemberId(0)) || now_ns - asked_ns_ >= kAskEveryNs) {
    asked_ns_ = now_ns;
    save_memory();
    ask_others(view);
    const bool needs_barrier = !has_caught_up_ || voters_->awaits_first_answers() ||
                               key_holder_ == VoterSettings::KeyHolder::kRunning;
    if (leader != MemberId(0) && needs_barrier && !barrier_.is_open()) barrier_.ask();
  }
}

bool ArchiveSide::leaves_turn_to_key_holder() {
  using enum VoterSettings::KeyHolder;
  if (settings_.has_key) return false;
  const auto before = std::exchange(key_holder_, voters_->key_holder());
  if (key_holder_ != before && key_holder_ == kRunning)
    log_.warn("this member lacks --archive-key-file, and leaves the archive to a voter with a key");
  const bool is_unencrypted = key_holder_ == kAbsent && writer_->writing();
  if (!std::exchange(was_unencrypted_, is_unencrypted) && is_unencrypted)
    log_.warn("no running voter has --archive-key-file; archiving continues without encryption");
  // The addition of a voter does not interrupt a writer.
  return key_holder_ == kRunning || (key_holder_ == kUnknown && !writer_->writing());
}

std::int64_t ArchiveSide::step_log(std::int64_t now_ns) {
  const auto view = node_->cluster();
  const MemberId leader = node_->status().leader;
  voters_->set_members(*view);
  ask_regularly(*view, leader, now_ns);
  turn_->look(*view, leader, now_ns);
  const bool is_fenced = node_->integrity().is_fenced();
  if (is_fenced) work_store_->stop();  // This cancels a copy of the db that is being stored.
  const bool takes_part = !is_fenced && !leaves_turn_to_key_holder();
  is_checker_.store(turn_->is_checker() && takes_part);
  writer_->set_turn(turn_->is_writer() && takes_part);
  const std::int64_t next_ns = writer_->step();
  replace_doubtful_base();
  if (!has_save_failed_) save_memory();  // After a failure, ask_regularly() retries.
  // Clients write as soon as there is a leader, so the archive begins soon after the election.
  const bool is_waiting = leader == MemberId(0) || voters_->awaits_first_answers();
  return is_waiting ? std::min(next_ns, now_ns + kLookForLeaderNs) : next_ns;
}

// A writer that begins anew finds the old base again, until the new one is stored. After a dispute,
// a writer trusts only the bases of its own chain, because its changes may not fit another's state.
void ArchiveSide::replace_doubtful_base() {
  const bool is_disputed = node_->integrity().is_disputed();
  was_disputed_ = was_disputed_ || is_disputed;
  const auto writing = writer_->writing();
  if (!writing) return;
  const std::uint64_t settled = node_->integrity().settled_disputes();
  const bool has_settled = std::exchange(settled_disputes_, settled) != settled;
  const bool has_doubt = turn_->take_need_for_base() || has_settled;
  if (!writing->base) return;
  const bool is_inherited = writing->base->chain != writing->chain.id;
  if (has_doubt || (was_disputed_ && is_inherited)) doubtful_base_ = writing->base->folder;
  if (writing->base->folder == doubtful_base_) return writer_->base_lost(writing->chain.id);
  was_disputed_ = is_disputed;
}

void ArchiveSide::ask_others(const cluster::View& view) {
  const MemberId self = node_->status().member_id;
  // Without a leader the list of members may be outdated, as during --force-new-cluster.
  const auto writers = node_->status().leader != MemberId(0) ? writers_ : nullptr;
  for (const cluster::Member& member : view.members) {
    if (member.id == self || member.is_learner) continue;
    const auto heard = [turn = turn_, voters = voters_, writers, id = member.id,
                        &clock = clock_](const auto& answer) {
      if (answer && answer->status == 404) voters->heard(id, {});  // The member has no archive.
      if (!answer || answer->status != 200) return;
      const auto report = read_archive_report(answer->body);
      if (!report) return;
      if (writers) writers->hear(report->writers);
      voters->heard(id, {.settings = report->settings, .is_fenced = report->wrote_wrong_state});
      turn->heard(id, *report, clock.monotonic_ns());
    };
    peers_.ask({.urls = member.peer_urls,
                .target = std::string(kPagePath),
                .timeout = std::chrono::nanoseconds(kAskEveryNs)},
               heard);
  }
}

ArchiveReport ArchiveSide::report() const {
  const auto writing = writer_->writing();
  return {.is_writing = writing.has_value(),
          .behind_ms = static_cast<std::int64_t>(writer_->lag_seconds() * 1000),
          .writers = writers_->to_report(node_->status().applied),
          .wrote_wrong_state = node_->integrity().is_fenced(),
          .settled_disputes = node_->integrity().settled_disputes(),
          .base = writing && writing->base ? writing->base->folder : "",
          .settings = settings_};
}

rpc::HttpHandler ArchiveSide::with_page(rpc::HttpHandler others) {
  return
      [this, others = std::move(others)](rpc::HttpRequest request, rpc::HttpResponder responder) {
        if (request.path != kPagePath) return others(std::move(request), std::move(responder));
        if (!is_started_.load())
          return std::move(responder).respond(rpc::plain_error(503, "this member is starting"));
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

}  // namespace etcd::member
