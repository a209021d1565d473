#include "tls/certificate.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cctype>

#include "base/go_text.h"
#include "base/url.h"
#include "tls/openssl.h"

namespace etcd::tls {

namespace {

constexpr std::size_t kMostShownNames = 100;  // in error texts

std::string bytes_of(const ASN1_STRING* text) {
  return {reinterpret_cast<const char*>(ASN1_STRING_get0_data(text)), static_cast<std::size_t>(ASN1_STRING_length(text))};
}

// Letters, digits, hyphens and underscores between dots; in a certificate the first label may be
// "*".
bool is_host_name(std::string_view text, bool is_pattern) {
  if (is_pattern && text.starts_with("*.")) text.remove_prefix(2);
  const auto is_label = [](std::string_view label) {
    return !label.empty() && !label.starts_with('-') &&
           std::ranges::all_of(
               label, [](unsigned char c) { return std::isalnum(c) != 0 || c == '-' || c == '_'; });
  };
  return std::ranges::all_of(base::split(text, '.'), is_label);
}

std::string host_fault(const Certificate& certificate, const std::string& host, bool is_address) {
  const auto& valid_for = is_address ? certificate.ip_addresses : certificate.dns_names;
  const bool has_names = !certificate.dns_names.empty() || !certificate.ip_addresses.empty();
  if (!has_names && matches_name(certificate.common_name, host)) {
    return "certificate relies on legacy Common Name field, use SANs instead";
  }
  if (valid_for.size() >= kMostShownNames) {
    return "certificate is valid for " + std::to_string(valid_for.size()) +
           (is_address ? " IP SANs" : " names") + ", but none matched " + host;
  }
  if (!valid_for.empty())
    return "certificate is valid for " + base::join(valid_for, ", ") + ", not " + host;
  if (!is_address) return "certificate is not valid for any names, but wanted to match " + host;
  return "cannot validate certificate for " + host + " because it doesn't contain any IP SANs";
}

}  // namespace

std::string text_in_name(const X509_NAME* name, int kind) {
  int last = -1;
  for (int at = -1; (at = X509_NAME_get_index_by_NID(name, kind, at)) >= 0;) last = at;
  if (last < 0) return {};
  unsigned char* utf8 = nullptr;
  const int size =
      ASN1_STRING_to_UTF8(&utf8, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, last)));
  if (size < 0) return {};
  std::string text(reinterpret_cast<const char*>(utf8), static_cast<std::size_t>(size));
  OPENSSL_free(utf8);
  return text;
}

std::string address_text(std::string_view bytes) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  const int family = bytes.size() == 4 ? AF_INET : AF_INET6;
  if (bytes.size() != 4 && bytes.size() != 16) return {};
  inet_ntop(family, bytes.data(), text.data(), text.size());
  return text.data();
}

bool is_mapped_address(std::string_view bytes) {
  constexpr std::string_view kMapped("\0\0\0\0\0\0\0\0\0\0\xff\xff", 12);
  return bytes.size() == 16 && bytes.starts_with(kMapped);
}

std::string canonical_address(std::string_view text) {
  std::array<unsigned char, 16> bytes{};
  const std::string asked(text);
  if (inet_pton(AF_INET, asked.c_str(), bytes.data()) == 1) return asked;
  if (inet_pton(AF_INET6, asked.c_str(), bytes.data()) != 1) return {};
  const std::string_view address(reinterpret_cast<const char*>(bytes.data()), bytes.size());
  return address_text(is_mapped_address(address) ? address.substr(12) : address);
}

Certificate describe(const X509* certificate) {
  Certificate described{
      .common_name = text_in_name(X509_get_subject_name(certificate), NID_commonName),
      .dns_names = {},
      .ip_addresses = {},
      .issuer = text_in_name(X509_get_issuer_name(certificate), NID_commonName),
      .fingerprint = fingerprint_of(certificate)};
  if (described.issuer.empty())
    described.issuer = text_in_name(X509_get_issuer_name(certificate), NID_organizationName);
  if (std::tm expires{}; ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &expires) == 1)
    described.expires_s = ::timegm(&expires);
  if (X509_get_version(certificate) < X509_VERSION_3) return described;
  auto* const names = static_cast<GENERAL_NAMES*>(X509_get_ext_d2i(certificate, NID_subject_alt_name, nullptr, nullptr));
  if (names == nullptr) return described;
  for (int i = 0; i < sk_GENERAL_NAME_num(names); ++i) {
    const GENERAL_NAME* const name = sk_GENERAL_NAME_value(names, i);
    if (name->type == GEN_DNS) described.dns_names.push_back(bytes_of(name->d.dNSName));
    if (name->type != GEN_IPADD) continue;
    std::string address = address_text(bytes_of(name->d.iPAddress));
    if (!address.empty()) described.ip_addresses.push_back(std::move(address));
  }
  GENERAL_NAMES_free(names);
  return described;
}

void ignore_key_usage(X509* certificate) {
  const int at = X509_get_ext_by_NID(certificate, NID_key_usage, -1);
  if (at >= 0) X509_EXTENSION_free(X509_delete_ext(certificate, at));
}

std::string fingerprint_of(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> digest{};
  unsigned int size = 0;
  X509_digest(certificate, EVP_sha256(), digest.data(), &size);
  return {reinterpret_cast<const char*>(digest.data()), size};
}

std::string serial_of(const X509* certificate) { return bytes_of(X509_get0_serialNumber(certificate)); }

std::string without_last_dot(std::string_view name) {
  return std::string(name.ends_with('.') ? name.substr(0, name.size() - 1) : name);
}

bool matches_name(std::string_view pattern, std::string_view name) {
  const std::string given = base::lower_case(pattern);
  std::string wanted = base::lower_case(name);
  const bool is_plain = is_host_name(given, /*is_pattern=*/true) &&
                        is_host_name(without_last_dot(wanted), /*is_pattern=*/false);
  if (!is_plain) return given == wanted && !given.empty() && given != ".";
  wanted = without_last_dot(wanted);
  if (!given.starts_with("*.")) return given == wanted;
  const std::size_t dot = wanted.find('.');
  return dot != std::string::npos && wanted.substr(dot) == given.substr(1);
}

Status check_host(const Certificate& certificate, std::string_view host) {
  const bool is_in_brackets = host.starts_with('[') && host.ends_with(']');
  const std::string address =
      canonical_address(is_in_brackets ? host.substr(1, host.size() - 2) : host);
  const auto& valid_for = address.empty() ? certificate.dns_names : certificate.ip_addresses;
  const bool matches = std::ranges::any_of(valid_for, [&](const std::string& one) {
    return address.empty() ? matches_name(one, host) : canonical_address(one) == address;
  });
  if (matches) return {};
  return fail(Errc::kInvalid,
              "x509: " + host_fault(certificate, std::string(host), !address.empty()));
}

}  // namespace etcd::tls
