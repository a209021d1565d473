// Member: one member of a cluster, with all its threads, ports and files. It is not a public
// interface.
//
// It never exits or executes. It reports why it has to end, and its owner acts on that. After
// stop(), another Member can be opened with the same directory and ports.
//
// Owner: server::run(), or a test. One thread calls open(), start() and stop(), in this order.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/api.h"
#include "base/file.h"
#include "base/log.h"
#include "base/metrics.h"
#include "base/process_limits.h"
#include "member/archive_side.h"
#include "member/descriptors.h"
#include "member/disk_gauges.h"
#include "member/lifecycle/peer_scheme.h"
#include "member/lifecycle/root_user.h"
#include "member/member_console.h"
#include "member/page_faults.h"
#include "member/peer_side.h"
#include "member/request_log.h"
#include "member/settings.h"
#include "member/standby.h"
#include "member/threads.h"
#include "member/tls_side.h"
#include "member/trace_exporter.h"
#include "member/unsynced_files.h"
#include "member/volumes.h"
#include "member/worker_threads.h"
#include "member/write_threads.h"
#include "policy/managed_node.h"

namespace etcd::member {

// Of several, the last one counts.
enum class End : std::uint8_t {
  kStopped,  // Its owner has decided.
  kRemoved,
  kFailed,        // It has logged a fatal line, and writes nothing more.
  kNeedsRestart,  // The next start repairs it, or obeys a recovery order. It may have failed, too.
};

// What a member needs of its process. The references must outlive the member.
struct Process {
  base::FileSystem& files;
  base::Logger& logger;  // The member sets its on_fatal().
  // Any thread calls it, perhaps several times. It need not return.
  std::function<void(End)> on_end = [](End) {};
  std::function<void()> on_ready = [] {};  // Clients are served from here on.
  // Says whether an unreadable page of a mapped file should restart the member.
  std::function<void(bool)> watch_mapped_files = [](bool) {};
  decltype(api::Options::pprof) pprof = {};
  std::optional<node::Fault> fault = {};  // It has caused this start.
  std::shared_ptr<base::MemoryBudget> memory = std::make_shared<base::MemoryBudget>();
};

class Member {
 public:
  // `config` must outlive it.
  Member(const Config& config, Process process);
  ~Member();
  Member(const Member&) = delete;
  Member& operator=(const Member&) = delete;

  // Logs what is in the data directory, and refuses one that is of no use. Call it before open().
  Status check_data_directory();
  // Opens the node, after a join, a repair or a restore if need be, and binds the ports. It may
  // wait for ever. Errors: kCanceled after cancel().
  Status open();
  // Any thread may call it. open() returns after its present step.
  void cancel();
  // Starts the threads. Throws std::system_error if the system refuses one.
  void start();
  // Hands leadership over, ends the clients' calls, stops the threads, and closes the node last.
  // With --shrink-on-stop, it may first remove the member from its cluster.
  End stop();

  // After stop(): a removed member with --join idles, since a restart may undo the removal. Then
  // this serves the ports for probes until the member is destroyed, and returns true.
  bool idle_if_removed();
  // Whether `etcdutl rejoin --yes` has been run, so that the next start joins the cluster.
  bool has_consent_to_rejoin() const;

 private:
  struct ClientPort {
    ListenPlace place;
    rpc::Serves serves;
    std::string address;  // As bound.
  };

  void end(End why);
  Status open_parts();
  Status run_starter();
  Status open_node(node::NodeOptions options, policy::RepairOptions repair);
  base::FileSystem& choose_node_files();
  Status open_api();
  void open_lifecycle(std::string root_password);
  std::int64_t look_at_files(std::int64_t now_ns);
  void on_published();
  void on_removed();
  void stop_parts();
  void transfer_leadership();
  void skip_transfer(const node::NodeStatus& status, const std::string& why);
  void sync_node_files();

  // These are in member_ports.cc.
  Status listen_for_clients();
  Status listen_for_members();
  Status listen_for_monitors();
  Status bind(const Urls& urls, rpc::Serves serves);
  std::shared_ptr<const rpc::TlsListen> secured(
      const ListenPlace& place, std::shared_ptr<rpc::NameChecks> names = nullptr) const;
  rpc::Options client_options();
  void serve_clients();

