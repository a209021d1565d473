// ImportWriter: writes the keys of `import`, each with a revision of its own. Kubernetes resumes a
// watch after the last revision that it has seen, and would miss other keys of that revision.
//
// Owner: one command. Of two puts of one key, the later one wins. Kubernetes objects that have to
// wait for others (kube/write_order.h) stay in memory until finish().
//
// A key that has a lease in the cluster keeps it, unless this import has granted that lease. Its
// owner renews that lease, and would otherwise lose the key, and with it a lock.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <unordered_map>
#include <unordered_set>
#include <vector>

#include "ctl/session.h"

namespace etcd::ctl {

class ImportWriter {
 public:
  explicit ImportWriter(client::Client& client) : client_(client) {}

  // Grants a lease for keys of this import.
  Answer<std::int64_t> grant(std::int64_t ttl);
  // May write this key and earlier ones.
  cli::Outcome put(client::PutRequest request);
  // Keeps finish() from writing the PersistentVolumes, and returns their number.
  std::size_t drop_volumes();
  // Writes all that is left.
  cli::Outcome finish();

 private:
  struct Puts {
    std::vector<client::PutRequest> requests;
    std::unordered_map<std::string, std::size_t> index_of;  // by key
    std::size_t bytes = 0;

    void add(client::PutRequest request);
  };

  cli::Outcome write_ready();
  cli::Outcome write(std::vector<client::PutRequest> requests);
  client::Result<void> keep_leases(std::vector<client::PutRequest>& requests);

  client::Client& client_;
  std::unordered_set<std::int64_t> granted_;
  std::optional<bool> may_find_leases_;  // False if the cluster had none at the first write.
  Puts ready_;
  Puts waiting_;
  cli::Outcome outcome_;  // after a failure nothing is written: owners may be missing
};

}  // namespace etcd::ctl
