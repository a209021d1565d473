// PeerSide: what stands between this process and the other members: the peer port, the loop that
// serves it and talks to the others, and the threads for what may wait - files, and the network's
// name service.
//
// Owner: the server. Built before the node; started after it. While the member has a node,
// WriteThreads runs the loop.
#pragma once

#include <memory>

#include "api/options.h"
#include "base/log.h"
#include "member/settings.h"
#include "member/start/starter.h"
#include "member/threads.h"
#include "member/tls_side.h"
#include "member/worker_threads.h"
#include "node/local_node.h"
#include "node/worker.h"
#include "peer/peers.h"
#include "policy/managed_node.h"
#include "rpc/server.h"

namespace etcd::member {

class PeerSide {
 public:
  // `removed`: this member is no longer part of the cluster; called on the loop's thread.
  // `files` takes the place of the thread for files; its owner steps it.
  PeerSide(const Config& config, std::function<void()> removed, base::Metrics& metrics,
           base::Clock& clock, base::Logger& logger, node::Worker* files = nullptr);

  peer::Peers& peers() { return peers_; }
  rpc::Loop& loop() { return loop_.loop(); }
  // For the services; until stop().
  api::PeerAccess access();
  // Call this before start().
  void use_proxies(rpc::ProxyChoice proxies) { peers_.network().use_proxies(std::move(proxies)); }
  // See node::NodeOptions::ask_versions.
  void ask_versions(std::shared_ptr<const cluster::View> view, node::VersionsTold told);
  // See node::AskPeer.
  void ask(node::PeerRequest request, std::function<void(Result<node::PeerResponse>)> done);
  // Before the loop runs and before listen().
  void use_tls(const TlsSide& tls);
  // Binds --listen-peer-urls. `pages` serves what is not raft's. TLS handshakes happen on `handshake_loops`, which outlive this.
  Status listen(rpc::HttpHandler pages, std::vector<rpc::Loop*> handshake_loops, std::size_t max_connections);
  // Returns the thread of the loop, which the caller must start before stop().
  // `managed` must outlive stop().
  LoopThread& start(policy::ManagedNode& managed);
  // For a member without a node, which takes no part in raft. `starter` must outlive stop().
  void start(Starter& starter);
  // Look-ups of names may go on until the end of this object, which waits for them.
  void stop();
  // After stop(): nobody holds anything of the node any more.
  void close();

 private:
  void start_threads();
  void serve_without_node(const rpc::HttpRequest& request, rpc::HttpResponder responder);
  std::shared_ptr<const rpc::TlsListen> secured(const ListenPlace& place);
  void log_no_version(const cluster::Member& member, const Error& why);
  void log_delay(const cluster::Downgrade& downgrade, MemberId member,
                 const cluster::Version& version);

  const Config& config_;
  base::Logger& logger_;
  LoopThread loop_;
  StageThread file_thread_;
  WorkerThreads dialled_names_;   // where names are looked up, which may take long
  std::shared_ptr<rpc::NameChecks> name_checks_;
  WorkerThreads accepted_names_;  // those in certificates of members that connect: neither waits for the other
  node::Worker own_files_;
  node::Worker& files_;
  peer::Peers peers_;
  Starter* starter_ = nullptr;
  std::shared_ptr<tls::Context> tls_;  // for those who connect
  rpc::ServiceTable no_services_;
  std::unique_ptr<rpc::Server> server_;
  std::vector<std::string> addresses_;  // that it listens on
};

}  // namespace etcd::member
