#include "tls/standing.h"

#include <openssl/err.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <utility>

#include "base/hex.h"
#include "tls/signatures.h"

namespace etcd::tls {

namespace {

std::string short_hash_of(std::string_view bytes) {
  constexpr std::size_t kHashBytes = 8;
  std::array<unsigned char, SHA256_DIGEST_LENGTH> digest{};
  SHA256(reinterpret_cast<const unsigned char*>(bytes.data()), bytes.size(), digest.data());
  return base::to_hex({reinterpret_cast<const char*>(digest.data()), kHashBytes});
}

std::string id_of_ca(const ChainCertificate& ca) {
  return short_hash_of(std::string(ca.subject).append(ca.public_key));
}

// Returns null if no CA of another name has signed it.
const ChainCertificate* parent_of(const ChainCertificate& ca, const Certificates& trusted) {
  if (ca.issuer == ca.subject) return nullptr;
  for (const ChainCertificate* const issuer : trusted.issuers_of(ca)) {
    if (signature_fault(ca, *issuer).empty()) return issuer;
  }
  return nullptr;
}

// Continues the chain with the trusted CAs above it. Two CAs may have signed each other.
Chain up_to_root(Chain chain, const Certificates& trusted) {
  for (const ChainCertificate* parent = parent_of(*chain.back(), trusted);
       parent != nullptr && std::ranges::count(chain, parent) == 0;
       parent = parent_of(*parent, trusted))
    chain.push_back(parent);
  return chain;
}

// Of CAs that are equally old, the one that was appended to the file counts as the newest.
std::string id_of_newest_root(const Certificates& trusted) {
  const ChainCertificate* newest = &trusted.all().front();
  for (const ChainCertificate& one : trusted.all()) {
    if (one.valid_from_s >= newest->valid_from_s) newest = &one;
  }
  return id_of_ca(*up_to_root({newest}, trusted).back());
}

bool has_ca_file(const Loaded& files) {
  return files.trust != nullptr && !files.settings.trusted_ca_file.empty();
}

// Returns null if this side has no certificate.
std::shared_ptr<const ShownChain> own_chain_in(const Loaded& files) {
  X509* const own = SSL_CTX_get0_certificate(files.ssl.get());
  if (own == nullptr) return nullptr;
  STACK_OF(X509)* others = nullptr;
  SSL_CTX_get0_chain_certs(files.ssl.get(), static_cast<void*>(&others));
  auto chain = std::make_shared<ShownChain>(others);
  X509_add_cert(chain->get(), own, X509_ADD_FLAG_UP_REF | X509_ADD_FLAG_PREPEND);
  return chain;
}

}  // namespace

Standing standing_of(const ShownChain& chain, Role shown_by, const Loaded& files) {
  Standing standing;
  std::optional<Refusal> refusal = find_revoked(chain.get(), files.revoked);
  if (!refusal && has_ca_file(files)) {
    const Certificates& trusted = files.trust->certificates();
    const auto note_cas = [&](const Chain& verified) {
      const Chain all = up_to_root(verified, trusted);
      // A trusted certificate is its own CA.
      for (std::size_t i = all.size() > 1 ? 1 : 0; i < all.size(); ++i)
        standing.cas.push_back(id_of_ca(*all[i]));
      standing.has_older_ca = standing.cas.back() != id_of_newest_root(trusted);
    };
    refusal = judge_shown(chain.get(), {.trusted = trusted,
                                        .revoked = files.revoked,
                                        .is_from_client = shown_by == Role::kClient,
                                        .on_accepted = note_cas});
    ERR_clear_error();
  }
  if (!refusal) return standing;
  return {.fault = std::move(refusal->why), .is_revoked = refusal->code == X509_V_ERR_CERT_REVOKED};
}

Census census_of(const Loaded& files, Role role) {
  Census census;
  census.verifies = files.trust != nullptr;
  census.allowed_common_names = files.settings.allowed_common_names;
  census.limits_hostnames = !files.settings.allowed_hostnames.empty();
  std::string serials;
  for (const auto& [serial, issuers] : files.revoked) serials += base::to_hex(serial) + ' ';
  if (!serials.empty()) census.revocations = short_hash_of(serials);
  if (const auto chain = own_chain_in(files)) {
    census.own = describe(sk_X509_value(chain->get(), 0));
    census.own_standing = standing_of(*chain, role, files);
  }
  if (!has_ca_file(files)) return census;
  const Certificates& trusted = files.trust->certificates();
  for (const ChainCertificate& ca : trusted.all()) {
    std::string id = id_of_ca(ca);
    if (std::ranges::count(census.cas, id, &TrustedCa::id) > 0) continue;
    census.cas.push_back(
        {std::move(id), ca.label, ca.valid_from_s, parent_of(ca, trusted) == nullptr});
  }
  return census;
}

}  // namespace etcd::tls