  const Config& config_;
  const Process process_;
  base::FileSystem& files_ = process_.files;
  base::Logger& logger_ = process_.logger;
  std::atomic<End> end_ = End::kStopped;
  std::atomic<bool> has_failed_ = false;
  const std::uint64_t descriptor_limit_ = raise_descriptor_limit();
  const ConnectionLimits max_connections_ = connections_under(descriptor_limit_);
  DescriptorWatch descriptors_{logger_};
  ProcessClock clock_;
  UnsyncedFiles unsynced_files_{files_};  // Only the node uses it: the archive always syncs.
  base::Metrics metrics_;
  std::optional<Volumes> volumes_;
  std::optional<DiskGauges> disk_gauges_;
  PageFaults page_faults_;
  std::int64_t next_file_look_ns_ = 0;  // Only the thread `work` uses it.
  TlsSide tls_;

  std::unique_ptr<base::DirectoryLock> lock_;
  node::Wakeup start_wakeup_;
  std::atomic<bool> is_canceled_ = false;

  WriteThreads write_{static_cast<std::int64_t>(config_.member.heartbeat_ms) * 1'000'000, clock_};
  StageThread disk_{"disk", clock_};
  StageThread flush_{"flush", clock_};
  StageThread work_{"work", clock_};
  WorkerThreads read_{"read", read_thread_count(base::usable_cores(), process_.memory->total()),
                      clock_, Share::kWhole};
  WorkerThreads page_in_{"page-in", 1, clock_, Share::kWhole};
  // For passwords.
  WorkerThreads hash_{"hash", computing_thread_count(base::usable_cores()), clock_};
  // For signed tokens. They do not wait behind passwords, which take a thousand times as long.
  StageThread verify_{"verify", clock_};
  node::Worker verifier_{verify_.wakeup()};
  std::vector<std::unique_ptr<LoopThread>> io_;
  std::vector<std::unique_ptr<LoopThread>> handshakes_;  // For the TLS handshakes of strangers.
  std::vector<rpc::Loop*> io_loops_;
  std::vector<rpc::Loop*> handshake_loops_;
  // etcd compares the certificates of clients with their addresses only on --listen-metrics-urls.
  const std::shared_ptr<rpc::NameChecks> name_checks_ = std::make_shared<rpc::NameChecks>(
      tls::system_names(), [this](node::Job job) { names_.push(std::move(job)); }, clock_);
  // Two, so that one name without an answer does not hold up all who ask.
  WorkerThreads names_{"metrics-names", 2, clock_};
  std::unique_ptr<RequestLog> request_log_;  // Each of these two is null unless it is configured.
  std::unique_ptr<TraceExporter> traces_;
  PeerSide peer_side_{config_, [this] { on_removed(); }, metrics_, clock_, logger_};
  std::unique_ptr<ArchiveSide> archive_;  // It is null without --archive-to.
  std::unique_ptr<policy::ManagedNode> managed_;
  node::LocalNode* node_ = nullptr;  // It belongs to `managed_`.
  std::unique_ptr<api::Api> api_;
  std::optional<MemberConsole> console_;
  std::optional<RootUser> root_user_;  // Both of these run on the verifier's thread.
  std::optional<PeerScheme> peer_scheme_;
  std::atomic<node::Stopping> stopping_ = node::Stopping::kNo;
  rpc::ServiceTable services_;
  rpc::ServiceTable no_services_;
  std::unique_ptr<rpc::Server> clients_;
  std::vector<ClientPort> client_ports_;
  std::unique_ptr<rpc::Server> monitors_;  // --listen-metrics-urls
  bool is_running_ = false;
  std::atomic<bool> is_serving_ = false;
  std::atomic<bool> is_removed_ = false;
  // A removal that is not confirmed may be the word of a member with --force-new-cluster.
  std::atomic<bool> is_removal_confirmed_ = false;
  base::Metrics idle_metrics_;
  std::optional<Standby> idle_;
};

}  // namespace etcd::member
