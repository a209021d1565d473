#include "sim/archivist.h"

#include <algorithm>
#include <array>
#include <map>
#include <utility>
#include <vector>

#include "base/check.h"
#include "sim/settings_check.h"
#include "wal/wal.h"

namespace etcd::sim {

namespace {

constexpr std::int64_t kPollArchiveNs = 20 * kMillisecond;

bool vouches_for_a_part(const std::vector<archive::KnownWriter>& writers,
                        const archive::Chain& chain) {
  return std::ranges::any_of(writers, [&](const archive::KnownWriter& writer) {
    const auto is_covered = [&](LogIndex index) { return index <= writer.index; };
    return writer.id == archive::writer_of(chain.id) &&
           (writer.is_live || std::ranges::any_of(chain.bases, is_covered, &archive::Base::index) ||
            std::ranges::any_of(chain.logs, is_covered, &archive::LogFile::to));
  });
}

}  // namespace

// What a restart of the stage replaces. Answers that are in flight share the first three fields.
struct Archivist::Process {
  using DueTimes = std::array<std::int64_t, 2>;  // They are indexed by Thread; 0 means at once.

  std::shared_ptr<DueTimes> due_ns = std::make_shared<DueTimes>();
  std::shared_ptr<std::map<MemberId, archive::WriterList>> heard_writers =
      std::make_shared<std::map<MemberId, archive::WriterList>>();
  std::shared_ptr<SettingsCheck> check;
  bool had_proof = false;  // At the writer's last listing, some file was known as the cluster's.
  std::array<std::unique_ptr<archive::Store>, 2> stores;
  base::Metrics metrics;
  std::optional<policy::ArchiveStage> stage;
};

// One thread's way to the storage, below the encryption. It shows each call to the checks.
class Archivist::Access : public archive::Store {
 public:
  Access(Archivist& owner, Thread thread)
      : owner_(owner), storage_(owner.dependencies_.storage), thread_(thread) {}

  Status put(const std::string& name, std::string_view content) override {
    TRY(begin_call());
    judge_change(name);
    if (name.contains(archive::kBaseDamaged))
      owner_.judge("takes a sound base for damaged: " + name);
    if (!process().had_proof) storage_.note_put_without_proof(name);
    return storage_.put(name, content);
  }
  Result<std::string> get(const std::string& name) override {
    TRY(begin_call());
    return storage_.get(name);
  }
  Result<std::vector<archive::StoredObject>> list(const std::string& prefix) override {
    TRY(begin_call());
    if (thread_ == Thread::kLog) see_beginning();
    return storage_.list(prefix);
  }
  Status remove(const std::string& name) override {
    TRY(begin_call());
    judge_change(name);
    const std::int64_t now_ms = owner_.dependencies_.scheduler.now_ns() / kMillisecond;
    if (name.contains(archive::kBaseDescription))
      owner_.judge(process().check->judge_removal(storage_.catalog(), name, now_ms));
    return storage_.remove(name);
  }
  void stop() override { is_stopped_ = true; }

 private:
  Process& process() { return *owner_.process_; }
  Status begin_call() {
    if (is_stopped_) return fail(Errc::kStopped);
    owner_.has_called_storage_ = true;
    return {};
  }
  void judge_change(const std::string& name) {
    // An archive without a key has nothing to judge here, and a catalog is costly.
    if (storage_.is_encrypted() && !owner_.settings_->has_key)
      owner_.judge(process().check->judge_change(storage_.catalog(), name));
  }
  void see_beginning() {
    const std::vector<archive::Chain> catalog = storage_.catalog();
    owner_.judge(process().check->judge_beginning(catalog));
    const std::vector<archive::KnownWriter> known = owner_.known_writers();
    process().had_proof = std::ranges::any_of(
        catalog, [&](const archive::Chain& chain) { return vouches_for_a_part(known, chain); });
  }

