// ArchiveStage: a member's part in the archive. It asks the other voters for their reports, decides
// whether this member writes, checks and expires, and steps the LogWriter and the Keeper.
//
// Owner: the server's ArchiveSide, or the simulator. One thread calls step(), and another
// step_work(); both block on the storage. Any thread may call report().
#pragma once

#include <atomic>
#include <chrono>
#include <functional>
#include <memory>
#include <string>

#include "archive/keeper.h"
#include "archive/log_writer.h"
#include "archive/mount_guard.h"
#include "datadir/paths.h"
#include "node/local_node.h"
#include "policy/archive/sharing.h"
#include "policy/archive/turn.h"

namespace etcd::policy {

inline constexpr std::string_view kArchivePath = "/archive";

// Call it before the node is opened: it removes the note of a member without a WAL.
ArchiveNote load_archive_note(base::FileSystem& files, const datadir::Paths& paths,
                              base::Logger& log);

class ArchiveStage {
 public:
  struct Options {
    datadir::Paths paths;
    ArchiveNote note;
    ArchiveSettings settings;
    std::chrono::nanoseconds interval;
    std::chrono::nanoseconds base_interval;
    std::chrono::nanoseconds tidy_interval{archive::Keeper::Options().tidy_interval_ns};
  };
  // The node may call the two wake functions until it is closed.
  struct Dependencies {
    archive::Store& log_store;
    archive::Store& work_store;
    base::FileSystem& files;
    base::Metrics& metrics;
    base::Clock& clock;
    base::Logger& log;
    node::AskPeer ask_peer;
    std::function<archive::WriterId()> new_writer_id;
    std::function<void()> wake;
    std::function<void()> wake_work;
    std::function<bool(std::uint64_t bytes)> has_free_space = [](std::uint64_t) { return true; };
    std::function<Status()> may_continue = [] { return Status(); };  // An error cancels a check.
    std::function<void()> give_way = [] {};
    std::function<void()> after_save = [] {};    // It follows each write of the note.
    const archive::MountGuard* mount = nullptr;  // It is null for a bucket.
  };

  ArchiveStage(node::LocalNode& node, Options options, Dependencies dependencies);

  // Both return when to call again.
  std::int64_t step(std::int64_t now_ns);
  std::int64_t step_work(std::int64_t now_ns);
  // After the last steps: stores what the node has applied last, and releases the node's db.
  void finish();

  ArchiveReport report() const;
  // It takes the node's deltas.
  archive::LogWriter& writer() { return writer_; }

 private:
  archive::LogWriter make_writer();
  std::unique_ptr<archive::Keeper> make_keeper();
  void add_writers_of_recovery();
  ArchiveNote note_with(const archive::WriterList& list) const;
  Status save_writers(const archive::WriterList& list);
  void save_note();
  archive::Position position();
  void ask_regularly(const cluster::View& view, MemberId leader, std::int64_t now_ns);
  void ask_others(const cluster::View& view);
  bool leaves_turn_to_key_holder();
  void replace_doubtful_base();

  node::LocalNode& node_;
  const Options options_;
  const Dependencies dependencies_;
  base::Logger& log_ = dependencies_.log;
  const ClusterId cluster_ = node_.status().cluster_id;
  const MemberId self_ = node_.status().member_id;
  const archive::Metrics metrics_ = archive::make_metrics(dependencies_.metrics);
  const std::shared_ptr<ArchiveTurn> turn_;  // Questions in flight share these two.
  const std::shared_ptr<archive::KnownWriters> writers_;
  ArchiveTurn::KeyHolder key_holder_ = ArchiveTurn::KeyHolder::kNone;
  bool was_unencrypted_ = false;  // It wrote in the place of a voter with a key.
  std::int64_t asked_ns_ = 0;
  MemberId leader_;
  // A read barrier shows that the member has caught up with that leader. It also ends a round.
  archive::Question<Status> barrier_{[this](auto done) { node_.read_barrier(std::move(done)); },
                                     dependencies_.wake};
  bool has_caught_up_ = false;
  std::uint64_t settled_disputes_ = 0;  // This member had so many when it last wrote.
  bool was_disputed_ = options_.note.was_disputed;
  std::string doubtful_base_;  // This base may have another member's state.
  ArchiveNote saved_ = note_with(options_.note.writers);
  bool has_save_failed_ = false;
  std::atomic<bool> is_checker_{false};
  archive::LogWriter writer_ = make_writer();
  std::unique_ptr<archive::Keeper> keeper_ = make_keeper();
  ArchiveSharing sharing_{dependencies_.work_store, cluster_, dependencies_.metrics, log_};
};

}  // namespace etcd::policy
