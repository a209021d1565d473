#include "s3/endpoint.h"

#include <algorithm>
#include <utility>

#include "base/url.h"

namespace etcd::s3 {

namespace {

// The partitions outside amazonaws.com, by the beginning of their regions' names.
constexpr std::pair<std::string_view, std::string_view> kPartitionDomains[] = {
    {"cn-", "amazonaws.com.cn"},   {"eusc-", "amazonaws.eu"},      {"us-iso-", "c2s.ic.gov"},
    {"us-isob-", "sc2s.sgov.gov"}, {"eu-isoe-", "cloud.adc-e.uk"}, {"us-isof-", "csp.hci.ic.gov"}};

bool is_unreserved(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' ||
         c == '.' || c == '_' || c == '~';
}

}  // namespace

std::string Endpoint::host_name() const {
  const auto parts = base::split_host_port(address);
  return parts ? parts->host : "";
}

Result<Endpoint> parse_endpoint(std::string_view url) {
  const auto parts = base::Url::parse(url);
  const bool is_http = parts && (parts->scheme == "http" || parts->scheme == "https");
  if (!is_http || parts->host.empty() || !parts->userinfo.empty() || !is_header_safe(url) ||
      url.find('#') != url.npos)
    return fail(Errc::kInvalid, "must be like https://host:port");
  const auto with_port = base::split_host_port(parts->host);
  const bool has_port = with_port && !with_port->port.empty();
  return Endpoint{.host = parts->host,
                  .address = parts->host + (has_port             ? ""
                                            : parts->is_secure() ? ":443"
                                                                 : ":80"),
                  .path = (parts->raw_path.empty() ? "/" : parts->raw_path) + parts->tail,
                  .is_secure = parts->is_secure()};
}

std::string aws_url(std::string_view service, const std::string& region) {
  std::string_view domain = "amazonaws.com";
  for (const auto& [regions, other] : kPartitionDomains) {
    if (region.starts_with(regions)) domain = other;
  }
  return "https://" + std::string(service) + "." + region + "." + std::string(domain);
}

bool is_host_part(std::string_view text) {
  return !text.empty() && text.size() <= 63 && std::ranges::all_of(text, is_unreserved) &&
         text.find('~') == text.npos;
}

bool is_header_safe(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > ' ' && c < 0x7f; });
}

}  // namespace etcd::s3
