// RealHost: the ports, the name service and the archive that a Starter uses in a real process.
//
// Owner: Member::open().
#pragma once

#include <functional>
#include <optional>

#include "member/standby.h"
#include "member/start/starter.h"

namespace etcd::member {

// The first start writes the member's URLs to the log, so it must not fail after that because an
// address is in use. Two addresses that overlap, like 0.0.0.0 and 127.0.0.1, can both be bound, but
// not listened on. So this listens for a moment, but only on addresses that share a port: a client
// that connects in that moment is reset.
Status check_ports_are_free(const Config& config);

class RealHost : public StartHost {
 public:
  struct Dependencies {
    const Config& config;
    const TlsSide& tls;
    base::FileSystem& files;
    base::Metrics& metrics;
    base::Logger& logger;
    std::function<Status(node::NodeOptions, policy::RepairOptions)> open_node;
  };

  explicit RealHost(Dependencies with) : with_(std::move(with)) {}

  // Call it first. The starter must live until end_standby().
  void serve(Starter& starter) { starter_ = &starter; }

  Status stand_by() override;
  void end_standby() override { standby_.reset(); }
  void ask(node::PeerRequest request,
           std::function<void(Result<node::PeerResponse>)> done) override;
  Result<std::vector<cluster::InitialMember>> find_first_members() override;
  cluster::ResolveUrls resolver(bool waits_for_dns) override;
  Result<ArchiveFacts> inspect_archive(ClusterId founded) override;
  Status restore_as_requested(const base::DirectoryLock& lock) override;
  Status restore_newest(const base::DirectoryLock& lock) override;
  Status open_node(node::NodeOptions options, policy::RepairOptions repair) override {
    return with_.open_node(std::move(options), std::move(repair));
  }

 private:
  Standby& new_standby();

  Dependencies with_;
  Starter* starter_ = nullptr;
  std::optional<Standby> standby_;
};

}  // namespace etcd::member
