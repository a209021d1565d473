#include "pki/x509.h"

#include <arpa/inet.h>
#include <openssl/pem.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <array>
#include <ctime>
#include <memory>

#include "base/check.h"
#include "base/freed.h"
#include "base/hex.h"
#include "base/pem.h"
#include "base/time_text.h"
#include "base/url.h"

namespace etcd::pki {

namespace {

template <typename T, auto kFree>
using Owned = std::unique_ptr<T, base::Freed<kFree>>;
using X509Ptr = Owned<X509, X509_free>;
using KeyPtr = Owned<EVP_PKEY, EVP_PKEY_free>;
using IntegerPtr = Owned<ASN1_INTEGER, ASN1_INTEGER_free>;

constexpr std::chrono::days kCaLifetime{3650};
// A host whose clock is behind must accept a new certificate, too.
constexpr std::chrono::hours kMaxClockDifference{1};
constexpr std::size_t kSerialBytes = 16;

const unsigned char* bytes_of(std::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string_view text_of(const ASN1_STRING* string) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(string)),
          static_cast<std::size_t>(ASN1_STRING_length(string))};
}

template <typename T>
T* decode(T* (*d2i)(T**, const unsigned char**, long), std::string_view der) {
  const unsigned char* at = bytes_of(der);
  return d2i(nullptr, &at, static_cast<long>(der.size()));
}

template <typename T>
std::string encode(int (*i2d)(const T*, unsigned char**), const T* object) {
  std::string der(static_cast<std::size_t>(std::max(i2d(object, nullptr), 0)), '\0');
  auto* at = reinterpret_cast<unsigned char*>(der.data());
  i2d(object, &at);
  return der;
}

std::string pem_of(const char* label, std::string_view der) {
  const Owned<BIO, BIO_free> text(BIO_new(BIO_s_mem()));
  CHECK(PEM_write_bio(text.get(), label, "", bytes_of(der), static_cast<long>(der.size())) > 0);
  char* bytes = nullptr;
  const long size = BIO_get_mem_data(text.get(), &bytes);
  return {bytes, static_cast<std::size_t>(size)};
}

Time time_of(const ASN1_TIME* time) {
  std::tm parts{};
  return ASN1_TIME_to_tm(time, &parts) == 1 ? Time(std::chrono::seconds(::timegm(&parts))) : Time();
}

Owned<ASN1_TIME, ASN1_TIME_free> asn1_time(Time time) {
  return Owned<ASN1_TIME, ASN1_TIME_free>(ASN1_TIME_set(nullptr, time.time_since_epoch().count()));
}

IntegerPtr asn1_integer(std::string_view bytes) {
  IntegerPtr integer(ASN1_INTEGER_new());
  ASN1_STRING_set(integer.get(), bytes.data(), static_cast<int>(bytes.size()));
  return integer;
}

std::string common_name_in(const X509_NAME* name) {
  const int at = X509_NAME_get_index_by_NID(name, NID_commonName, -1);
  if (at < 0) return {};
  return std::string(text_of(X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at))));
}

std::vector<std::string> hosts_in(const X509* x509) {
  const Owned<GENERAL_NAMES, GENERAL_NAMES_free> names(
      static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(x509, NID_subject_alt_name, nullptr, nullptr)));
  std::vector<std::string> hosts;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names.get(), i);
    if (name->type == GEN_DNS) hosts.emplace_back(text_of(name->d.dNSName));
    if (name->type != GEN_IPADD) continue;
    const std::string_view ip = text_of(name->d.iPAddress);
    std::array<char, INET6_ADDRSTRLEN> text{};
    if (ip.size() != 4 && ip.size() != 16) continue;
    ::inet_ntop(ip.size() == 4 ? AF_INET : AF_INET6, ip.data(), text.data(), text.size());
    hosts.emplace_back(text.data());
  }
  return hosts;
}

Certificate describe(X509* x509) {
  Certificate certificate{.der = encode<X509>(i2d_X509, x509),
                          .serial = base::to_hex(text_of(X509_get0_serialNumber(x509))),
                          .common_name = common_name_in(X509_get_subject_name(x509)),
                          .issuer_name = common_name_in(X509_get_issuer_name(x509)),
                          .public_key = encode<EVP_PKEY>(i2d_PUBKEY, X509_get0_pubkey(x509)),
                          .hosts = hosts_in(x509),
                          .expires = time_of(X509_get0_notAfter(x509)),
                          .is_ca = X509_check_ca(x509) != 0};
  certificate.may_serve =
      !certificate.hosts.empty() && (X509_get_extended_key_usage(x509) & XKU_SSL_SERVER) != 0;
  return certificate;
}

Result<KeyPtr> read_key(std::string_view file) {
  const auto entry = base::find_private_key(file);
  if (!entry) return fail(Errc::kInvalid, "it has no private key in PEM");
  if (entry->is_encrypted)
    return fail(Errc::kInvalid, "it has a passphrase; remove that with `openssl pkey`");
  KeyPtr key(decode(d2i_AutoPrivateKey, entry->bytes));
  if (!key) return fail(Errc::kInvalid, "its private key is damaged");
  return key;
}

