// Finds what a certificate may be used for. It reads the file; any thread.
#pragma once

#include <string>

#include "tls/context.h"

namespace etcd::tls {

// Whether the extended key usage of the file's first certificate excludes that end of a connection.
// Returns false if the file cannot be read.
bool lacks_key_usage(const std::string& cert_file, Role role);

}  // namespace etcd::tls
