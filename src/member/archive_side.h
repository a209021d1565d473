// ArchiveSide: the threads that step the member's policy::ArchiveStage, and its way to the storage.
//
// Owner: the server. Built before the node, which hands it what is applied; started after the node
// was opened.
#pragma once

#include <atomic>
#include <memory>

#include "member/detached_store.h"
#include "member/settings.h"
#include "member/threads.h"
#include "policy/archive/stage.h"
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
  // `node` must outlive finish(), and not be stepped yet.
  void start(node::LocalNode& node);
  // Stops the threads. Call it before the node is closed.
  void stop();
  // After that: stores what the node has applied last. Holds nothing of it any more.
  void finish();

  bool wants_deltas() const override { return stage_ && stage_->writer().wants_deltas(); }
  void take(apply::Delta delta) override { stage_->writer().take(std::move(delta)); }

 private:
  ArchiveSide(const Config& config, base::FileSystem& files, base::Metrics& metrics,
              base::Clock& clock, base::Logger& log)
      : config_(config), files_(files), metrics_(metrics), clock_(clock), log_(log) {}
  Status open_stores();
  void look_at_folder(ClusterId cluster);

  const Config& config_;
  base::FileSystem& files_;
  base::Metrics& metrics_;
  base::Clock& clock_;
  base::Logger& log_;
  policy::ArchiveNote note_;                    // start() hands it to the stage.
  std::shared_ptr<archive::MountGuard> mount_;  // It is null for a bucket.
  StageThread log_thread_{"archive", clock_, Share::kHalf};
  StageThread work_thread_{"archive-work", clock_, Share::kHalf};
  StageThread end_thread_{"archive-end", clock_, Share::kHalf};  // It limits the wait of a stop.
  std::unique_ptr<archive::Store> log_store_;
  std::unique_ptr<archive::Store> work_store_;  // It is stopped first: a job may take minutes.
  DetachedStore* work_folder_ = nullptr;        // It lies within work_store_.
  bool has_compared_disks_ = false;
  std::atomic<bool> is_started_{false};
  std::atomic<bool> is_stopping_{false};
  std::unique_ptr<policy::ArchiveStage> stage_;
};

}  // namespace etcd::member
