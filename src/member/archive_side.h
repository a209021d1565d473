// ArchiveSide: what stands between this process and its archive: the threads that write it, and
// whose turn it is.
//
// Owner: the server. Built before the node, which hands it what is applied; started after the node
// was opened.
#pragma once

#include <atomic>
#include <memory>
#include <string>

#include "api/api.h"
#include "apply/delta.h"
#include "archive/folder_store.h"
#include "archive/keeper.h"
#include "archive/known_writers.h"
#include "archive/log_writer.h"
#include "archive/store.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/metrics.h"
#include "member/archive_sharing.h"
#include "member/archive_turn.h"
#include "member/detached_store.h"
#include "member/settings.h"
#include "member/threads.h"
#include "node/local_node.h"
#include "rpc/http.h"

namespace etcd::member {

class ArchiveSide : public apply::DeltaSink {
 public:
  // Nothing is written yet. Null if there is no --archive-to. Errors: kInvalid for a wrong one.
  static Result<std::unique_ptr<ArchiveSide>> open(const Config& config, base::FileSystem& files,
                                                   base::Metrics& metrics, base::Clock& clock,
                                                   base::Logger& log);

  // Serves GET /archive, by which members report who writes. `others` gets all other paths.
  rpc::HttpHandler with_page(rpc::HttpHandler others);
  // `node` must outlive finish(), and not be stepped yet. `peers` asks the other members.
  void start(node::LocalNode& node, api::PeerAccess peers);
  // Stops the threads. Call it before the node is closed.
  void stop();
  // After that: stores what the node has applied last. Holds nothing of it any more.
  void finish();

  bool wants_deltas() const override { return writer_ != nullptr && writer_->wants_deltas(); }
  void take(apply::Delta delta) override { writer_->take(std::move(delta)); }

 private:
  // The fields of member/archive.json besides the list of writers.
  struct Memory {
    SettingsByVoter voters = {};
    std::string mount_point = "/";
    bool was_disputed = false;

    friend bool operator==(const Memory&, const Memory&) = default;
  };

  ArchiveSide(const Config& config, base::FileSystem& files, base::Metrics& metrics,
              base::Clock& clock, base::Logger& log);
  Status open_stores();
  void load_writers();
  void add_writers_of_recovery();
  Status save_writers(const archive::WriterList& list);
  Memory present_memory() const;
  void save_memory();
  bool leaves_turn_to_key_holder();
  void ask_regularly(const cluster::View& view, MemberId leader, std::int64_t now_ns);
  void look_at_folder();
  void warn_of_same_disk();
  void check_sharing(std::int64_t now_ns);
  archive::Position position();
  std::int64_t step_log(std::int64_t now_ns);
  void replace_doubtful_base();
  void ask_others(const cluster::View& view);
  ArchiveReport report() const;
  std::unique_ptr<archive::LogWriter> make_writer();
  std::unique_ptr<archive::Keeper> make_keeper();

  const Config& config_;
  const ArchiveSettings settings_;
  base::FileSystem& files_;
  base::Metrics& registry_;
  base::Clock& clock_;
  base::Logger& log_;
  const archive::Metrics metrics_;
  archive::FolderStore member_folder_;
  archive::WriterList saved_writers_;  // This and the next field are in member/archive.json.
  Memory saved_;
  std::shared_ptr<VoterSettings> voters_;  // Questions in flight share it.
  VoterSettings::KeyHolder key_holder_ = VoterSettings::KeyHolder::kNone;
  bool was_unencrypted_ = false;                    // It wrote in the place of a voter with a key.
  std::shared_ptr<archive::MountGuard> mount_;      // It is null for a bucket.
  std::shared_ptr<archive::KnownWriters> writers_;  // Questions in flight share it.
  bool has_save_failed_ = false;
  StageThread log_thread_;
  StageThread work_thread_;
  StageThread end_thread_;  // It limits the wait for the storage when the member stops.
  std::unique_ptr<archive::Store> log_store_;
  std::unique_ptr<archive::Store> work_store_;  // It is stopped first: a job may take minutes.
  DetachedStore* work_folder_ = nullptr;        // It lies within work_store_.
  bool has_compared_disks_ = false;
  std::atomic<bool> is_stopping_{false};
  node::LocalNode* node_ = nullptr;
  api::PeerAccess peers_;
  std::int64_t asked_ns_ = 0;
  MemberId leader_;
  // A read barrier shows that the member has caught up with that leader. It also ends a round of
  // `voters_`.
  archive::Question<Status> barrier_{[this](auto done) { node_->read_barrier(std::move(done)); },
                                     [this] { log_thread_.wakeup().notify(); }};
  bool has_caught_up_ = false;
  std::uint64_t settled_disputes_ = 0;  // This member had so many when it last wrote.
  bool was_disputed_ = false;           // This member has stored no base since a dispute.
  std::string doubtful_base_;           // This base may have another member's state.

  std::shared_ptr<ArchiveTurn> turn_;  // Questions in flight share it.
  std::atomic<bool> is_checker_{false};
  std::atomic<bool> is_started_{false};
  std::unique_ptr<archive::LogWriter> writer_;
  std::unique_ptr<archive::Keeper> keeper_;
  std::unique_ptr<ArchiveSharing> sharing_;
};

}  // namespace etcd::member
