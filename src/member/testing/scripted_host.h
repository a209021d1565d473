// ScriptedHost: runs a Starter on a disk in memory, with peers that a test makes up.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "base/testing/crash_fs.h"
#include "member/start/starter.h"
#include "node/testing/single_node.h"
#include "policy/quorum/lone_start.h"

namespace etcd::member::testing {

class ScriptedHost : public StartHost {
 public:
  ScriptedHost() {
    intent.node.start.data_folder = "/one.etcd";
    intent.node.start.db.map_bytes = 16 << 20;
    intent.node.start.wal.segment_bytes = 64 << 10;
  }

  // The node's files are opened and closed again. Errors: kTimeout if the start still waits after a
  // minute.
  Status start(base::CrashFs& disk) {
    disk_ = &disk;
    std::unique_ptr<base::DirectoryLock> lock;
    node::Wakeup wakeup;
    Starter starter(intent, std::nullopt, {disk, lock, *this, wakeup, clock, base::null_logger()});
    starter_ = &starter;
    const std::int64_t end_ns = clock.now_ns + 60'000'000'000;
    for (std::int64_t due_ns = 0; !starter.outcome() && clock.now_ns < end_ns;) {
      if (!wakeup.consume()) clock.now_ns = std::clamp(due_ns, clock.now_ns, end_ns);
      due_ns = starter.step();
    }
    return starter.outcome().value_or(fail(Errc::kTimeout));
  }

  Status stand_by() override {
    ++standbys;
    return {};
  }
  void end_standby() override {}
  void ask(node::PeerRequest request,
           std::function<void(Result<node::PeerResponse>)> done) override {
    if (request.urls != intent.repair.peer_urls) return done(answer(request));
    done(node::PeerResponse{200, node::member_state_json(starter_->state())});
  }
  Result<std::vector<cluster::InitialMember>> find_first_members() override {
    return discovered.value_or(intent.node.start.initial_cluster);
  }
  cluster::ResolveUrls resolver(bool waits_for_dns) override {
    return [this, waits_for_dns](const auto& urls) { return resolve(urls, waits_for_dns); };
  }
  Result<ArchiveFacts> inspect_archive(ClusterId founded) override { return archive(founded); }
  Status restore_as_requested(const base::DirectoryLock& lock) override {
    return restore(*disk_, lock);
  }
  Status restore_newest(const base::DirectoryLock& lock) override { return restore(*disk_, lock); }
  Status open_node(node::NodeOptions options, policy::RepairOptions repair) override {
    base::Logger& logger = base::null_logger();
    TRY_ASSIGN(const node::Recovery recovery, node::recover(*disk_, options.start, logger));
    TRY(policy::close_repair({*disk_, options.start, repair, clock, logger}, recovery));
    ids = {recovery.member_id, recovery.cluster_id};
    revision = recovery.machine->store().revision();
    joined = options.start.join;
    return {};
  }

  Intent intent;
  node::testing::ManualClock clock;
  std::function<Result<node::PeerResponse>(const node::PeerRequest&)> answer = [](const auto&) {
    return fail(Errc::kRefused);
  };
  std::optional<std::vector<cluster::InitialMember>> discovered;
  std::function<std::vector<std::string>(std::vector<std::string>, bool waits_for_dns)> resolve =
      [](auto urls, bool) { return urls; };
  std::function<Status(base::CrashFs&, const base::DirectoryLock&)> restore = [](auto&, auto&) {
    return fail(Errc::kNotExist);
  };
  std::function<ArchiveFacts(ClusterId founded)> archive = [](ClusterId) {
    return ArchiveFacts{.is_empty = true};
  };

  int standbys = 0;
  wal::Metadata ids;  // These three are of the latest node.
  Revision revision;
  std::optional<cluster::Bootstrap> joined;

 private:
  base::CrashFs* disk_ = nullptr;
  Starter* starter_ = nullptr;
};

}  // namespace etcd::member::testing
