#include "tls/key_usage.h"

#include "tls/certificate_files.h"
#include "tls/chain_certificate.h"

namespace etcd::tls {

bool lacks_key_usage(const std::string& cert_file, Role role) {
  const auto file = read_certificates(cert_file);
  if (!file || file->certificates.empty()) return false;
  const auto leaf = read_for_chain(file->certificates.front().get());
  return leaf && !(role == Role::kClient ? leaf->is_for_clients : leaf->is_for_servers);
}

}  // namespace etcd::tls
