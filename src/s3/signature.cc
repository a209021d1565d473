#include "s3/signature.h"

#include <algorithm>
#include <cstdlib>
#include <ctime>
#include <optional>

#include "base/hex.h"
#include "base/sha256.h"

namespace etcd::s3 {

namespace {

constexpr std::string_view kAlgorithm = "AWS4-HMAC-SHA256";
constexpr std::int64_t kMaxSkewMs = 60'000;  // servers tolerate more than this

// `headers` are sorted.
std::string authorization(const UnsignedRequest& request, const rpc::HttpFields& headers,
                          const Credentials& credentials, const SignatureScope& scope) {
  std::string lines, names;
  for (const auto& [name, value] : headers) {
    lines.append(name).append(":").append(value).append("\n");
    names.append(names.empty() ? "" : ";").append(name);
  }
  const std::string canonical = request.method + "\n" + request.path + "\n" + request.query + "\n" +
                                lines + "\n" + names + "\n" + base::to_hex(request.body_sha256);
  const std::string time = request_time(scope.time_ms);
  std::string key = "AWS4" + credentials.secret_key, path;
  for (const std::string& part :
       {time.substr(0, 8), scope.region, scope.service, std::string("aws4_request")}) {
    key = base::hmac_sha256(key, part);
    path.append(path.empty() ? "" : "/").append(part);
  }
  const std::string text = std::string(kAlgorithm) + "\n" + time + "\n" + path + "\n" +
                           base::to_hex(base::sha256(canonical));
  return std::string(kAlgorithm) + " Credential=" + credentials.access_key + "/" + path +
         ",SignedHeaders=" + names + ",Signature=" + base::to_hex(base::hmac_sha256(key, text));
}

// Reads "Sun, 20 Dec 2026 19:26:03 GMT".
std::optional<std::int64_t> parse_http_date(std::string_view text) {
  std::tm parts{};
  const std::string copy(text);
  const char* const end = ::strptime(copy.c_str(), "%a, %d %b %Y %H:%M:%S GMT", &parts);
  if (end == nullptr || *end != '\0') return std::nullopt;
  return std::int64_t{::timegm(&parts)} * 1000;
}

}  // namespace

rpc::HttpFields sign(const UnsignedRequest& request, const Credentials& credentials,
                     const SignatureScope& scope) {
  rpc::HttpFields headers = request.headers;
  headers.emplace_back("host", request.host);
  headers.emplace_back("x-amz-content-sha256", base::to_hex(request.body_sha256));
  headers.emplace_back("x-amz-date", request_time(scope.time_ms));
  if (!credentials.session_token.empty())
    headers.emplace_back("x-amz-security-token", credentials.session_token);
  std::ranges::sort(headers);
  headers.emplace_back("authorization", authorization(request, headers, credentials, scope));
  std::erase_if(headers, [](const auto& header) { return header.first == "host"; });
  return headers;
}

std::string request_time(std::int64_t time_ms) {
  const std::time_t seconds = time_ms / 1000;
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  char text[32];
  return {text, std::strftime(text, sizeof text, "%Y%m%dT%H%M%SZ", &parts)};
}

bool SigningClock::correct(std::string_view http_date) {
  const auto date_ms = parse_http_date(http_date);
  if (!date_ms || std::abs(*date_ms - now_ms()) < kMaxSkewMs) return false;
  offset_ms_ = *date_ms - local_.wall_ns() / 1'000'000;
  return true;
}

}  // namespace etcd::s3
