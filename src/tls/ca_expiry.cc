#include "tls/ca_expiry.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "tls/certificate_files.h"
#include "tls/chain_certificate.h"
#include "tls/signatures.h"

namespace etcd::tls {

namespace {

struct ParsedFile {
  std::vector<X509Ptr> owned;
  std::vector<ChainCertificate> certificates;  // They have views of `owned`.
};

ParsedFile parse_file(const std::string& path) {
  ParsedFile parsed;
  if (path.empty()) return parsed;
  if (auto file = read_certificates(path)) parsed.owned = std::move(file->certificates);
  for (const X509Ptr& one : parsed.owned) {
    if (auto read = read_for_chain(one.get())) parsed.certificates.push_back(std::move(*read));
  }
  return parsed;
}

bool is_signed_by(const ChainCertificate& certificate, const ChainCertificate& ca) {
  return &certificate != &ca && certificate.issuer == ca.subject &&
         signature_fault(certificate, ca).empty();
}

// Follows the chains upwards, the one that lasts longest first. A chain ends at a trusted CA or at
// a root. It also ends where the files lack the next CA, which only the other side may have.
std::optional<std::int64_t> issuer_expiry(const ParsedFile& own, const ParsedFile& trusted) {
  if (own.certificates.empty()) return std::nullopt;
  const ChainCertificate* const leaf = &own.certificates.front();
  std::map<const ChainCertificate*, bool> is_trusted;
  for (const ChainCertificate& ca : own.certificates) is_trusted[&ca] = false;
  for (const ChainCertificate& ca : trusted.certificates) is_trusted[&ca] = true;
  std::multimap<std::int64_t, const ChainCertificate*, std::greater<>> open = {{INT64_MAX, leaf}};
  for (int steps = 0; !open.empty() && steps < kMaxSignatureChecks; ++steps) {
    const auto [until_s, top] = *open.begin();
    open.erase(open.begin());
    const std::size_t known = open.size();
    const bool may_have_issuer = !is_trusted[top] && (top == leaf || top->issuer != top->subject);
    for (const auto& [ca, ignored] : is_trusted) {
      if (may_have_issuer && is_signed_by(*top, *ca))
        open.emplace(std::min(until_s, ca->valid_until_s), ca);
    }
    if (open.size() == known) return top == leaf ? std::nullopt : std::optional(until_s);
  }
  return std::nullopt;
}

// An expired CA that is left beside valid ones verifies nothing any more, so it does not count.
std::optional<std::int64_t> trusted_expiry(const ParsedFile& trusted, std::int64_t now_s) {
  std::map<std::pair<std::string_view, std::string_view>, std::int64_t> newest;
  for (const ChainCertificate& ca : trusted.certificates) {
    std::int64_t& until_s = newest[{ca.subject, ca.public_key}];
    until_s = std::max(until_s, ca.valid_until_s);
  }
  std::vector<std::int64_t> times;
  for (const auto& [ca, until_s] : newest) times.push_back(until_s);
  if (times.empty()) return std::nullopt;
  std::ranges::sort(times);
  const auto next = std::ranges::upper_bound(times, now_s);
  return next == times.end() ? times.back() : *next;
}

}  // namespace

CaExpiry ca_expiry_in(const CaFiles& files, std::int64_t now_s) {
  const ParsedFile trusted = parse_file(files.trusted_ca_file);
  return {issuer_expiry(parse_file(files.cert_file), trusted), trusted_expiry(trusted, now_s)};
}

}  // namespace etcd::tls
