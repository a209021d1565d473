#include "s3/client.h"

#include <algorithm>
#include <utility>

#include "base/percent.h"
#include "base/sha256.h"
#include "base/url.h"

namespace etcd::s3 {

namespace {

enum class Retry : std::uint8_t { kNo, kAfterBackoff, kAfterStall, kWithNewCredentials };

Retry retry_after(const Error& error) {
  if (error.code == Errc::kTimeout) return Retry::kAfterStall;
  const bool is_transient = error.code == Errc::kIo || error.code == Errc::kRefused;
  return is_transient ? Retry::kAfterBackoff : Retry::kNo;
}

}  // namespace

struct Client::Attempt {
  Outcome outcome;
  Retry retry = Retry::kNo;
};

Client::Client(const Target& target, const Dependencies& dependencies, std::string ca_file,
               const RequestLimits& limits)
    : target_(target),
      limits_(limits),
      clock_(dependencies.clock),
      http_(dependencies, std::move(ca_file)),
      credentials_(target, dependencies, http_, clock_),
      first_stall_timeout_(limits.min_stall_timeout) {}

Status Client::load_cas() {
  if (endpoint().is_secure) TRY(http_.tls_context());
  return {};
}

Client::Outcome Client::send(const Request& request) {
  const Duration max_timeout = limits_.max_stall_timeout;
  Duration stall_timeout = first_stall_timeout_, backoff = limits_.first_backoff;
  int retries = 0;
  bool has_renewed = false;
  while (true) {
    Attempt last = attempt(request, stall_timeout);
    switch (last.retry) {
      case Retry::kNo: return std::move(last.outcome);
      case Retry::kWithNewCredentials:
        if (std::exchange(has_renewed, true)) return std::move(last.outcome);
        break;
      case Retry::kAfterStall:
        if (stall_timeout >= max_timeout) return std::move(last.outcome);
        stall_timeout = 3 * stall_timeout >= max_timeout ? max_timeout : 2 * stall_timeout;
        break;
      case Retry::kAfterBackoff:
        if (retries++ == limits_.max_retries) return std::move(last.outcome);
        if (const Status slept = http_.sleep(backoff); !slept) return {fail(slept.error())};
        backoff *= 2;
        break;
    }
  }
}

Client::Attempt Client::attempt(const Request& request, Duration stall_timeout) {
  const auto credentials = credentials_.get(stall_timeout);
  if (!credentials) return {{fail(credentials.error())}, retry_after(credentials.error())};
  const Endpoint bucket = endpoint();
  auto response = http_.call(signed_request(request, bucket, *credentials),
                             {stall_timeout, limits_.total_timeout, limits_.max_object_bytes});
  if (!response) {
    const Error& error = response.error();
    return {{fail(error.code, bucket.address + ": " + error.detail)},
            request.is_repeatable ? retry_after(error) : Retry::kNo};
  }
  learn_latency(response->longest_stall);
  if (response->is_success()) return {{std::move(response)}};

  const ErrorResponse rejection = parse_error(
      response->status, response->body, {credentials->secret_key, credentials->session_token});
  const RequestContext context{.permission = request.permission,
                               .host = bucket.host,
                               .region = target_.region,
                               .access_key = credentials->access_key,
                               .credential_source = credentials->source};
  Attempt failed{{fail(explain(rejection, context)), rejection}};
  if ((is_retryable(rejection) && request.is_repeatable) ||
      (rejection.status == 403 && clock_.correct(response->header("date"))) ||
      (demands_virtual_host(rejection) && switch_to_virtual_host())) {
    failed.retry = Retry::kAfterBackoff;
  } else if (rejects_credentials(rejection) && credentials_.invalidate(*credentials)) {
    failed.retry = Retry::kWithNewCredentials;
  }
  return failed;
}

BlockingHttp::Request Client::signed_request(const Request& request, Endpoint endpoint,
                                             const Credentials& credentials) const {
  std::string query;
  for (const auto& [name, value] : request.query)
    query.append(query.empty() ? "" : "&")
        .append(name)
        .append("=")
        .append(base::percent_encode(value));
  endpoint.path += base::percent_encode(request.key, "/");
  rpc::HttpFields headers =
      sign({.method = request.method,
            .host = endpoint.host,
            .path = endpoint.path,
            .query = query,
            .headers = request.headers,
            .body_sha256 = request.body.empty() ? base::sha256("") : request.body_sha256},
           credentials, {.region = target_.region, .time_ms = clock_.now_ms()});
  if (!query.empty()) endpoint.path += "?" + query;
  return {request.method, std::move(endpoint), std::move(headers), request.body};
}

Endpoint Client::endpoint() const {
  if (!needs_virtual_host_) return bucket_endpoint(target_);
  Target target = target_;
  target.addressing = Addressing::kVirtual;
  return bucket_endpoint(target);
}

// Returns false if the target rules it out.
bool Client::switch_to_virtual_host() {
  if (target_.addressing || base::is_ip_address(endpoint().host_name())) return false;
  needs_virtual_host_ = true;
  return true;
}

// Without this, a storage that is always slow would time out at the start of every request. The
// timeout stays below the maximum, so that a stalled request is always retried.
void Client::learn_latency(Duration longest_stall) {
  const Duration wanted = std::max(3 * longest_stall, first_stall_timeout_.load() * 9 / 10);
  first_stall_timeout_ =
      std::max(limits_.min_stall_timeout, std::min(wanted, limits_.max_stall_timeout * 9 / 10));
}

}  // namespace etcd::s3
