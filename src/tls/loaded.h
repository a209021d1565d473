// Loaded: one version of a context's files as OpenSSL wants them. For this room alone; immutable.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.h"
#include "tls/context.h"
#include "tls/openssl.h"
#include "tls/shown.h"
#include "tls/trust.h"

namespace etcd::tls {

struct Loaded {
  Settings settings;
  std::shared_ptr<BIO_METHOD> socket;  // before `ssl`: it outlives what uses it
  std::shared_ptr<SSL_CTX> ssl;
  std::shared_ptr<const Trust> trust;  // where certificates are verified
  Revoked revoked;
  std::optional<std::int64_t> expires_s;  // this side's own certificate
  std::vector<std::string> damaged;       // files of which some entries were left out
};

Result<std::shared_ptr<const Loaded>> load(Role role, const Settings& settings);
Result<Revoked> read_revoked(const std::string& path);
// The files that load() reads.
std::vector<std::string> files_of(Role role, const Settings& settings);

// OpenSSL's calls back into a session (session.cc).
void note_message(int is_sent, int version, int type, const void* bytes, std::size_t size, SSL* ssl, void*);
int verify_chain(X509_STORE_CTX* store, void*);
int choose_protocol(SSL* ssl, const unsigned char** chosen, unsigned char* size, const unsigned char* offered,
                    unsigned int offered_size, void*);

}  // namespace etcd::tls
