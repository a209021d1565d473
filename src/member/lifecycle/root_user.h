// RootUser: for --root-password-file, gives the user root that password and its role, and enables
// authentication. It proposes only what is missing, so several members may do this at once.
//
// Owner: the server. It runs on the thread of a Worker, and hashes the password there.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "base/file.h"
#include "base/log.h"
#include "node/node.h"
#include "node/stoppable_jobs.h"

namespace etcd::member {

// Errors: those of config/value_file.h; kInvalid if bcrypt cannot take it.
Result<std::string> read_root_password(base::FileSystem& files, const std::string& path);

class RootUser {
 public:
  struct Options {
    std::string password;  // It comes from read_root_password().
    int bcrypt_cost = 0;   // It is one that bcrypt accepts.
  };

  // It must live until the node is closed and the worker is not stepped any more.
  RootUser(node::Node& node, node::Worker& worker, Options options, base::Logger& logger)
      : node_(node), jobs_(worker), options_(std::move(options)), logger_(logger) {}

  // Retries until it succeeds. `done` then runs on the worker's thread.
  void begin(std::function<void()> done);

 private:
  void begin_round();
  void take_step();
  void propose(node::RequestKind kind, std::string request, const auth::View& users);
  void retry(const Error& error);
  std::string hashed_password() const;

  node::Node& node_;
  node::StoppableJobs jobs_;
  Options options_;
  base::Logger& logger_;
  std::unique_ptr<node::Proposer> proposer_ = node_.make_proposer();
  std::function<void()> done_;
  bool has_proposed_ = false;
};

}  // namespace etcd::member
