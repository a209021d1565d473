// Target: the cluster that a tool writes objects into, and the proof that no controller runs there.
//
// No order of writes is safe beside running controllers. For example, the garbage collector
// remembers a deleted owner, and deletes its dependents long after the owner has come back.
//
// Owner: one command. A key that the user may not read counts as missing. Errors: kIo with the
// cluster's text.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "client/client.h"

namespace etcd::kube {

inline constexpr std::string_view kStoppedFlagHelp =
    "Confirms that Kubernetes' controllers are stopped, if they have no Lease that shows it";
inline constexpr std::string_view kHowToStopControllers =
    "Stop kube-controller-manager on all control plane nodes; with kubeadm, move its manifest out "
    "of /etc/kubernetes/manifests. See docs/emergencies/restore.md#kubernetes-objects";

// Whether an object of this resource may come back beside running controllers, if it is missing.
bool is_harmless(std::string_view key, std::string_view root);
// No tool writes this key.
bool is_controller_lease(std::string_view key);
// The error after a write that Target::guard() has stopped.
Error controllers_have_started();

class Target {
 public:
  struct Options {
    bool has_stopped_controllers = false;  // --controllers-stopped
    // The default duration of the controllers' Lease. An API server renews its own in 10 s.
    std::chrono::milliseconds observation = std::chrono::seconds(15);
  };
  Target(client::Client& client, const Options& options) : client_(client), options_(options) {}

  Result<std::optional<client::KeyValue>> get(const std::string& key);
  // `take` may not wait for a request. Returns false if the user may not read the range.
  Result<bool> list(const client::RangeRequest& range,
                    const std::function<void(const client::KeyValue&)>& take);

  // The key of a namespace or a volume shows a root, also where Kubernetes does not run.
  void note_root_in(std::string_view key);
  // The API server's prefix for an object. The result lives as long as this object.
  Result<std::string_view> root_of(std::string_view key);

  // Returns once no controller has run for a while below a result of root_of(). Errors: also
  // kRefused, with the remedy.
  Status check_controllers_are_stopped(std::string_view root);
  // Makes a write fail if a controller has started since that check.
  void guard(client::TxnRequest& write, std::string_view root) const;
  // Fails if that has happened below any root that was checked.
  Status check_controllers_stay_stopped();

 private:
  struct Signs {
    std::int64_t lease_revision = 0;   // The controllers' Lease; 0 if there is none.
    std::int64_t server_revision = 0;  // The newest Lease of an API server.
    std::int64_t lease_seconds = 0;
    bool has_live_server = false;  // Its address expires 15 s after its end.
    bool is_denied = false;
  };
  struct Prefix {
    Signs signs = {};
    std::optional<std::chrono::steady_clock::time_point> seen = {};  // The time of `signs`.
    bool is_root = false;                                            // See note_root_in().
    bool is_checked = false;
  };

  Result<Signs> read_signs(const std::string& root);

  client::Client& client_;
  const Options options_;
  std::map<std::string, Prefix, std::less<>> prefixes_ = {{"/registry/", {.is_root = true}}};
};

}  // namespace etcd::kube
