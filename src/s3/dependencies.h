// The parts of the process that a store uses. Tests replace them.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "base/result.h"
#include "rpc/socket_address.h"

namespace etcd::s3 {

// The environment variables, and the files that they name.
struct Environment {
  std::function<const char*(const char* name)> variable;  // It works like std::getenv.
  base::FileSystem& files;
};

// Resolves "host:port". Every connection goes to an address that it has returned.
using Resolver = std::function<Result<std::vector<rpc::SocketAddress>>(const std::string&)>;

// The objects that it refers to must outlive the store.
struct Dependencies {
  Environment environment;
  base::Clock& clock;
  base::Logger& logger;
  Resolver resolve = rpc::look_up;
  // It is called between the pages of a listing. An error cancels the listing.
  std::function<Status()> may_continue = [] { return Status(); };
};

}  // namespace etcd::s3