void add_extension(X509* x509, int kind, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, nullptr, x509, nullptr, nullptr, 0);
  const Owned<X509_EXTENSION, X509_EXTENSION_free> extension(
      X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()));
  CHECK(extension && X509_add_ext(x509, extension.get(), -1) == 1, value);
}

X509Ptr unsigned_certificate(const std::string& common_name, EVP_PKEY* key) {
  X509Ptr x509(X509_new());
  CHECK(X509_NAME_add_entry_by_NID(X509_get_subject_name(x509.get()), NID_commonName, MBSTRING_UTF8,
                                   bytes_of(common_name), static_cast<int>(common_name.size()), -1,
                                   0) == 1);
  X509_set_pubkey(x509.get(), key);
  add_extension(x509.get(), NID_subject_key_identifier, "hash");
  return x509;
}

// Returns null if the CA has no key identifier.
Owned<AUTHORITY_KEYID, AUTHORITY_KEYID_free> key_identifier_of(X509* ca) {
  const ASN1_OCTET_STRING* const id = X509_get0_subject_key_id(ca);
  Owned<AUTHORITY_KEYID, AUTHORITY_KEYID_free> identifier(id ? AUTHORITY_KEYID_new() : nullptr);
  if (identifier) identifier->keyid = ASN1_OCTET_STRING_dup(id);
  return identifier;
}

Result<Certificate> sign(X509* x509, const X509_NAME* issuer, EVP_PKEY* key, Time now, Time until) {
  std::string serial = secret_bytes(kSerialBytes);
  serial.front() = static_cast<char>((serial.front() & 0x3f) | 0x40);  // No leading zero, no sign.
  X509_set_version(x509, X509_VERSION_3);
  X509_set_serialNumber(x509, asn1_integer(serial).get());
  X509_set_issuer_name(x509, issuer);
  X509_set1_notBefore(x509, asn1_time(now - kMaxClockDifference).get());
  X509_set1_notAfter(x509, asn1_time(until).get());
  if (X509_sign(x509, key, nullptr) <= 0) return fail(Errc::kInvalid, "the CA's key cannot sign");
  return describe(X509Ptr(X509_dup(x509)).get());
}

Result<Certificate> sign_as(const Certificate& ca, const std::string& key_file, X509* x509,
                            const Period& period) {
  if (ca.expires <= period.now)
    return fail(Errc::kInvalid, "the CA has expired; replace it with `etcdutl cert rotate`");
  const X509Ptr issuer(decode(d2i_X509, ca.der));
  if (const auto identifier = key_identifier_of(issuer.get()))
    X509_add1_ext_i2d(x509, NID_authority_key_identifier, identifier.get(), 0, X509V3_ADD_APPEND);
  TRY_ASSIGN(const KeyPtr key, read_key(key_file));
  return sign(x509, X509_get_subject_name(issuer.get()), key.get(), period.now,
              std::min<Time>(period.now + period.length, ca.expires));
}

}  // namespace

std::string Certificate::pem() const {
  return pem_of("CERTIFICATE", der);
}

Result<std::vector<Certificate>> read_certificates(std::string_view file) {
  const base::Pem pem = base::read_pem(file);
  const auto damaged = fail(Errc::kInvalid, "it has a damaged certificate");
  if (pem.is_damaged) return damaged;
  std::vector<Certificate> certificates;
  for (const base::PemEntry& entry : pem.entries) {
    if (entry.label != "CERTIFICATE") continue;
    const X509Ptr x509(decode(d2i_X509, entry.bytes));
    if (!x509 || X509_get0_pubkey(x509.get()) == nullptr) return damaged;
    certificates.push_back(describe(x509.get()));
  }
  if (certificates.empty()) return fail(Errc::kInvalid, "it has no certificate in PEM");
  return certificates;
}

std::string new_key() {
  const KeyPtr key(EVP_EC_gen("P-256"));
  CHECK(key != nullptr);
  const Owned<PKCS8_PRIV_KEY_INFO, PKCS8_PRIV_KEY_INFO_free> info(EVP_PKEY2PKCS8(key.get()));
  return pem_of("PRIVATE KEY", encode<PKCS8_PRIV_KEY_INFO>(i2d_PKCS8_PRIV_KEY_INFO, info.get()));
}

std::string secret_bytes(std::size_t count) {
  std::string bytes(count, '\0');
  auto* const at = reinterpret_cast<unsigned char*>(bytes.data());
  CHECK(RAND_priv_bytes(at, static_cast<int>(count)) == 1);
  return bytes;
}

Result<Revocations> read_revocations(std::string_view der) {
  const Owned<X509_CRL, X509_CRL_free> list(decode(d2i_X509_CRL, der));
  if (!list || encode<X509_CRL>(i2d_X509_CRL, list.get()).size() != der.size())
    return fail(Errc::kInvalid, "it is not one list of revoked certificates in DER");
  Revocations revocations;
  const STACK_OF(X509_REVOKED)* const entries = X509_CRL_get_REVOKED(list.get());
  for (int i = 0; i < sk_X509_REVOKED_num(entries); ++i) {
    const X509_REVOKED* const entry = sk_X509_REVOKED_value(entries, i);
    revocations.emplace(base::to_hex(text_of(X509_REVOKED_get0_serialNumber(entry))),
                        time_of(X509_REVOKED_get0_revocationDate(entry)));
  }
  return revocations;
}

