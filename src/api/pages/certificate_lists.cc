#include "api/pages/certificate_lists.h"

#include <algorithm>
#include <chrono>
#include <ranges>
#include <tuple>

#include "base/escaped_text.h"
#include "base/hex.h"
#include "rpc/client.h"
#include "text/format.h"
#include "tls/context.h"

namespace etcd::api {

namespace {

std::string shown_name(std::string_view name) {
  return base::escaped_text(name.substr(0, rpc::kMaxClientNameBytes));
}

void write_issuer_and_expiry(base::JsonWriter& json, const tls::Certificate& certificate) {
  const std::chrono::sys_seconds expires{std::chrono::seconds(certificate.expires_s)};
  json.field("issuer", shown_name(certificate.issuer));
  json.field("expires", text::format("{:%FT%TZ}", expires));
}

void write_certificate(base::JsonWriter& json, const tls::Certificate& certificate) {
  if (certificate.fingerprint.empty()) return;
  json.field("name", shown_name(certificate.common_name));
  write_issuer_and_expiry(json, certificate);
  json.field("expires_s", certificate.expires_s);
  json.field("fingerprint", base::to_hex(certificate.fingerprint));
}

void write_standing(base::JsonWriter& json, const tls::Standing& standing) {
  json.field_if("cas", standing.cas).field_if("has_older_ca", standing.has_older_ca);
  json.field_if("fault", base::escaped_text(standing.fault));
  json.field_if("is_revoked", standing.is_revoked);
}

void write_use(base::JsonWriter& json, const std::string& use, const tls::Census& census) {
  json.begin_object().field("use", use).field("verifies", census.verifies);
  json.field_if("allowed_names", census.allowed_common_names);
  json.field_if("limits_hostnames", census.limits_hostnames);
  json.field_if("revocations", census.revocations);
  json.field_if("reload_error", base::escaped_text(census.reload_error));
  json.key("cas").begin_array();
  for (const tls::TrustedCa& ca : census.cas) {
    json.begin_object().field("id", ca.id).field("name", shown_name(ca.name));
    json.field("valid_from_s", ca.valid_from_s).field("is_root", ca.is_root).end_object();
  }
  json.end_array().key("own").begin_object();
  if (census.own) write_certificate(json, *census.own);
  write_standing(json, census.own_standing);
  const std::size_t rows = census.accepted.size();
  json.end_object().field("omitted", rows - std::min(rows, CertificateLists::kMaxRows));
  json.end_object();
}

void write_accepted(base::JsonWriter& json, const std::string& use,
                    const tls::AcceptedCertificate& row) {
  json.begin_object().field("use", use).field("host", row.host);
  write_certificate(json, row.certificate);
  write_standing(json, row.standing);
  if (use == "peer") {
    json.field_if("dns_names", row.certificate.dns_names);
    json.field_if("ip_addresses", row.certificate.ip_addresses);
  }
  json.field("connections", row.connections).field("first_ms", row.first_ms);
  json.field("connected_ms", row.connected_ms).end_object();
}

void write_rejected(base::JsonWriter& json, const std::string& use,
                    const tls::RejectedHandshakes& row) {
  json.begin_object().field("use", use).field("host", row.host);
  write_certificate(json, row.certificate);
  json.field("cause", tls::name_of(row.cause)).field("count", row.count);
  json.field("first_ms", row.first_ms).field("last_ms", row.last_ms).end_object();
}

}  // namespace

CertificateLists::CertificateLists(const Context& context) : context_(context) {
  for (const TlsUse& use : context.options.tls_uses) {
    tls::Census& census = by_use_.emplace_back(use.name, use.context->census()).second;
    if (use.name == "peer-dial") census.accepted.clear();  // The peer port has the same members.
    std::ranges::sort(census.accepted, {}, [](const tls::AcceptedCertificate& row) {
      return std::tuple(row.standing.fault.empty(), !row.standing.has_older_ca,
                        row.certificate.expires_s);
    });
    if (use.name != "client") continue;
    for (const tls::AcceptedCertificate& row : census.accepted) {
      const tls::AcceptedCertificate*& shown = by_client_[{row.host, row.certificate.common_name}];
      const bool replaces =
          shown == nullptr || (shown->connections == 0 &&
                               (row.connections > 0 || row.connected_ms > shown->connected_ms));
      if (replaces) shown = &row;
    }
  }
}

void CertificateLists::write_for_client(base::JsonWriter& json, const std::string& host,
                                        const std::string& common_name) const {
  const auto found = by_client_.find({host, common_name});
  if (found != by_client_.end()) write_issuer_and_expiry(json, found->second->certificate);
}

void CertificateLists::write(base::JsonWriter& json) const {
  json.key("tls").begin_object().field("time_ms", context_.clock.wall_ns() / 1'000'000);
  json.field("has_users", context_.node.auth_view()->enabled()).key("uses").begin_array();
  for (const auto& [use, census] : by_use_) write_use(json, use, census);
  json.end_array().end_object().key("certificates").begin_array();
  for (const auto& [use, census] : by_use_) {
    for (const auto& row : census.accepted | std::views::take(kMaxRows))
      write_accepted(json, use, row);
  }
  json.end_array().key("rejected").begin_array();
  for (const auto& [use, census] : by_use_) {
    for (const tls::RejectedHandshakes& row : census.rejected) write_rejected(json, use, row);
  }
  json.end_array();
}

}  // namespace etcd::api
