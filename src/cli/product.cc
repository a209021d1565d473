#include "cli/product.h"

#include "cli/output.h"

namespace etcd::cli {

void print_product_version() {
  print_line("etcd++ version: " ETCDPP_VERSION);
}

}  // namespace etcd::cli
