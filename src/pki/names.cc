#include "pki/names.h"

#include <arpa/inet.h>

#include <algorithm>
#include <array>

#include "base/go_text.h"
#include "base/url.h"

namespace etcd::pki {

namespace {

constexpr std::size_t kMaxLabelBytes = 63;
constexpr std::size_t kMaxHostNameBytes = 253;
constexpr std::array<std::string_view, 5> kReservedNames = {"ca", "new-ca", "archive", "issued",
                                                            kMemberCommonName};

bool is_word(std::string_view text, std::string_view punctuation) {
  const auto is_letter_or_digit = [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');
  };
  return !text.empty() && text.size() <= kMaxLabelBytes && is_letter_or_digit(text.front()) &&
         std::ranges::all_of(
             text, [&](char c) { return is_letter_or_digit(c) || punctuation.contains(c); });
}

// A last label of digits shows a mistyped IP address.
bool is_host_name(std::string_view text) {
  const auto labels = base::split(text, '.');
  return text.size() <= kMaxHostNameBytes &&
         std::ranges::all_of(labels, [](std::string_view label) { return is_word(label, "-"); }) &&
         labels.back().find_first_not_of("0123456789") != std::string_view::npos;
}

// Certificates give an IPv6 address back in this spelling.
std::string canonical_ip(const std::string& address) {
  in6_addr bytes{};
  std::array<char, INET6_ADDRSTRLEN> text{};
  if (::inet_pton(AF_INET6, address.c_str(), &bytes) != 1) return address;
  return ::inet_ntop(AF_INET6, &bytes, text.data(), text.size());
}

Result<std::string> parse_address(std::string_view typed) {
  const bool has_brackets = typed.starts_with('[') && typed.ends_with(']');
  std::string address = base::lower_case(has_brackets ? typed.substr(1, typed.size() - 2) : typed);
  const bool is_ip = !address.contains('\0') && base::is_ip_address(address);
  if (is_ip && address.find_first_not_of("0.:") == std::string::npos)
    return fail(Errc::kInvalid, "other hosts cannot reach the address " + address);
  if (is_ip) return canonical_ip(address);
  if (is_host_name(address)) return address;
  return fail(Errc::kInvalid, base::go_quote(typed) +
                                  " is not a host name or an IP address; give no scheme or port");
}

}  // namespace

Status check_name(std::string_view name) {
  if (!is_word(name, "._-")) {
    return fail(Errc::kInvalid,
                base::go_quote(name) +
                    " is not a valid name: use up to 63 letters, digits, '.', '_' and '-', and "
                    "begin with a letter or digit");
  }
  const bool is_like_a_file = std::ranges::any_of(
      std::array{".crt", ".key", ".crl"}, [&](const char* end) { return name.ends_with(end); });
  if (is_like_a_file || std::ranges::contains(kReservedNames, name))
    return fail(Errc::kInvalid, "the name " + std::string(name) + " is reserved");
  return {};
}

Result<Host> parse_host(std::string_view text) {
  const std::size_t equals = text.find('=');
  if (equals == std::string_view::npos)
    return fail(Errc::kInvalid, base::go_quote(text) + " is not NAME=ADDRESS, as etcd-1=10.0.0.1");
  Host host{std::string(text.substr(0, equals)), {}};
  TRY(check_name(host.name));
  if (host.name == kOperatorName) return fail(Errc::kInvalid, "a member cannot be named root");
  for (const std::string_view typed : base::split(text.substr(equals + 1), ',')) {
    TRY_ASSIGN(std::string address, parse_address(typed));
    host.addresses.push_back(std::move(address));
  }
  return host;
}

std::string bracketed(const std::string& address) {
  return address.contains(':') ? '[' + address + ']' : address;
}

}  // namespace etcd::pki
