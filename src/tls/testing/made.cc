#include "tls/testing/made.h"

#include <openssl/ec.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>

#include <cstdio>

#include "base/check.h"

namespace etcd::tls::testing {

namespace {

constexpr long kDay = 24 * 60 * 60;

using FilePtr = std::unique_ptr<std::FILE, Freed<std::fclose>>;

FilePtr create_file(const std::string& path) {
  FilePtr file(std::fopen(path.c_str(), "w"));
  CHECK(file != nullptr, path);
  return file;
}

void add_extensions(X509* certificate, X509* issuer, const Recipe& recipe) {
  const std::unique_ptr<CONF, Freed<NCONF_free>> settings(NCONF_new(nullptr));
  for (const auto& [name, value] : recipe.extensions) {
    X509V3_CTX context;
    X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
    X509V3_set_nconf(&context, settings.get());
    X509_EXTENSION* const extension =
        X509V3_EXT_nconf(settings.get(), &context, name.c_str(), value.c_str());
    CHECK(extension != nullptr, name, value);
    X509_add_ext(certificate, extension, -1);
    X509_EXTENSION_free(extension);
  }
}

// Since OpenSSL 3.2, X509_sign() raises the version of a certificate with extensions to 3.
void sign_as_version(X509* certificate, int version, EVP_PKEY* key, const EVP_MD* digest) {
  X509_set_version(certificate, version - 1);
  unsigned char* body = nullptr;
  const auto body_size = static_cast<std::size_t>(i2d_re_X509_tbs(certificate, &body));
  const std::unique_ptr<EVP_MD_CTX, Freed<EVP_MD_CTX_free>> context(EVP_MD_CTX_new());
  std::vector<unsigned char> signature(static_cast<std::size_t>(EVP_PKEY_get_size(key)));
  std::size_t size = signature.size();
  CHECK(EVP_DigestSignInit(context.get(), nullptr, digest, nullptr, key) == 1);
  CHECK(EVP_DigestSign(context.get(), signature.data(), &size, body, body_size) == 1);
  OPENSSL_free(body);
  const ASN1_BIT_STRING* field = nullptr;
  X509_get0_signature(&field, nullptr, certificate);
  ASN1_STRING_set(const_cast<ASN1_BIT_STRING*>(field), signature.data(), static_cast<int>(size));
}

// Encodes and parses the certificate again: only a parsed one keeps its encoded bytes.
X509Ptr as_received(X509* certificate) {
  unsigned char* der = nullptr;
  const int size = i2d_X509(certificate, &der);
  const unsigned char* at = der;
  X509Ptr received(d2i_X509(nullptr, &at, size));
  OPENSSL_free(der);
  CHECK(received != nullptr);
  return received;
}

}  // namespace

KeyPtr new_key(const std::string& kind) {
  if (kind.starts_with("RSA:")) return KeyPtr(EVP_RSA_gen(std::stoul(kind.substr(4))));
  return KeyPtr(kind == "ED25519" ? EVP_PKEY_Q_keygen(nullptr, nullptr, "ED25519")
                                  : EVP_EC_gen(kind.c_str()));
}

Made make(const Recipe& recipe, const Made* issuer, KeyPtr key) {
  X509Ptr made(X509_new());
  X509* const certificate = made.get();
  X509_set_version(certificate, recipe.version - 1);
  ASN1_INTEGER_set(X509_get_serialNumber(certificate), recipe.serial);
  X509_NAME_add_entry_by_txt(X509_get_subject_name(certificate), "CN", MBSTRING_UTF8,
                             reinterpret_cast<const unsigned char*>(recipe.common_name.c_str()), -1,
                             -1, 0);
  X509* const above = issuer == nullptr ? certificate : issuer->certificate.get();
  X509_set_issuer_name(certificate, X509_get_subject_name(above));
  X509_gmtime_adj(X509_getm_notBefore(certificate), recipe.valid_from_days * kDay);
  X509_gmtime_adj(X509_getm_notAfter(certificate), recipe.valid_until_days * kDay);
  X509_set_pubkey(certificate, key.get());
  add_extensions(certificate, above, recipe);
  const EVP_MD* const digest =
      recipe.digest.empty() ? nullptr : EVP_get_digestbyname(recipe.digest.c_str());
  EVP_PKEY* const signer = issuer == nullptr ? key.get() : issuer->key.get();
  CHECK(X509_sign(certificate, signer, digest) > 0);
  if (X509_get_version(certificate) != recipe.version - 1)
    sign_as_version(certificate, recipe.version, signer, digest);
  return {as_received(certificate), std::move(key)};
}

Recipe authority(const std::string& common_name) {
  return {.common_name = common_name, .extensions = {{"basicConstraints", "critical,CA:TRUE"}}};
}

KeyPtr same_key(const Made& made) {
  EVP_PKEY_up_ref(made.key.get());
  return KeyPtr(made.key.get());
}

void write_chain(const std::string& path, const std::vector<const Made*>& chain) {
  const FilePtr file = create_file(path);
  for (const Made* const one : chain) PEM_write_X509(file.get(), one->certificate.get());
}

void write_key(const std::string& path, const Made& made) {
  PEM_write_PrivateKey(create_file(path).get(), made.key.get(), nullptr, nullptr, 0, nullptr,
                       nullptr);
}

}  // namespace etcd::tls::testing
