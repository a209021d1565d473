// ImportWriter: writes the keys of `import`, each with a revision of its own. Kubernetes resumes a
// watch after the last revision that it has seen, and would miss other keys of that revision.
//
// Owner: one command. Of two puts of one key, the later one wins. Kubernetes objects that have to
// wait for others (kube/write_order.h) stay in memory until finish().
#pragma once

#include <cstddef>
#include <string>
#include <unordered_map>
#include <vector>

#include "ctl/session.h"

namespace etcd::ctl {

class ImportWriter {
 public:
  explicit ImportWriter(client::Client& client) : client_(client) {}

  // May write this key and earlier ones.
  cli::Outcome put(client::PutRequest request);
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

  client::Client& client_;
  Puts ready_;
  Puts waiting_;
  cli::Outcome outcome_;  // after a failure nothing is written: owners may be missing
};

}  // namespace etcd::ctl
