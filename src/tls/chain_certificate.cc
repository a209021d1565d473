#include "tls/chain_certificate.h"

#include <openssl/err.h>

#include <algorithm>
#include <ctime>
#include <utility>

#include "tls/certificate.h"

namespace etcd::tls {

namespace {

constexpr int kCertificateSigning = 5;  // the bit of a key usage
constexpr int kKeyUsages = 9;

template <typename T, auto kFree>
using Owned = std::unique_ptr<T, Freed<kFree>>;

tl::unexpected<Error> malformed(const std::string& what) {
  return fail(Errc::kInvalid, "x509: " + what);
}

std::string_view view(const unsigned char* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

std::string_view view(const ASN1_STRING* text) {
  return view(ASN1_STRING_get0_data(text), static_cast<std::size_t>(ASN1_STRING_length(text)));
}

std::string_view view(const X509_NAME* name) {
  const unsigned char* der = nullptr;
  std::size_t size = 0;
  return X509_NAME_get0_der(name, &der, &size) == 1 ? view(der, size) : std::string_view();
}

std::string_view view(const ASN1_OBJECT* id) {
  return view(OBJ_get0_data(id), OBJ_length(id));
}

// Parses an extension to T, OpenSSL's type for its kind. Null if it is malformed.
template <typename T, auto kFree>
Owned<T, kFree> read(X509_EXTENSION* extension) {
  Owned<T, kFree> value(static_cast<T*>(X509V3_EXT_d2i(extension)));
  ERR_clear_error();
  return value;
}

Result<std::int64_t> seconds_of(const ASN1_TIME* time) {
  std::tm parts{};
  if (ASN1_TIME_to_tm(time, &parts) != 1) return malformed("unsupported time format");
  return static_cast<std::int64_t>(timegm(&parts));
}

bool is_ascii(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return static_cast<unsigned char>(c) < 0x80; });
}

// ---- Names, and limits of names

// Adds `name` to the list of its kind. Returns false for kinds that `Names` does not have.
Result<bool> add_name(const GENERAL_NAME* name, Names& names, const std::string& what) {
  int kind = 0;
  const auto* const value = static_cast<const ASN1_STRING*>(GENERAL_NAME_get0_value(name, &kind));
  std::vector<std::string>* const list = kind == GEN_DNS     ? &names.dns
                                         : kind == GEN_EMAIL ? &names.emails
                                         : kind == GEN_URI   ? &names.uris
                                         : kind == GEN_IPADD ? &names.addresses
                                                             : nullptr;
  if (list == nullptr) return false;
  const std::string_view text = view(value);
  if (kind != GEN_IPADD && !is_ascii(text)) return malformed(what + " is malformed");
  list->emplace_back(text);
  return true;
}

Status read_names(X509_EXTENSION* extension, ChainCertificate& out, bool& is_known) {
  const auto names = read<GENERAL_NAMES, GENERAL_NAMES_free>(extension);
  if (names == nullptr) return malformed("invalid subject alternative names");
  is_known = false;
  for (int i = 0; i < sk_GENERAL_NAME_num(names.get()); ++i) {
    TRY_ASSIGN(const bool is_added,
               add_name(sk_GENERAL_NAME_value(names.get(), i), out.names, "SAN"));
    is_known = is_known || is_added;
  }
  for (const std::string& address : out.names.addresses) {
    if (address.size() == 4 || address.size() == 16) continue;
    return malformed("cannot parse IP address of length " + std::to_string(address.size()));
  }
  out.alternative_names = view(X509_EXTENSION_get_data(extension));
  return {};
}

// True for a network mask: some one bits, then only zero bits.
bool is_mask(std::string_view mask) {
  const auto part = std::ranges::find_if(mask, [](char byte) { return byte != '\xff'; });
  if (part == mask.end()) return true;
  const int zeros = 0xff & ~static_cast<unsigned char>(*part);
  return (zeros & (zeros + 1)) == 0 &&
         std::all_of(part + 1, mask.end(), [](char byte) { return byte == 0; });
}

Status check_limits(const Names& names) {
  const auto is_limit = [](const std::string& domain) {
    return is_domain(domain, /*in_limits=*/true);
  };
  for (const auto* const domains : {&names.dns, &names.uris}) {
    if (!std::ranges::all_of(*domains, is_limit))
      return malformed("failed to parse a domain of NameConstraints");
  }
  for (const std::string& email : names.emails) {
    if (!is_limit(email.substr(email.rfind('@') + 1)))
      return malformed("failed to parse rfc822Name constraint");
  }
  for (const std::string& network : names.addresses) {
    const std::size_t size = network.size();
    if (size != 8 && size != 32)
      return malformed("IP constraint contained value of length " + std::to_string(size));
    if (!is_mask(std::string_view(network).substr(size / 2)))
      return malformed("IP constraint contained invalid mask");
  }
  return {};
}

Status add_limits(const STACK_OF(GENERAL_SUBTREE)* trees, Names& names, bool& is_known) {
  for (int i = 0; i < sk_GENERAL_SUBTREE_num(trees); ++i) {
    TRY_ASSIGN(const bool is_added,
               add_name(sk_GENERAL_SUBTREE_value(trees, i)->base, names, "a constraint value"));
    is_known = is_known && is_added;
  }
  return check_limits(names);
}

Status read_limits(X509_EXTENSION* extension, ChainCertificate& out, bool& is_known) {
  const auto limits = read<NAME_CONSTRAINTS, NAME_CONSTRAINTS_free>(extension);
  if (limits == nullptr) return malformed("invalid NameConstraints extension");
  out.limits.emplace();
  TRY(add_limits(limits->permittedSubtrees, out.limits->permitted, is_known));
  return add_limits(limits->excludedSubtrees, out.limits->excluded, is_known);
}

// ---- Key usages

Status read_basic_constraints(X509_EXTENSION* extension, ChainCertificate& out) {
  const auto constraints = read<BASIC_CONSTRAINTS, BASIC_CONSTRAINTS_free>(extension);
  if (constraints == nullptr) return malformed("invalid basic constraints");
  out.has_basic_constraints = true;
  out.is_ca = constraints->ca != 0;
  if (constraints->pathlen == nullptr) return {};
  std::int64_t length = 0;
  if (ASN1_INTEGER_get_int64(&length, constraints->pathlen) != 1 || length < 0)
    return malformed("invalid basic constraints");
  out.max_path_length = length;
  return {};
}

// An extension without any bit set does not restrict the key.
Status read_key_usage(X509_EXTENSION* extension, ChainCertificate& out) {
  const auto bits = read<ASN1_BIT_STRING, ASN1_BIT_STRING_free>(extension);
  if (bits == nullptr) return malformed("invalid key usage");
  bool is_limited = false;
  for (int bit = 0; bit < kKeyUsages; ++bit)
    is_limited = is_limited || ASN1_BIT_STRING_get_bit(bits.get(), bit) == 1;
  out.may_sign_certificates =
      !is_limited || ASN1_BIT_STRING_get_bit(bits.get(), kCertificateSigning) == 1;
  return {};
}

Status read_extended_key_usage(X509_EXTENSION* extension, ChainCertificate& out) {
  const auto usages = read<EXTENDED_KEY_USAGE, EXTENDED_KEY_USAGE_free>(extension);
  if (usages == nullptr) return malformed("invalid extended key usages");
  const int count = sk_ASN1_OBJECT_num(usages.get());
  const auto has = [&](int wanted) {
    for (int i = 0; i < count; ++i) {
      if (OBJ_obj2nid(sk_ASN1_OBJECT_value(usages.get(), i)) == wanted) return true;
    }
    return false;
  };
  const bool is_for_all = count == 0 || has(NID_anyExtendedKeyUsage);
  out.is_for_clients = is_for_all || has(NID_client_auth);
  out.is_for_servers = is_for_all || has(NID_server_auth);
  return {};
}

// ---- All extensions

Status read_extension(X509_EXTENSION* extension, ChainCertificate& out) {
  const bool is_critical = X509_EXTENSION_get_critical(extension) == 1;
  bool is_known = true;
  switch (OBJ_obj2nid(X509_EXTENSION_get_object(extension))) {
    case NID_basic_constraints: return read_basic_constraints(extension, out);
    case NID_key_usage: return read_key_usage(extension, out);
    case NID_ext_key_usage: return read_extended_key_usage(extension, out);
    case NID_subject_alt_name: TRY(read_names(extension, out, is_known)); break;
    case NID_name_constraints: TRY(read_limits(extension, out, is_known)); break;
    case NID_subject_key_identifier:
      if (is_critical) return malformed("subject key identifier incorrectly marked critical");
      break;
    case NID_authority_key_identifier:
      if (is_critical) return malformed("authority key identifier incorrectly marked critical");
      break;
    case NID_info_access:
      if (is_critical) return malformed("authority info access incorrectly marked critical");
      break;
    case NID_certificate_policies:
    case NID_policy_mappings:
    case NID_policy_constraints:
    case NID_inhibit_any_policy:
    case NID_crl_distribution_points: break;
    default: is_known = false;
  }
  out.has_unknown_critical_extension =
      out.has_unknown_critical_extension || (is_critical && !is_known);
  return {};
}

Status read_extensions(const X509* certificate, ChainCertificate& out) {
  std::vector<std::string_view> ids;
  for (int i = 0; i < X509_get_ext_count(certificate); ++i) {
    X509_EXTENSION* const extension = X509_get_ext(certificate, i);
    ids.push_back(view(X509_EXTENSION_get_object(extension)));
    TRY(read_extension(extension, out));
  }
  std::ranges::sort(ids);
  if (std::ranges::adjacent_find(ids) != ids.end())
    return malformed("certificate contains duplicate extension");
  return {};
}

// ---- The rest of a certificate

std::string label_of(const X509* certificate) {
  const X509_NAME* const subject = X509_get_subject_name(certificate);
  for (const int kind : {NID_commonName, NID_organizationName}) {
    std::string text = text_in_name(subject, kind);
    if (!text.empty()) return text;
  }
  const Owned<BIGNUM, BN_free> number(
      ASN1_INTEGER_to_BN(X509_get0_serialNumber(certificate), nullptr));
  const std::unique_ptr<char, decltype([](char* text) { OPENSSL_free(text); })> digits(
      BN_bn2dec(number.get()));
  return std::string("serial:") + digits.get();
}

std::string_view key_id_of(const ASN1_OCTET_STRING* id) {
  return id == nullptr ? std::string_view() : view(id);
}

}  // namespace

Result<ChainCertificate> read_for_chain(X509* certificate) {
  if (ASN1_STRING_type(X509_get0_serialNumber(certificate)) == V_ASN1_NEG_INTEGER)
    return malformed("negative serial number");
  ChainCertificate out{.subject = view(X509_get_subject_name(certificate)),
                       .issuer = view(X509_get_issuer_name(certificate)),
                       .public_key = view(X509_get0_pubkey_bitstr(certificate)),
                       .alternative_names = {}};
  out.fingerprint = fingerprint_of(certificate);
  out.label = label_of(certificate);
  out.x509 = certificate;
  out.version = static_cast<int>(X509_get_version(certificate)) + 1;
  TRY_ASSIGN(out.valid_from_s, seconds_of(X509_get0_notBefore(certificate)));
  TRY_ASSIGN(out.valid_until_s, seconds_of(X509_get0_notAfter(certificate)));
  if (out.version < 3) return out;
  TRY(read_extensions(certificate, out));
  out.subject_key_id = key_id_of(X509_get0_subject_key_id(certificate));
  out.authority_key_id = key_id_of(X509_get0_authority_key_id(certificate));
  return out;
}

}  // namespace etcd::tls