// The name tells the two CAs of a rotation apart.
Authority Authority::create(const std::string& key_file, Time now) {
  const KeyPtr key = read_key(key_file).value();
  const std::string day = base::utc_time(std::chrono::nanoseconds(now.time_since_epoch()).count());
  const X509Ptr x509 = unsigned_certificate(
      "etcd-ca-" + day.substr(0, day.find('T')) + "-" + base::to_hex(secret_bytes(2)), key.get());
  add_extension(x509.get(), NID_basic_constraints, "critical,CA:TRUE");
  add_extension(x509.get(), NID_key_usage, "critical,keyCertSign,cRLSign");
  const X509_NAME* const name = X509_get_subject_name(x509.get());
  return {sign(x509.get(), name, key.get(), now, now + kCaLifetime).value(), key_file};
}

Result<Authority> Authority::find(const std::vector<Certificate>& certificates,
                                  const std::string& key_file) {
  TRY_ASSIGN(const KeyPtr key, read_key(key_file));
  const std::string public_key = encode<EVP_PKEY>(i2d_PUBKEY, key.get());
  const Certificate* found = nullptr;
  for (const Certificate& one : certificates) {
    if (!one.is_ca || one.public_key != public_key) continue;
    if (found == nullptr || one.expires > found->expires) found = &one;
  }
  if (found == nullptr) return fail(Errc::kNotExist, "it is not the key of a CA in ca.crt");
  return Authority(*found, key_file);
}

bool Authority::has_issued(const Certificate& other) const {
  const KeyPtr key(decode(d2i_PUBKEY, certificate_.public_key));
  return X509_verify(X509Ptr(decode(d2i_X509, other.der)).get(), key.get()) == 1;
}

Result<Certificate> Authority::issue(const Subject& subject, const std::string& key_file,
                                     const Period& period) const {
  TRY_ASSIGN(const KeyPtr key, read_key(key_file));
  const X509Ptr x509 = unsigned_certificate(subject.common_name, key.get());
  add_extension(x509.get(), NID_basic_constraints, "critical,CA:FALSE");
  add_extension(x509.get(), NID_key_usage, "critical,digitalSignature");
  add_extension(x509.get(), NID_ext_key_usage,
                subject.hosts.empty() ? "clientAuth" : "serverAuth,clientAuth");
  std::vector<std::string> names;
  for (const std::string& host : subject.hosts)
    names.push_back((base::is_ip_address(host) ? "IP:" : "DNS:") + host);
  if (!names.empty()) add_extension(x509.get(), NID_subject_alt_name, base::join(names, ","));
  return sign_as(certificate_, key_file_, x509.get(), period);
}

Result<Certificate> Authority::renew(const Certificate& old, const Period& period) const {
  const X509Ptr from(decode(d2i_X509, old.der));
  const X509Ptr x509(X509_new());
  X509_set_subject_name(x509.get(), X509_get_subject_name(from.get()));
  X509_set_pubkey(x509.get(), X509_get0_pubkey(from.get()));
  for (int i = 0; i < X509_get_ext_count(from.get()); ++i) {
    X509_EXTENSION* const extension = X509_get_ext(from.get(), i);
    if (OBJ_obj2nid(X509_EXTENSION_get_object(extension)) != NID_authority_key_identifier)
      X509_add_ext(x509.get(), extension, -1);
  }
  return sign_as(certificate_, key_file_, x509.get(), period);
}

std::string Authority::revocation_list(const Revocations& revocations, Time now) const {
  const X509Ptr issuer(decode(d2i_X509, certificate_.der));
  const Owned<X509_CRL, X509_CRL_free> list(X509_CRL_new());
  X509_CRL_set_version(list.get(), X509_CRL_VERSION_2);
  X509_CRL_set_issuer_name(list.get(), X509_get_subject_name(issuer.get()));
  X509_CRL_set1_lastUpdate(list.get(), asn1_time(now - kMaxClockDifference).get());
  X509_CRL_set1_nextUpdate(list.get(), asn1_time(certificate_.expires).get());
  for (const auto& [serial, time] : revocations) {
    X509_REVOKED* const entry = X509_REVOKED_new();
    X509_REVOKED_set_serialNumber(entry, asn1_integer(base::from_hex(serial).value()).get());
    X509_REVOKED_set_revocationDate(entry, asn1_time(time).get());
    X509_CRL_add0_revoked(list.get(), entry);
  }
  if (const auto identifier = key_identifier_of(issuer.get()))
    X509_CRL_add1_ext_i2d(list.get(), NID_authority_key_identifier, identifier.get(), 0, 0);
  CHECK(X509_CRL_sign(list.get(), read_key(key_file_).value().get(), nullptr) > 0);
  return encode<X509_CRL>(i2d_X509_CRL, list.get());
}

}  // namespace etcd::pki
