#include "s3/credential_provider.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/go_text.h"
#include "base/percent.h"
#include "base/sha256.h"
#include "base/whole_file.h"
#include "s3/responses.h"
#include "s3/subprocess.h"

namespace etcd::s3 {

namespace {

constexpr std::chrono::minutes kFetchTimeout{1};
constexpr std::size_t kMaxCredentialBytes = 1 << 20;
// The instance metadata service has new credentials five minutes before the old ones expire.
constexpr std::chrono::milliseconds kRenewalMargin = std::chrono::minutes(5);
constexpr std::chrono::milliseconds kRenewalRetryDelay = std::chrono::seconds(10);

// Short-lived credentials are renewed after half of their life. Credentials that seem to have
// expired on arrival are used for a while, because the clock may be wrong.
std::int64_t renewal_time_ms(const Credentials& credentials, std::int64_t now_ms) {
  if (!credentials.expiration_ms) return std::numeric_limits<std::int64_t>::max();
  const std::int64_t life_ms = *credentials.expiration_ms - now_ms;
  if (life_ms <= 0) return now_ms + kRenewalRetryDelay.count();
  return now_ms + std::max(life_ms - kRenewalMargin.count(), life_ms / 2);
}

// Adds the name of the source to the credentials or to the error.
Result<Credentials> from_source(const std::string& source, Result<Credentials> fetched) {
  if (!fetched) {
    const Error& error = fetched.error();
    return fail(error.code == Errc::kCorrupt ? Errc::kInvalid : error.code,
                "no AWS credentials from " + source + ": " + error.detail);
  }
  fetched->source = source;
  return validated(*std::move(fetched));
}

std::string role_form(const std::string& action, const Role& role) {
  std::string form = "Action=" + action +
                     "&Version=2011-06-15&RoleArn=" + base::percent_encode(role.arn) +
                     "&RoleSessionName=" + base::percent_encode(role.session_name);
  if (!role.duration_seconds.empty())
    form += "&DurationSeconds=" + base::percent_encode(role.duration_seconds);
  return form;
}

rpc::HttpFields form_headers() {
  return {{"content-type", "application/x-www-form-urlencoded"}};
}

// Fetches credentials from a source, once.
struct CredentialFetch {
  base::FileSystem& files;
  BlockingHttp& http;
  SigningClock& clock;
  Duration stall_timeout;

  Result<Credentials> from(const CredentialSource& source) const {
    Result<Credentials> credentials = std::visit(*this, source.origin);
    for (const Role& role : source.roles) {
      if (credentials)
        credentials = from_source("the role " + role.arn, assume(role, *credentials));
    }
    return credentials;
  }

  Result<Credentials> operator()(const Credentials& keys) const { return keys; }
  Result<Credentials> operator()(const WebIdentity& identity) const {
    return from_source("the role " + identity.role.arn, exchange_token(identity));
  }
  Result<Credentials> operator()(const CredentialProcess& process) const {
    return from_source("credential_process", run(process));
  }
  Result<Credentials> operator()(const ContainerAgent& agent) const {
    return from_source("the container's agent", ask(agent));
  }
  Result<Credentials> operator()(const InstanceMetadata& service) const {
    return from_source("the instance metadata service", ask(service));
  }

  // Returns the body of a successful response.
  Result<std::string> call(const BlockingHttp::Request& request,
                           const std::vector<std::string>& secrets) const {
    const std::string server = request.endpoint.address + ": ";
    auto response = http.call(request, {stall_timeout, kFetchTimeout, kMaxCredentialBytes});
    if (!response) return fail(response.error().code, server + response.error().detail);
    if (response->is_success()) return std::move(response->body);
    const ErrorResponse error = parse_error(response->status, response->body, secrets);
    const bool was_skewed = error.status == 403 && clock.correct(response->header("date"));
    return fail(is_retryable(error) || was_skewed ? Errc::kIo : Errc::kPermissionDenied,
                server + summarize(error));
  }

  // The kubelet replaces token files, so they are read for every fetch.
  Result<std::string> read_token(const std::string& path) const {
    const auto text = base::read_whole_file(files, path, kMaxCredentialBytes);
    if (!text) return fail(Errc::kInvalid, describe(text.error()));
    return std::string(base::trimmed(*text));
  }

  Result<Credentials> assume(const Role& role, const Credentials& caller) const {
    std::string form = role_form("AssumeRole", role);
    if (!role.external_id.empty()) form += "&ExternalId=" + base::percent_encode(role.external_id);
    const rpc::HttpFields headers =
        sign({.method = "POST",
              .host = role.sts.host,
              .path = role.sts.path,
              .headers = form_headers(),
              .body_sha256 = base::sha256(form)},
             caller, {.service = "sts", .region = role.region, .time_ms = clock.now_ms()});
    TRY_ASSIGN(const std::string xml,
               call({"POST", role.sts, headers, form}, {caller.secret_key, caller.session_token}));
    return parse_sts_credentials(xml);
  }

  Result<Credentials> exchange_token(const WebIdentity& identity) const {
    TRY_ASSIGN(const std::string token, read_token(identity.token_file));
    const std::string form = role_form("AssumeRoleWithWebIdentity", identity.role) +
                             "&WebIdentityToken=" + base::percent_encode(token);
    TRY_ASSIGN(const std::string xml, call({"POST", identity.role.sts, form_headers(), form},
                                           {token, base::percent_encode(token)}));
    return parse_sts_credentials(xml);
  }

