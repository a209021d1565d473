#include "tls/shown.h"

#include <ctime>
#include <utility>

#include "base/hex.h"
#include "tls/certificate.h"
#include "tls/chain_certificate.h"
#include "tls/signatures.h"

namespace etcd::tls {

namespace {

// The code decides which alert is sent. Like Go, we send specific alerts to clients only.
int code_of(Verdict::Kind kind, bool is_from_client) {
  if (!is_from_client || kind == Verdict::Kind::kRefused) return X509_V_ERR_CERT_REJECTED;
  return kind == Verdict::Kind::kOutOfTime ? X509_V_ERR_CERT_HAS_EXPIRED
                                           : X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY;
}

struct Shown {
  std::optional<ChainCertificate> leaf;
  Certificates others;
};

// Errors have Go's text without its "tls: ".
Result<Shown> read(const STACK_OF(X509)* shown, const std::string& from) {
  Shown all;
  for (int i = 0; i < sk_X509_num(shown); ++i) {
    X509* const one = sk_X509_value(shown, i);
    const std::string fault = shown_key_fault(one, /*is_first=*/i == 0);
    if (!fault.empty()) return fail(Errc::kInvalid, from + " " + fault);
    auto certificate = read_for_chain(one);
    if (!certificate)
      return fail(Errc::kInvalid,
                  "failed to parse " + from + " certificate: " + certificate.error().detail);
    if (i == 0) {
      all.leaf = std::move(*certificate);
    } else {
      all.others.add(std::move(*certificate));
    }
  }
  if (!all.leaf) return fail(Errc::kInvalid, from + " didn't provide a certificate");
  return all;
}

std::optional<Refusal> revocation(const X509* certificate, const Revoked& revoked) {
  const std::string serial = serial_of(certificate);
  if (!revoked.contains(serial)) return std::nullopt;
  return Refusal{X509_V_ERR_CERT_REVOKED,
                 "transport: certificate serial " + base::to_hex(serial) + " revoked"};
}

// Authorities often count from the same number. So a trusted one is revoked only if its own issuer
// says so, or else the revocation of one client could shut out all others.
bool is_revoked_by_issuer(const ChainCertificate& trusted, const Revoked& revoked) {
  const auto found = revoked.find(serial_of(trusted.x509));
  return found != revoked.end() && trusted.issuer != trusted.subject &&
         found->second.contains(trusted.issuer);
}

}  // namespace

std::optional<Refusal> judge_shown(const STACK_OF(X509)* shown, const ShownRules& rules) {
  const auto all = read(shown, rules.is_from_client ? "client" : "server");
  if (!all) return Refusal{X509_V_ERR_CERT_REJECTED, "tls: " + all.error().detail};
  const Verdict verdict = find_chain(*all->leaf, all->others, rules.trusted,
                                     {.leaf_is_of_client = rules.is_from_client,
                                      .now_s = std::time(nullptr),
                                      .name_fault = rules.name_fault,
                                      .signature_fault = signature_fault,
                                      .has_valid_policies = has_valid_policies});
  if (verdict.kind != Verdict::Kind::kGood) {
    return Refusal{code_of(verdict.kind, rules.is_from_client),
                   "tls: failed to verify certificate: " + verdict.fault};
  }
  if (auto refusal = find_revoked(shown, rules.revoked)) return refusal;
  const ChainCertificate& trusted = *verdict.chain.back();
  if (is_revoked_by_issuer(trusted, rules.revoked)) return revocation(trusted.x509, rules.revoked);
  if (rules.on_accepted) rules.on_accepted(verdict.chain);
  return std::nullopt;
}

std::optional<Refusal> find_revoked(const STACK_OF(X509)* shown, const Revoked& revoked) {
  for (int i = 0; i < sk_X509_num(shown); ++i) {
    if (auto refusal = revocation(sk_X509_value(shown, i), revoked)) return refusal;
  }
  return std::nullopt;
}

}  // namespace etcd::tls
