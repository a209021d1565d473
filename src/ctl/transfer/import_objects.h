// ImportObjects: the Kubernetes objects of an import. They wait in a spool until the input has
// ended, because only then is their order known.
//
// Owner: ImportWriter. Errors: those of cli::Spool and kube::Target.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "cli/spool.h"
#include "client/client.h"
#include "kube/dependencies.h"
#include "kube/target.h"

namespace etcd::ctl {

class ImportObjects {
 public:
  using Prepare = std::function<client::Result<void>(std::vector<client::PutRequest>&)>;

  ImportObjects(client::Client& client, const kube::Target::Options& options)
      : client_(client), target_(client, options) {}

  // True for an object, and for a later value of an object's key.
  bool is_for(const client::PutRequest& request) const;
  Status add(const client::PutRequest& request);
  // Returns the number of PersistentVolumes, which are then not written.
  std::size_t drop_volumes();

  // Call this once, after the last add(). It warns of what the objects lack.
  Status plan();
  // For a dry run.
  void mention_controllers() const;
  // `prepare` gets each batch before it is sent.
  Status write(const Prepare& prepare);

 private:
  struct Held {
    cli::Spool::Place value = {};
    std::int64_t lease = 0;
    std::string_view root = {};
  };
  using Entry = std::pair<const std::string, Held>;

  Status write_batch(std::vector<client::PutRequest> requests, const Prepare& prepare);

  client::Client& client_;
  kube::Target target_;
  cli::Spool values_;
  std::map<std::string, Held> objects_;
  kube::Dependencies dependencies_{{.needs_all_namespaces = true}};
  std::vector<const Entry*> planned_;  // In the order of dependencies_.
  std::set<std::string_view> guarded_roots_;
};

}  // namespace etcd::ctl
