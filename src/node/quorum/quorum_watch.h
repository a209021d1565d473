// QuorumWatch: the running server's part of `etcdutl recover`.
//
// While the member has no leader, it surveys the others once a second and writes the answers to the
// file `survivors`. When it finds an order, it shows the condition `leaving` and asks the others
// again. If the verdict still holds, it confirms the order and restarts the process; lone_start.h
// does the remainder. Of two survivors with orders, at least one sees the other and drops its own.
//
// Owner: LocalNode. It runs on the worker's thread.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "mvcc/read_view.h"
#include "node/board.h"
#include "node/contact.h"
#include "node/inboxes.h"
#include "node/peers/ask_peer.h"
#include "node/quorum/recovery_files.h"
#include "node/worker.h"
#include "raft/status.h"

namespace etcd::node {

class QuorumWatch {
 public:
  struct Options {
    ClusterId cluster;
    MemberId member;
    std::string data_folder;
    ServerPaths paths;
  };
  // All must outlive the object.
  struct Dependencies {
    base::FileSystem& files;
    Board& board;
    Inboxes& inboxes;
    Worker& worker;
    mvcc::ViewPublisher& views;
    const AskPeer& ask_peer;  // If it is empty, the object does nothing.
    const Contact::ActiveSince& active_since_ns;
    const std::function<void()>& restart;
    base::Clock& clock;
    base::Logger& logger;
  };

  QuorumWatch(Options options, const Dependencies& dependencies);

  // Returns when to call it again.
  std::int64_t step();
  // Any thread may call it. No order is confirmed afterwards.
  void stop() { is_stopped_ = true; }

 private:
  void tick();
  bool has_leader() const;
  void look_for_order();
  void begin_round();
  // Runs on the replica's thread. Returns nothing while the state is changing.
  std::optional<Survivors> combine(const std::vector<MemberReport>& reports,
                                   const raft::RaftStatus& raft) const;
  void finish_round(std::optional<Survivors> survivors);
  void remember_leavers(std::vector<Survivor>& members);
  void judge_order(const Survivors& survivors);
  void confirm_order(const Survivors& survivors);
  void drop_order(const std::string& reason);
  void forget_order();
  void warn_once(const char* message, const Error& error);
  std::chrono::nanoseconds now() const;
  WallTime wall_time() const;

  const Options options_;
  const Dependencies dependencies_;
  const RecoveryFiles files_;
  std::atomic<bool> is_stopped_ = false;
  std::chrono::nanoseconds next_tick_ = {};
  int ticks_without_leader_ = 0;
  bool is_asking_ = false;
  bool may_have_file_ = true;
  bool has_used_reserve_ = false;
  std::uint64_t round_ = 0;
  WallTime last_contact_ = {};
  std::map<MemberId, std::chrono::nanoseconds> seen_leaving_;
  std::optional<RecoveryOrder> order_;  // The member shows `leaving` while it has one.
  int agreeing_rounds_ = 0;
  std::string last_warning_;
};

}  // namespace etcd::node