  Archivist& owner_;
  SharedArchive& storage_;
  Thread thread_;
  bool is_stopped_ = false;
};

Archivist::Archivist(int member, std::uint64_t seed, Dependencies dependencies)
    : member_(member), rng_(seed), dependencies_(std::move(dependencies)) {
  load_note();
}

Archivist::~Archivist() = default;

void Archivist::load_note() {
  const datadir::Paths paths("/data");
  settings_ = dependencies_.storage.settings_of(member_);
  base::FileSystem& disk = dependencies_.disk;
  if (!wal::exists(disk, paths.wal) || !disk.exists(paths.archive_writers()))
    dependencies_.remembered.clear();
  if (settings_) note_ = policy::load_archive_note(disk, paths, dependencies_.log);
  if (dependencies_.has_disk_failed()) dependencies_.remembered.clear();
}

void Archivist::start(node::LocalNode& node) {
  node_ = &node;
  restart_stage();
}

void Archivist::restart_stage() {
  process_.reset();
  if (!settings_) return;
  process_ = std::make_unique<Process>();
  process_->check = std::make_shared<SettingsCheck>(node_->status().member_id, *settings_,
                                                    dependencies_.remembered);
  const auto open_store = [this](Thread thread) -> archive::Store& {
    auto& store = process_->stores[std::to_underlying(thread)];
    store = std::make_unique<Access>(*this, thread);
    if (settings_->has_key) store = with_key(std::move(store));
    return *store;
  };
  const auto waker = [this](Thread thread) {
    return [due_ns = process_->due_ns, thread] { (*due_ns)[std::to_underlying(thread)] = 0; };
  };
  process_->stage.emplace(
      *node_,
      policy::ArchiveStage::Options{.paths = datadir::Paths("/data"),
                                    .note = note_,
                                    .settings = *settings_,
                                    .interval = std::chrono::milliseconds(500),
                                    .base_interval = std::chrono::seconds(10),
                                    .tidy_interval = std::chrono::seconds(4)},
      policy::ArchiveStage::Dependencies{
          .log_store = open_store(Thread::kLog),
          .work_store = open_store(Thread::kWork),
          .files = dependencies_.disk,
          .metrics = process_->metrics,
          .clock = dependencies_.clock,
          .log = dependencies_.log,
          .ask_peer = std::bind_front(&Archivist::ask, this),
          .new_writer_id = [this] { return static_cast<archive::WriterId>(rng_.next()); },
          .wake = waker(Thread::kLog),
          .wake_work = waker(Thread::kWork)});
}

// Shows the question and its answer to the checks.
void Archivist::ask(const node::PeerRequest& request,
                    std::function<void(Result<node::PeerResponse>)> done) {
  const auto view = node_->cluster();
  const auto asked = std::ranges::find(view->members, request.urls, &cluster::Member::peer_urls);
  CHECK(asked != view->members.end(), member_);
  process_->check->see_question(asked->id);
  // Without a leader, the asked member may not belong to the cluster any more.
  const auto writers = node_->status().leader != MemberId(0) ? process_->heard_writers : nullptr;
  dependencies_.ask_peer(
      request, [check = process_->check, writers, id = asked->id, done = std::move(done),
                &scheduler = dependencies_.scheduler](Result<node::PeerResponse> answer) {
        if (answer && answer->status == 404) check->see_report(id, {}, scheduler.now_ns());
        if (answer && answer->status == 200) {
          const policy::ArchiveReport report = policy::read_archive_report(answer->body).value();
          check->see_report(id, report, scheduler.now_ns());
          if (writers) (*writers)[id] = report.writers;
        }
        done(std::move(answer));
      });
}

std::int64_t Archivist::poll(Thread thread) {
  if (dependencies_.storage.settings_of(member_) != settings_) {
    load_note();
    restart_stage();
  }
  const auto pause_ns = kMillisecond + static_cast<std::int64_t>(rng_.below(kPollArchiveNs));
  if (!process_) return pause_ns;
  std::int64_t& due_ns = (*process_->due_ns)[std::to_underlying(thread)];
  const std::int64_t now_ns = dependencies_.clock.monotonic_ns();
  if (now_ns < due_ns) return pause_ns;
  due_ns = INT64_MAX;  // The step may wake its own thread.
  has_called_storage_ = false;
  const std::int64_t again_ns =
      thread == Thread::kLog ? step_log(now_ns) : process_->stage->step_work(now_ns);
  due_ns = std::min(due_ns, again_ns);
  if (dependencies_.has_disk_failed()) dependencies_.remembered.clear();
  return has_called_storage_ ? dependencies_.storage.delay_ns() : pause_ns;
}

std::int64_t Archivist::step_log(std::int64_t now_ns) {
  process_->check->see_members(*node_->cluster(), dependencies_.scheduler.now_ns());
  dependencies_.remembered = process_->check->last_reported();
  return process_->stage->step(now_ns);
}

void Archivist::finish() {
  if (!process_) return;
  process_->stage->finish();
  dependencies_.remembered = process_->check->last_reported();
  if (dependencies_.has_disk_failed()) dependencies_.remembered.clear();
}

void Archivist::judge(const std::optional<std::string>& fault) const {
  if (fault) dependencies_.violation(*fault);
}

node::PeerResponse Archivist::page() const {
  if (!process_) return {.status = 404};
  return {200, to_json(process_->stage->report())};
}

std::optional<archive::Writing> Archivist::writing() const {
  return process_ ? process_->stage->writer().writing() : std::nullopt;
}

std::vector<archive::KnownWriter> Archivist::known_writers() const {
  std::vector<archive::KnownWriter> known = process_->stage->report().writers.writers;
  for (const auto& [voter, list] : *process_->heard_writers) known.append_range(list.writers);
  return known;
}

bool Archivist::wants_deltas() const {
  return process_ && process_->stage->writer().wants_deltas();
}

void Archivist::take(apply::Delta delta) {
  if (process_) process_->stage->writer().take(std::move(delta));
}

}  // namespace etcd::sim
