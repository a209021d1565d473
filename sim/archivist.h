// Archivist: steps the product's ArchiveStage as the server's two threads do, each as late as the
// storage takes. When the member's archive settings change, the stage restarts without the node.
//
// Owner: the Member, one for each of its lives.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/rng.h"
#include "node/local_node.h"
#include "policy/archive/stage.h"
#include "sim/shared_archive.h"

namespace etcd::sim {

class Archivist : public apply::DeltaSink {
 public:
  enum class Thread : std::uint8_t { kLog, kWork };
  struct Dependencies {
    SharedArchive& storage;
    const Scheduler& scheduler;
    base::FileSystem& disk;
    base::Clock& clock;
    base::Logger& log;
    node::AskPeer ask_peer;
    // The voters' reports that the member's note must have. It outlasts the member's lives.
    policy::SettingsByVoter& remembered;
    std::function<bool()> has_disk_failed;
    std::function<void(const std::string&)> violation;
  };

  // Call it before the node is opened.
  Archivist(int member, std::uint64_t seed, Dependencies dependencies);
  ~Archivist() override;

  // The node must outlive it.
  void start(node::LocalNode& node);
  // Steps the thread if that is due. Returns how long to wait before the next call.
  std::int64_t poll(Thread thread);
  // Call it after an orderly stop of the node.
  void finish();

  node::PeerResponse page() const;
  // The chain that it writes, if it does.
  std::optional<archive::Writing> writing() const;
  // The running process's own list, and those that the other voters have sent it.
  std::vector<archive::KnownWriter> known_writers() const;

  bool wants_deltas() const override;
  void take(apply::Delta delta) override;

 private:
  class Access;
  struct Process;

  void load_note();
  void restart_stage();
  void ask(const node::PeerRequest& request, std::function<void(Result<node::PeerResponse>)> done);
  std::int64_t step_log(std::int64_t now_ns);
  void judge(const std::optional<std::string>& fault) const;

  const int member_;
  base::Rng rng_;
  const Dependencies dependencies_;
  node::LocalNode* node_ = nullptr;
  std::optional<policy::ArchiveSettings> settings_;
  policy::ArchiveNote note_;
  std::unique_ptr<Process> process_;  // It is null without an archive.
  bool has_called_storage_ = false;
};

}  // namespace etcd::sim
