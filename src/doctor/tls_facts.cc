#include "doctor/tls_facts.h"

#include <algorithm>
#include <utility>

#include "base/json_reader.h"

namespace etcd::doctor {

namespace {

// Later times would overflow as nanoseconds, or in a subtraction.
constexpr std::int64_t kMaxSecondsOfTls = INT64_MAX / 1'000'000'000;

Status read_up_to(const base::JsonReader& object, std::string_view key, std::int64_t& number,
                  std::int64_t limit = 1000 * kMaxSecondsOfTls) {
  TRY(object.read(key, number));
  number = std::clamp<std::int64_t>(number, 0, limit);
  return {};
}

Status read_row(const base::JsonReader& object, CaFacts& ca) {
  TRY(object.read("id", ca.id));
  TRY(object.read("name", ca.name));
  TRY(object.read("is_root", ca.is_root));
  return read_up_to(object, "valid_from_s", ca.valid_from_s, kMaxSecondsOfTls);
}

Status read_row(const base::JsonReader& object, CertificateFacts& certificate) {
  TRY(object.read("fingerprint", certificate.fingerprint));
  TRY(object.read("name", certificate.name));
  TRY(object.read("issuer", certificate.issuer));
  TRY(object.read("cas", certificate.cas));
  TRY(object.read("fault", certificate.fault));
  TRY(object.read("has_older_ca", certificate.has_older_ca));
  TRY(object.read("is_revoked", certificate.is_revoked));
  return read_up_to(object, "expires_s", certificate.expires_s, kMaxSecondsOfTls);
}

Status read_row(const base::JsonReader& object, AcceptedFacts& row) {
  TRY(object.read("use", row.use));
  TRY(object.read("host", row.host));
  std::vector<std::string> addresses;
  TRY(object.read("dns_names", row.valid_for));
  TRY(object.read("ip_addresses", addresses));
  row.valid_for.append_range(addresses);
  TRY(read_up_to(object, "connections", row.connections));
  TRY(read_up_to(object, "first_ms", row.first_ms));
  TRY(read_up_to(object, "connected_ms", row.connected_ms));
  return read_row(object, row.certificate);
}

Status read_row(const base::JsonReader& object, RejectedFacts& row) {
  TRY(object.read("use", row.use));
  TRY(object.read("host", row.host));
  TRY(object.read("cause", row.cause));
  TRY(read_up_to(object, "count", row.count));
  TRY(read_up_to(object, "first_ms", row.first_ms));
  TRY(read_up_to(object, "last_ms", row.last_ms));
  return read_row(object, row.certificate);
}

Status read_row(const base::JsonReader& object, TlsUseFacts& use);

template <typename Row>
Status read_list(const base::JsonReader& object, std::string_view key, std::vector<Row>& rows) {
  TRY_ASSIGN(const auto objects, object.objects(key));
  for (const base::JsonReader& one : objects) TRY(read_row(one, rows.emplace_back()));
  return {};
}

Status read_row(const base::JsonReader& object, TlsUseFacts& use) {
  TRY(object.read("use", use.use));
  TRY(object.read("verifies", use.verifies));
  TRY(object.read("allowed_names", use.allowed_names));
  TRY(object.read("limits_hostnames", use.limits_hostnames));
  TRY(object.read("revocations", use.revocations));
  TRY(object.read("reload_error", use.reload_error));
  TRY(read_up_to(object, "omitted", use.omitted));
  TRY(read_list(object, "cas", use.cas));
  TRY_ASSIGN(const auto own, object.object("own"));
  return read_row(own, use.own);
}

}  // namespace

const TlsUseFacts* TlsFacts::find(std::string_view use) const {
  const auto found = std::ranges::find(uses, use, &TlsUseFacts::use);
  return found == uses.end() ? nullptr : &*found;
}

Result<std::optional<TlsFacts>> tls_facts_in(std::string_view clients_page) {
  TRY_ASSIGN(const auto page, base::JsonReader::parse(clients_page));
  TRY_ASSIGN(const auto tls, page.object("tls"));
  if (tls.keys().empty()) return std::nullopt;
  TlsFacts facts;
  TRY(read_up_to(tls, "time_ms", facts.time_ms));
  TRY(tls.read("has_users", facts.has_users));
  TRY(read_list(tls, "uses", facts.uses));
  TRY(read_list(page, "certificates", facts.accepted));
  TRY(read_list(page, "rejected", facts.rejected));
  return facts;
}

}  // namespace etcd::doctor
