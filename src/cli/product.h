// The version of etcd++, as the tools print it.
#pragma once

namespace etcd::cli {

// Prints the last line of `version`, which Go's tools do not have.
void print_product_version();

}  // namespace etcd::cli
