// ImportWriter: writes the keys of `import`, each with a revision of its own. Kubernetes resumes a
// watch after the last revision that it has seen, and would miss other keys of that revision.
//
// Owner: one command. Of two puts of one key, the later one wins. Kubernetes objects wait in a
// spool until finish(), which writes them in the steps of kube/dependencies.h while no controller
// runs.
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

#include "cli/exported_key.h"
#include "ctl/session.h"
#include "ctl/transfer/import_objects.h"

namespace etcd::ctl {

class ImportWriter {
 public:
  struct Options {
    bool is_dry = false;  // It only checks the Kubernetes objects.
    kube::Target::Options target = {};
  };
  ImportWriter(client::Client& client, const Options& options)
      : client_(client), is_dry_(options.is_dry), objects_(client, options.target) {}

  // May write this key and earlier ones.
  cli::Outcome put(cli::ExportedKey key);
  // Keeps finish() from writing the PersistentVolumes, and returns their number.
  std::size_t drop_volumes() { return objects_.drop_volumes(); }
  // Writes all that is left.
  cli::Outcome finish();
  std::size_t lease_count() const { return leases_.size(); }

 private:
  struct ExportedLease {
    std::int64_t ttl = 0;
    std::int64_t id_here = 0;  // It is 0 until a key with this lease is written.
  };

  cli::Outcome write_ready();
  cli::Outcome write(std::vector<client::PutRequest> requests);
  client::Result<void> set_leases(std::vector<client::PutRequest>& requests);
  client::Result<std::int64_t> lease_like(std::int64_t exported_id, std::int64_t ttl);
  client::Result<void> keep_leases(std::vector<client::PutRequest>& requests);

  client::Client& client_;
  const bool is_dry_;
  std::unordered_map<std::int64_t, ExportedLease> leases_;  // by the file's ids
  std::unordered_set<std::int64_t> granted_;
  std::optional<bool> may_find_leases_;  // False if the cluster had none at the first write.
  std::vector<client::PutRequest> ready_;
  std::unordered_set<std::string> ready_keys_;
  std::size_t ready_bytes_ = 0;
  ImportObjects objects_;
  cli::Outcome outcome_;  // after a failure nothing is written: owners may be missing
};

}  // namespace etcd::ctl
