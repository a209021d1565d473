#include "tls/loaded.h"

#include <openssl/err.h>

#include <algorithm>
#include <ctime>
#include <string_view>

#include "base/check.h"
#include "base/pem.h"
#include "tls/certificate.h"
#include "tls/certificate_files.h"
#include "tls/cipher_suites.h"
#include "tls/socket_bio.h"
#include "tls/words.h"

namespace etcd::tls {

namespace {

constexpr unsigned char kSessionContext[] = "etcd";

// The file's certificates are shown as they stand there, the first one being this side's own.
Status use_certificate(Loaded& loaded, const std::string& cert_file, const std::string& key_file) {
  SSL_CTX* const ssl = loaded.ssl.get();
  TRY_ASSIGN(const CertificateFile file, read_certificates(cert_file));
  const std::vector<X509Ptr>& chain = file.certificates;
  if (file.is_damaged) loaded.damaged.push_back(cert_file);
  TRY_ASSIGN(const KeyPtr key, read_private_key(key_file));
  const auto has_key = [&](const X509Ptr& one) {
    return X509_check_private_key(one.get(), key.get()) == 1;
  };
  if (!has_key(chain.front())) {
    const std::string why = "tls: private key does not match public key";
    if (std::ranges::none_of(chain, has_key)) return invalid(key_file, why);
    return invalid(cert_file, why + ": the key's certificate must come first");
  }
  std::tm expires{};
  if (ASN1_TIME_to_tm(X509_get0_notAfter(chain.front().get()), &expires) == 1)
    loaded.expires_s = timegm(&expires);
  ignore_key_usage(chain.front().get());
  if (SSL_CTX_use_certificate(ssl, chain.front().get()) != 1) return invalid(cert_file, take_error());
  for (std::size_t i = 1; i < chain.size(); ++i) {
    if (SSL_CTX_add1_chain_cert(ssl, chain[i].get()) != 1) return invalid(cert_file, take_error());
  }
  if (SSL_CTX_use_PrivateKey(ssl, key.get()) != 1) return invalid(key_file, take_error());
  return {};
}

// Clients may choose among their certificates by the names of those that a file makes trusted.
void ask_for_issuers(SSL_CTX* ssl, const Trust& trust) {
  for (const ChainCertificate& one : trust.certificates().all())
    SSL_CTX_add_client_CA(ssl, one.x509);
}

// Adds the lists in `der`, one after the other. Returns false if one is malformed. Like Go, we
// accept other bytes at the end.
bool append_lists(std::string_view der, std::vector<CrlPtr>& lists) {
  constexpr char kSequence = 0x30;
  do {
    const auto* const begin = reinterpret_cast<const unsigned char*>(der.data());
    const auto* at = begin;
    CrlPtr list(d2i_X509_CRL(nullptr, &at, static_cast<long>(der.size())));
    if (!list) return false;
    lists.push_back(std::move(list));
    der.remove_prefix(static_cast<std::size_t>(at - begin));
  } while (der.starts_with(kSequence));
  return true;
}

// Reads the lists of a file, in DER or PEM; it may have those of several authorities. Returns none
// if one is malformed: without it, the certificates that it revokes would be accepted.
std::vector<CrlPtr> lists_of(const std::string& text) {
  const base::Pem pem = base::read_pem(text);
  std::vector<CrlPtr> lists;
  if (pem.is_damaged) return lists;
  if (pem.entries.empty() && !append_lists(text, lists)) lists.clear();
  for (const base::PemEntry& entry : pem.entries) {
    if (!entry.label.ends_with("CRL")) continue;
    if (!append_lists(entry.bytes, lists)) return {};
  }
  return lists;
}

int version_number(Version version) {
  if (version == Version::kTls13) return TLS1_3_VERSION;
  return version == Version::kTls12 ? TLS1_2_VERSION : 0;
}

using SecurityCallback = int(const SSL*, const SSL_CTX*, int, int, int, void*, void*);

// Certificates are judged by the rules of chains, and this side's own by the other end.
int check_security(const SSL* ssl, const SSL_CTX* context, int what, int bits, int id, void* other,
                   void* usual) {
  if ((what & SSL_SECOP_OTHER_TYPE) == SSL_SECOP_OTHER_CERT) return 1;
  return reinterpret_cast<SecurityCallback*>(usual)(ssl, context, what, bits, id, other, nullptr);
}

// Prefers the post-quantum hybrid, as Go does. OpenSSL has it since 3.5, and older versions reject
// the first list. The client library meets its OpenSSL only when a user links it, so the choice
// cannot be made at compile time.
void set_key_exchanges(SSL_CTX* ssl) {
  // A client sends a key for each starred group, so that neither kind of server needs a second
  // round trip. A server asks for another key only to reach a group before the slash.
  if (SSL_CTX_set1_groups_list(ssl, "*X25519MLKEM768/*X25519:P-256:P-384:P-521") == 1) return;
  ERR_clear_error();
  CHECK(SSL_CTX_set1_groups_list(ssl, "X25519:P-256:P-384:P-521") == 1);
}

Status set_rules(SSL_CTX* ssl, const Settings& settings) {
  SSL_CTX_set_options(ssl, SSL_OP_NO_RENEGOTIATION | SSL_OP_NO_COMPRESSION | SSL_OP_NO_TICKET |
                               SSL_OP_IGNORE_UNEXPECTED_EOF | SSL_OP_CIPHER_SERVER_PREFERENCE | SSL_OP_PRIORITIZE_CHACHA);
#ifdef SSL_OP_NO_RX_CERTIFICATE_COMPRESSION
  // OpenSSL 3.2 and later would decompress the certificates of a peer that is not yet verified.
  SSL_CTX_set_options(ssl,
                      SSL_OP_NO_RX_CERTIFICATE_COMPRESSION | SSL_OP_NO_TX_CERTIFICATE_COMPRESSION);
#endif
  SSL_CTX_set_mode(ssl, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER |
                            SSL_MODE_RELEASE_BUFFERS | SSL_MODE_NO_AUTO_CHAIN);
  SSL_CTX_set_read_ahead(ssl, 1);
  SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_num_tickets(ssl, 0);
  SSL_CTX_set_session_id_context(ssl, kSessionContext, sizeof kSessionContext - 1);
  SSL_CTX_set_security_level(ssl, 1);  // as Go's: no SHA-1 in handshakes
  SSL_CTX_set0_security_ex_data(ssl, reinterpret_cast<void*>(SSL_CTX_get_security_callback(ssl)));
  SSL_CTX_set_security_callback(ssl, check_security);
  SSL_CTX_set_min_proto_version(ssl, version_number(settings.lowest));
  SSL_CTX_set_max_proto_version(ssl, version_number(settings.highest));
  set_key_exchanges(ssl);
  CHECK(SSL_CTX_set_ciphersuites(ssl, kTls13Suites) == 1);
  TRY_ASSIGN(const std::string suites, openssl_suites(settings.cipher_suites));
  if (!suites.empty()) return SSL_CTX_set_cipher_list(ssl, suites.c_str()) == 1 ? Status() : invalid("cipher suites", take_error());
  if (settings.highest == Version::kTls12) {
    return fail(Errc::kUnsupported, "none of the given TLS cipher suites is one that this server has");
  }
  SSL_CTX_set_min_proto_version(ssl, TLS1_3_VERSION);  // none of TLS 1.2
  return {};
}

// What is shown on this side.
std::pair<std::string, std::string> certificate_of(Role role, const Settings& settings) {
  if (role == Role::kClient && !settings.client_cert_file.empty()) {
    return {settings.client_cert_file, settings.client_key_file};
  }
  return {settings.cert_file, settings.key_file};
}

Status check_pairs(Role role, const Settings& settings) {
  if (settings.allowed_common_names.size() > 0 && settings.allowed_hostnames.size() > 0) {
    return fail(Errc::kInvalid, "AllowedCNs and AllowedHostnames are mutually exclusive");
  }
  if (role == Role::kClient && !settings.has_certificate()) return {};
  if (settings.cert_file.empty() || settings.key_file.empty()) {
    return fail(Errc::kInvalid, "KeyFile and CertFile must both be present[key: " + settings.key_file +
                                    ", cert: " + settings.cert_file + "]");
  }
  if (settings.client_cert_file.empty() == settings.client_key_file.empty()) return {};
  return fail(Errc::kInvalid, "ClientKeyFile and ClientCertFile must both be present or both absent: key: " +
                                  settings.client_key_file + ", cert: " + settings.client_cert_file + "]");
}

}  // namespace

Result<Revoked> read_revoked(const std::string& path) {
  TRY_ASSIGN(const std::string text, read_file(path));
  const std::vector<CrlPtr> lists = lists_of(text);
  if (lists.empty()) return invalid(path, "x509: malformed crl");
  ERR_clear_error();
  Revoked all;
  for (const CrlPtr& list : lists) {
    const unsigned char* name = nullptr;
    std::size_t size = 0;
    X509_NAME_get0_der(X509_CRL_get_issuer(list.get()), &name, &size);
    const STACK_OF(X509_REVOKED)* const revoked = X509_CRL_get_REVOKED(list.get());
    for (int i = 0; i < sk_X509_REVOKED_num(revoked); ++i) {
      const ASN1_INTEGER* const serial =
          X509_REVOKED_get0_serialNumber(sk_X509_REVOKED_value(revoked, i));
      const std::string number(reinterpret_cast<const char*>(ASN1_STRING_get0_data(serial)),
                               static_cast<std::size_t>(ASN1_STRING_length(serial)));
      all[number].emplace(reinterpret_cast<const char*>(name), size);
    }
  }
  return all;
}

std::vector<std::string> files_of(Role role, const Settings& settings) {
  std::vector<std::string> files;
  const auto [cert_file, key_file] = certificate_of(role, settings);
  for (const std::string& file : {cert_file, key_file, settings.trusted_ca_file, settings.crl_file}) {
    if (!file.empty()) files.push_back(file);
  }
  return files;
}

Result<std::shared_ptr<const Loaded>> load(Role role, const Settings& settings) {
  TRY(check_pairs(role, settings));
  auto loaded = std::make_shared<Loaded>();
  loaded->settings = settings;
  loaded->socket = socket_method();
  loaded->ssl =
      SslContextPtr(SSL_CTX_new(role == Role::kServer ? TLS_server_method() : TLS_client_method()));
  SSL_CTX* const ssl = loaded->ssl.get();
  CHECK(ssl != nullptr);
  TRY(set_rules(ssl, settings));
  const auto [cert_file, key_file] = certificate_of(role, settings);
  if (!cert_file.empty()) TRY(use_certificate(*loaded, cert_file, key_file));
  if (!settings.crl_file.empty()) {
    TRY_ASSIGN(loaded->revoked, read_revoked(settings.crl_file));
  }
  SSL_CTX_set_msg_callback(ssl, note_message);
  SSL_CTX_set_cert_verify_callback(ssl, verify_chain, nullptr);
  SSL_CTX_set_alpn_select_cb(ssl, choose_protocol, nullptr);
  const bool verifies = role == Role::kServer ? settings.demands_client_certificate() : settings.verify_server;
  SSL_CTX_set_verify(ssl, verifies ? SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT : SSL_VERIFY_NONE, nullptr);
  if (!verifies) return loaded;
  TRY_ASSIGN(loaded->trust, Trust::open(settings.trusted_ca_file));
  if (loaded->trust->is_damaged()) loaded->damaged.push_back(settings.trusted_ca_file);
  if (role == Role::kServer && !settings.trusted_ca_file.empty())
    ask_for_issuers(ssl, *loaded->trust);
  return loaded;
}

}  // namespace etcd::tls
