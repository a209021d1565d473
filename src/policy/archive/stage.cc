#include "policy/archive/stage.h"

#include <algorithm>
#include <utility>

#include "archive/folder_store.h"
#include "base/data_files.h"
#include "base/plant.h"
#include "base/whole_file.h"
#include "node/report_damage.h"
#include "policy/quorum/recovery_files.h"
#include "wal/wal.h"

namespace etcd::policy {

namespace {

constexpr std::int64_t kAskForReportsNs = 1'000'000'000;
constexpr std::int64_t kLookForLeaderNs = 100'000'000;

void hash_for_base(node::Node& node, Revision revision,
                   archive::Question<std::optional<archive::BaseHash>>::Done done) {
  node.compute_hash_kv(revision, 0, [done = std::move(done)](const auto& result) mutable {
    if (!result) return done(std::nullopt);
    done(archive::BaseHash{result->hash, result->compact_revision});
  });
}

}  // namespace

// A list that has outlived the member's WAL describes other data.
ArchiveNote load_archive_note(base::FileSystem& files, const datadir::Paths& paths,
                              base::Logger& log) {
  if (!wal::exists(files, paths.wal)) (void)files.remove(paths.archive_writers());
  const auto json = base::read_whole_file(files, paths.archive_writers());
  const auto list = json ? archive::read_writer_list(*json) : fail(json.error());
  if (!list && list.error().code != Errc::kNotExist)
    log.warn("failed to read the list of the archive's writers", {base::LogField(list.error())});
  return read_archive_note(json.value_or(""));
}

ArchiveStage::ArchiveStage(node::LocalNode& node, Options options, Dependencies dependencies)
    : node_(node),
      options_(std::move(options)),
      dependencies_(std::move(dependencies)),
      turn_(std::make_shared<ArchiveTurn>(self_, dependencies_.clock.monotonic_ns(),
                                          options_.settings, options_.note.voters)),
      writers_(std::make_shared<archive::KnownWriters>(
          dependencies_.new_writer_id(), options_.note.writers,
          std::max(node.status().committed, node.status().applied), node.status().term)) {
  add_writers_of_recovery();
  const ArchiveSettings& settings = options_.settings;
  base::Metrics& metrics = dependencies_.metrics;
  metrics.gauge("etcdpp_archive_has_key", "Whether --archive-key-file is set.")
      .set(settings.has_key ? 1 : 0);
  metrics.gauge("etcdpp_archive_keep_seconds", "The value of --archive-keep.")
      .set(std::chrono::duration<double>(settings.keep).count());
  metrics.gauge("etcdpp_archive_keep_bases", "The value of --archive-keep-bases.")
      .set(static_cast<double>(settings.keep_bases));
  metrics.gauge("etcdpp_archive_check_enabled", "The value of --archive-check.")
      .set(settings.checks ? 1 : 0);
  metrics.gauge_function(
      "etcdpp_archive_behind_seconds",
      "For how long the oldest change has not been stored that this member is to store, less what "
      "a long --archive-interval makes it wait; or for how long the archive has lacked a copy of "
      "the db to restore from.",
      [this] { return writer_.behind_seconds(); });
}

archive::LogWriter ArchiveStage::make_writer() {
  return archive::LogWriter(
      dependencies_.log_store, *writers_,
      {.cluster = cluster_, .member = self_, .interval_ns = options_.interval.count()},
      {.read_db = [this](auto done) { node_.read_db(std::move(done)); },
       .position = [this] { return position(); },
       .new_writer_id = dependencies_.new_writer_id,
       .read_barrier = [this](auto done) { node_.read_barrier(std::move(done)); },
       .save_writers = [this](const auto& list) { return save_writers(list); },
       .wake = dependencies_.wake,
       .give_way = dependencies_.give_way,
       .wake_keeper = dependencies_.wake_work},
      metrics_, dependencies_.clock, log_);
}

std::unique_ptr<archive::Keeper> ArchiveStage::make_keeper() {
  const ArchiveSettings& own = options_.settings;
  archive::Keeper::Options options{
      .cluster = cluster_,
      .member = self_,
      .base_interval_ns = options_.base_interval.count(),
      .tidy_interval_ns = options_.tidy_interval.count(),
      .keep = {.age_ms = own.keep.count(), .bases = own.keep_bases, .needs_check = own.checks}};
  // The next start removes what a check leaves there.
  if (own.checks) options.check_path = options_.paths.db + data_files::kArchiveCheckSuffix;
  return std::make_unique<archive::Keeper>(
      dependencies_.work_store, dependencies_.files, writer_, std::move(options),
      archive::Keeper::Dependencies{
          .read_db = [this](auto done) { node_.read_db(std::move(done)); },
          .hash = [this](Revision at, auto done) { hash_for_base(node_, at, std::move(done)); },
          .is_checker = [this] { return is_checker_.load(); },
          .has_free_space = dependencies_.has_free_space,
          .wake = dependencies_.wake_work,
          .may_continue = dependencies_.may_continue,
          .on_damage =
              [this](const Error& error) {
                node::report_damage(node_.integrity(), node::Finder::kArchive, error);
              },
          .longest_retention = std::bind_front(&ArchiveTurn::longest, turn_)},
      metrics_, dependencies_.clock, log_);
}

// A recovery raises the term, after which the saved list vouches for nothing.
void ArchiveStage::add_writers_of_recovery() {
  const auto order = RecoveryFiles(dependencies_.files, options_.paths.data).read_order();
  if (!order || order->step != RecoveryOrder::Step::kDone || order->member != self_) return;
  for (const archive::WriterId id : order->archive_writers)
    writers_->add({{.id = id, .index = order->archived_index}});
}

ArchiveNote ArchiveStage::note_with(const archive::WriterList& list) const {
  const archive::MountGuard* const mount = dependencies_.mount;
  return {.writers = list,
          .voters = turn_->last_reported(),
          .folder = mount != nullptr ? mount->folder() : "",
          .mount_point = mount != nullptr ? mount->confirmed() : "",
          .was_disputed = was_disputed_};
}

Status ArchiveStage::save_writers(const archive::WriterList& list) {
  ArchiveNote note = note_with(list);
  archive::FolderStore folder(dependencies_.files, options_.paths.member, archive::file_changed_ms);
  Status saved = folder.put(data_files::kArchiveWriters, to_json(note));
  if (saved) saved_ = std::move(note);
  dependencies_.after_save();
  if (!std::exchange(has_save_failed_, !saved) && !saved)
    log_.warn("failed to save the list of the archive's writers", {base::LogField(saved.error())});
  return saved;
}

void ArchiveStage::save_note() {
  if (note_with(saved_.writers) != saved_) (void)save_writers(saved_.writers);
}

archive::Position ArchiveStage::position() {
  const node::NodeStatus status = node_.status();
  return {.index = status.applied,
          .revision = node_.view()->revision(),
          .term = status.term,
          .is_current = has_caught_up_ && status.leader == leader_};
}

void ArchiveStage::ask_regularly(const cluster::View& view, MemberId leader, std::int64_t now_ns) {
  const bool has_other_leader = std::exchange(leader_, leader) != leader;
  if (has_other_leader) {
    barrier_.forget();
    has_caught_up_ = false;
  }
  if (const auto passed = barrier_.take(); passed && *passed) {
    has_caught_up_ = true;
    turn_->end_round();
  }
  if ((has_other_leader && leader != MemberId(0)) || now_ns - asked_ns_ >= kAskForReportsNs) {
    asked_ns_ = now_ns;
    save_note();
    ask_others(view);
    const bool needs_barrier = !has_caught_up_ || turn_->awaits_first_answers() ||
                               key_holder_ == ArchiveTurn::KeyHolder::kRunning;
    if (leader != MemberId(0) && needs_barrier && !barrier_.is_open()) barrier_.ask();
  }
}

bool ArchiveStage::leaves_turn_to_key_holder() {
  using enum ArchiveTurn::KeyHolder;
  if (options_.settings.has_key || PLANTED(archive_ignores_the_key_holder)) return false;
  const auto before = std::exchange(key_holder_, turn_->key_holder());
  if (key_holder_ != before && key_holder_ == kRunning)
    log_.warn("this member lacks --archive-key-file, and leaves the archive to a voter with a key");
  const bool is_unencrypted = key_holder_ == kAbsent && writer_.writing();
  if (!std::exchange(was_unencrypted_, is_unencrypted) && is_unencrypted)
    log_.warn("no running voter has --archive-key-file; archiving continues without encryption");
  // The addition of a voter does not interrupt a writer.
  return key_holder_ == kRunning || (key_holder_ == kUnknown && !writer_.writing());
}

std::int64_t ArchiveStage::step(std::int64_t now_ns) {
  const auto view = node_.cluster();
  const MemberId leader = node_.status().leader;
  turn_->set_members(*view);
  ask_regularly(*view, leader, now_ns);
  turn_->look(*view, leader, now_ns);
  const bool is_fenced = node_.integrity().is_fenced();
  if (is_fenced) dependencies_.work_store.stop();  // This cancels a base that is being stored.
  const bool takes_part = !is_fenced && !leaves_turn_to_key_holder();
  is_checker_.store(turn_->is_checker() && takes_part);
  writer_.set_turn(turn_->is_writer() && takes_part);
  const std::int64_t next_ns = writer_.step();
  replace_doubtful_base();
  if (!has_save_failed_) save_note();  // After a failure, ask_regularly() retries.
  // Clients write as soon as there is a leader, so the archive begins soon after the election.
  const bool is_waiting = leader == MemberId(0) || turn_->awaits_first_answers();
  return is_waiting ? std::min(next_ns, now_ns + kLookForLeaderNs) : next_ns;
}

std::int64_t ArchiveStage::step_work(std::int64_t now_ns) {
  if (const std::string folder = turn_->base_of_other_writer(now_ns); !folder.empty()) {
    sharing_.look_for(folder, std::chrono::nanoseconds(now_ns));
  } else if (writer_.writing()) {
    sharing_.note_only_writer();
  }
  return keeper_->step();
}

// A writer that begins anew finds the old base again, until the new one is stored. After a dispute,
// a writer trusts only the bases of its own chain, because its changes may not fit another's state.
void ArchiveStage::replace_doubtful_base() {
  const bool is_disputed = node_.integrity().is_disputed();
  was_disputed_ = was_disputed_ || is_disputed;
  const auto writing = writer_.writing();
  if (!writing) return;
  const std::uint64_t settled = node_.integrity().settled_disputes();
  const bool has_settled = std::exchange(settled_disputes_, settled) != settled;
  const bool has_doubt = turn_->take_need_for_base() || has_settled;
  if (!writing->base) return;
  const bool is_inherited = writing->base->chain != writing->chain.id;
  if (has_doubt || (was_disputed_ && is_inherited)) doubtful_base_ = writing->base->folder;
  if (writing->base->folder == doubtful_base_) return writer_.base_lost(writing->chain.id);
  was_disputed_ = is_disputed;
}

void ArchiveStage::ask_others(const cluster::View& view) {
  // Without a leader the list of members may be outdated, as during --force-new-cluster.
  const auto writers = node_.status().leader != MemberId(0) ? writers_ : nullptr;
  for (const cluster::Member& member : view.members) {
    if (member.id == self_ || member.is_learner) continue;
    const auto heard = [turn = turn_, writers, id = member.id,
                        &clock = dependencies_.clock](const auto& answer) {
      if (answer && answer->status == 404) turn->heard(id, {}, clock.monotonic_ns());
      if (!answer || answer->status != 200) return;
      const auto report = read_archive_report(answer->body);
      if (!report) return;
      if (writers) writers->hear(report->writers);
      turn->heard(id, report, clock.monotonic_ns());
    };
    dependencies_.ask_peer({.urls = member.peer_urls,
                            .target = std::string(kArchivePath),
                            .timeout = std::chrono::nanoseconds(kAskForReportsNs)},
                           heard);
  }
}

ArchiveReport ArchiveStage::report() const {
  const auto writing = writer_.writing();
  return {.is_writing = writing.has_value(),
          .behind_ms = static_cast<std::int64_t>(writer_.lag_seconds() * 1000),
          .writers = writers_->to_report(node_.status().applied),
          .wrote_wrong_state = node_.integrity().is_fenced(),
          .settled_disputes = node_.integrity().settled_disputes(),
          .base = writing && writing->base ? writing->base->folder : "",
          .settings = options_.settings};
}

void ArchiveStage::finish() {
  writer_.finish();
  keeper_.reset();
}

}  // namespace etcd::policy