  // Errors name the program but not its arguments, which may be secret.
  Result<Credentials> run(const CredentialProcess& process) const {
    const auto words = split_command(process.command);
    if (!words) return fail(Errc::kInvalid, "the command " + words.error().detail);
    const auto json =
        run_program(*words, kFetchTimeout, [this](Duration time) { return http.sleep(time); });
    if (json) return parse_json_credentials(*json);
    const std::string& program = words->front();
    const bool is_assignment = program.find('=') != program.npos;  // "PASSWORD=x program"
    return fail(json.error().code,
                (is_assignment ? "the command" : program) + ": " + json.error().detail);
  }

  Result<Credentials> ask(const ContainerAgent& agent) const {
    std::string token = agent.token;
    if (!agent.token_file.empty()) {
      TRY_ASSIGN(token, read_token(agent.token_file));
    }
    if (token.find_first_of("\r\n") != token.npos)
      return fail(Errc::kInvalid, "the authorization token has more than one line");
    BlockingHttp::Request request{.endpoint = agent.endpoint, .bypasses_proxy = true};
    if (!token.empty()) request.headers.emplace_back("Authorization", token);
    TRY_ASSIGN(const std::string json, call(request, {token}));
    return parse_json_credentials(json);
  }

  // This is IMDSv2: a session token, then the name of the instance's role, then its credentials.
  Result<Credentials> ask(const InstanceMetadata& service) const {
    BlockingHttp::Request request{.method = "PUT",
                                  .endpoint = service.endpoint,
                                  .headers = {{"X-aws-ec2-metadata-token-ttl-seconds", "300"}},
                                  .bypasses_proxy = true};
    request.endpoint.path += "latest/api/token";
    TRY_ASSIGN(const std::string text, call(request, {}));
    const std::string token(base::trimmed(text));
    if (!is_header_safe(token)) return fail(Errc::kInvalid, "the session token is malformed");
    request = {.endpoint = service.endpoint,
               .headers = {{"X-aws-ec2-metadata-token", token}},
               .bypasses_proxy = true};
    request.endpoint.path += "latest/meta-data/iam/security-credentials/";
    TRY_ASSIGN(const std::string roles, call(request, {token}));
    const std::string role(base::trimmed(std::string_view(roles).substr(0, roles.find('\n'))));
    if (role.empty() || !is_header_safe(role))
      return fail(Errc::kPermissionDenied, "the instance has no role");
    request.endpoint.path += role;
    TRY_ASSIGN(const std::string json, call(request, {token}));
    return parse_json_credentials(json);
  }
};

}  // namespace

Result<Credentials> CredentialProvider::get(Duration stall_timeout) {
  const Environment& environment = dependencies_.environment;
  TRY_ASSIGN(CredentialSource source, find_credential_source(target_, environment));
  const std::lock_guard lock(mutex_);
  uses_static_keys_ = std::holds_alternative<Credentials>(source.origin) && source.roles.empty();
  if (cached_ && cached_->source != source) cached_.reset();
  if (cached_ && clock_.now_ms() < cached_->renewal_ms) return cached_->credentials;

  auto fetched = remaining_ms() > 0 || renewal_ ? renew(source, stall_timeout)
                                                : std::optional(fetch(source, stall_timeout));
  if (!fetched) return cached_->credentials;
  const std::int64_t now_ms = clock_.now_ms();
  if (*fetched) cached_ = Cached{std::move(source), **fetched, renewal_time_ms(**fetched, now_ms)};
  const std::int64_t valid_ms = remaining_ms();
  if (*fetched || valid_ms <= 0 || fetched->error().code == Errc::kStopped) return *fetched;
  dependencies_.logger.warn(
      "AWS credentials could not be renewed; the previous ones are still valid",
      {{"expires-in", base::format_duration(std::chrono::milliseconds(valid_ms))},
       base::LogField(fetched->error())});
  cached_->renewal_ms = now_ms + std::min(kRenewalRetryDelay.count(), valid_ms);
  return cached_->credentials;
}

std::int64_t CredentialProvider::remaining_ms() const {
  return cached_ ? cached_->credentials.expiration_ms.value_or(0) - clock_.now_ms() : 0;
}

Result<Credentials> CredentialProvider::fetch(const CredentialSource& source,
                                              Duration stall_timeout) {
  return CredentialFetch{dependencies_.environment.files, http_, clock_, stall_timeout}.from(
      source);
}

// Returns nothing while the renewal lasts and the cached credentials are valid.
std::optional<Result<Credentials>> CredentialProvider::renew(const CredentialSource& source,
                                                             Duration stall_timeout) {
  const bool is_new = !renewal_;
  if (is_new) {
    // If the system has no thread left, the call is deferred to get() below.
    renewal_ = {source, std::async(&CredentialProvider::fetch, this, source, stall_timeout)};
  }
  const Duration patience = is_new ? stall_timeout : Duration();
  if (renewal_->outcome.wait_for(patience) == std::future_status::timeout && remaining_ms() > 0)
    return std::nullopt;
  Renewal ended = *std::exchange(renewal_, std::nullopt);
  Result<Credentials> fetched = ended.outcome.get();
  return ended.source == source ? fetched : fetch(source, stall_timeout);
}

bool CredentialProvider::invalidate(const Credentials& rejected) {
  const std::lock_guard lock(mutex_);
  if (cached_ && cached_->credentials == rejected) cached_.reset();
  return !uses_static_keys_;
}

}  // namespace etcd::s3
