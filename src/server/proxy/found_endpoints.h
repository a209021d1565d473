// The endpoints of a cluster that the DNS names to its proxies (--discovery-srv).
#pragma once

#include <string>
#include <vector>

#include "base/log.h"
#include "base/result.h"
#include "dns/client_endpoints.h"

namespace etcd::server {

struct SrvDiscovery {
  std::string domain = {};  // empty: nothing is looked up
  std::string service_suffix = {};
  std::string trusted_ca_file = {};  // empty: what the system trusts
  bool accepts_insecure = false;
};

// Those of the domain; unless insecure ones are accepted, only servers that speak TLS now and have
// a certificate for the domain. Each server gets 5 s. Blocks. kNotExist if there are no records,
// kIo and kInvalid for the file of the CA.
Result<std::vector<dns::ClientEndpoint>> found_endpoints(const SrvDiscovery& discovery,
                                                         const dns::NameService& names,
                                                         base::Logger& log);

}  // namespace etcd::server
