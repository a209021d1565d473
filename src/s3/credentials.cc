#include "s3/credentials.h"

#include <algorithm>
#include <set>
#include <utility>

#include "base/go_text.h"
#include "base/url.h"
#include "s3/aws_config.h"

namespace etcd::s3 {

namespace {

constexpr std::string_view kEcsHost = "169.254.170.2";
constexpr std::string_view kPodIdentityHosts[] = {"169.254.170.23", "fd00:ec2::23"};

bool has_keys(const Credentials& credentials) {
  return !credentials.access_key.empty() && !credentials.secret_key.empty();
}

Credentials keys_in_variables(const Environment& environment) {
  return {.access_key = read_variable(environment, "AWS_ACCESS_KEY_ID"),
          .secret_key = read_variable(environment, "AWS_SECRET_ACCESS_KEY"),
          .session_token = read_variable(environment, "AWS_SESSION_TOKEN"),
          .source = "AWS_ACCESS_KEY_ID"};
}

Result<Endpoint> parse_named_endpoint(const std::string& url, const std::string& name) {
  auto endpoint = parse_endpoint(url);
  if (!endpoint) return fail(Errc::kInvalid, name + " " + endpoint.error().detail);
  return endpoint;
}

// Only these hosts get a container's token without TLS.
bool is_local_agent(const std::string& host) {
  return host == "localhost" || host == "::1" || host == kEcsHost ||
         std::ranges::count(kPodIdentityHosts, host) > 0 ||
         (host.starts_with("127.") && base::is_ip_address(host));
}

template <typename Kind>
Result<CredentialSource> source_of(Result<Kind> origin) {
  if (!origin) return fail(origin.error());
  return CredentialSource{.origin = *std::move(origin)};
}

class SourceSearch {
 public:
  SourceSearch(const Target& target, const Environment& environment)
      : target_(target), environment_(environment), config_(environment) {}

  // Keys in a profile come before a web identity in variables, unlike in AWS's SDKs: EKS injects
  // those variables, and must not replace the keys with which an archive has been working.
  Result<CredentialSource> find() const {
    const std::string profile = config_.profile();
    Credentials keys = keys_in_variables(environment_);
    if (has_keys(keys) && config_.value(profile, "credential_source") != "Environment")
      return source_of(validated(std::move(keys)));
    if (has_credentials(profile)) return from_profile(profile);
    if (profile != "default" && !config_.has_section(profile))
      return bad_profile(profile, "does not exist");
    if (const std::string file = config_.variable("AWS_WEB_IDENTITY_TOKEN_FILE"); !file.empty())
      return source_of(web_identity(file));
    if (!container_url().empty()) return source_of(container());
    if (target_.instance_role) return source_of(instance());
    const std::string& path = config_.files().front().path;
    return fail(Errc::kPermissionDenied,
                "no AWS credentials: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or write "
                "them to " +
                    (path.empty() ? "the file AWS_SHARED_CREDENTIALS_FILE" : path) +
                    "; for the role of an EC2 instance, add instance-role=true to the target");
  }

 private:
  static tl::unexpected<Error> bad_profile(const std::string& profile, const std::string& why) {
    return fail(Errc::kInvalid, "the AWS profile " + base::go_quote(profile) + " " + why);
  }

  bool has(const std::string& profile, const std::string& key) const {
    return !config_.value(profile, key).empty();
  }
  bool has_credentials(const std::string& profile) const {
    return has_keys(keys_in(profile)) || has(profile, "role_arn") ||
           has(profile, "credential_process") || has(profile, "sso_session") ||
           has(profile, "sso_start_url");
  }

  // All parts come from one file.
  Credentials keys_in(const std::string& profile) const {
    for (const AwsConfig::File& file : config_.files()) {
      Credentials keys{.access_key = file.value(profile, "aws_access_key_id"),
                       .secret_key = file.value(profile, "aws_secret_access_key"),
                       .session_token = file.value(profile, "aws_session_token"),
                       .source = file.path};
      if (has_keys(keys)) return keys;
    }
    return {};
  }

  // Follows source_profile to the first profile that has credentials of its own.
  Result<CredentialSource> from_profile(std::string profile) const {
    std::vector<Role> roles;
    std::set<std::string> visited;
    while (has(profile, "role_arn") && has(profile, "source_profile")) {
      if (!roles.empty() && has_keys(keys_in(profile))) break;
      if (!visited.insert(profile).second)
        return bad_profile(profile, "is its own source_profile, and has no keys");
      TRY_ASSIGN(Role role, role_in(profile));
      roles.push_back(std::move(role));
      profile = config_.value(profile, "source_profile");
    }
    TRY_ASSIGN(CredentialSource source, own_source(profile));
    source.roles.insert(source.roles.end(), roles.rbegin(), roles.rend());
    return source;
  }

  Result<CredentialSource> own_source(const std::string& profile) const {
    if (Credentials keys = keys_in(profile); has_keys(keys))
      return source_of(validated(std::move(keys)));
    if (has(profile, "role_arn")) return role_source(profile);
    if (has(profile, "credential_process"))
      return CredentialSource{CredentialProcess{config_.value(profile, "credential_process")}};
    return bad_profile(profile, "has neither keys, role_arn nor credential_process");
  }

  Result<CredentialSource> role_source(const std::string& profile) const {
    TRY_ASSIGN(Role role, role_in(profile));
    if (std::string file = config_.value(profile, "web_identity_token_file"); !file.empty())
      return CredentialSource{WebIdentity{std::move(role), std::move(file)}};
    TRY_ASSIGN(CredentialSource source, named_source(profile));
    source.roles.push_back(std::move(role));
    return source;
  }

  Result<CredentialSource> named_source(const std::string& profile) const {
    const std::string name = config_.value(profile, "credential_source");
    if (name == "Environment") return source_of(validated(keys_in_variables(environment_)));
    if (name == "EcsContainer") return source_of(container());
    if (name == "Ec2InstanceMetadata") return source_of(instance());
    return bad_profile(profile,
                       "has a role_arn, and needs source_profile, web_identity_token_file or a "
                       "credential_source of Environment, EcsContainer or Ec2InstanceMetadata");
  }

  Result<Role> role_in(const std::string& profile) const {
    if (has(profile, "mfa_serial"))
      return bad_profile(profile, "has an mfa_serial, but there is no way to ask for a code");
    return with_sts({.arn = config_.value(profile, "role_arn"),
                     .session_name = config_.value(profile, "role_session_name"),
                     .external_id = config_.value(profile, "external_id"),
                     .duration_seconds = config_.value(profile, "duration_seconds")});
  }

  // The STS of the host's own region may be the only one that the host can reach.
  Result<Role> with_sts(Role role) const {
    if (role.session_name.empty()) role.session_name = "etcd";
    role.region = is_host_part(config_.region()) ? config_.region() : target_.region;
    std::string url = config_.endpoint_url("STS");
    if (url.empty()) url = aws_url("sts", role.region);
    TRY_ASSIGN(role.sts, parse_named_endpoint(url, "the endpoint of STS"));
    return role;
  }

  Result<WebIdentity> web_identity(const std::string& token_file) const {
    TRY_ASSIGN(Role role, with_sts({.arn = config_.variable("AWS_ROLE_ARN"),
                                    .session_name = config_.variable("AWS_ROLE_SESSION_NAME")}));
    if (role.arn.empty())
      return fail(Errc::kInvalid, "AWS_WEB_IDENTITY_TOKEN_FILE is set, but AWS_ROLE_ARN is not");
    return WebIdentity{std::move(role), token_file};
  }

  std::string container_url() const {
    const std::string path = config_.variable("AWS_CONTAINER_CREDENTIALS_RELATIVE_URI");
    if (path.empty()) return config_.variable("AWS_CONTAINER_CREDENTIALS_FULL_URI");
    return "http://" + std::string(kEcsHost) + (path.starts_with('/') ? "" : "/") + path;
  }

  Result<ContainerAgent> container() const {
    const std::string name = "AWS_CONTAINER_CREDENTIALS_FULL_URI";
    TRY_ASSIGN(Endpoint endpoint, parse_named_endpoint(container_url(), name));
    if (!endpoint.is_secure && !is_local_agent(endpoint.host_name())) {
      return fail(Errc::kInvalid,
                  name + " must use https, a loopback address or the address of AWS's agent");
    }
    return ContainerAgent{std::move(endpoint),
                          config_.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"),
                          config_.variable("AWS_CONTAINER_AUTHORIZATION_TOKEN")};
  }

  Result<InstanceMetadata> instance() const {
    if (!target_.instance_role) {
      return fail(Errc::kInvalid,
                  "the instance metadata service is asked only with instance-role=true in the "
                  "target");
    }
    if (base::lower_case(config_.variable("AWS_EC2_METADATA_DISABLED")) == "true")
      return fail(Errc::kInvalid, "no AWS credentials: AWS_EC2_METADATA_DISABLED is set");
    const std::string name = "AWS_EC2_METADATA_SERVICE_ENDPOINT";
    std::string url = config_.setting(name, "ec2_metadata_service_endpoint");
    const std::string mode = config_.setting(name + "_MODE", "ec2_metadata_service_endpoint_mode");
    if (url.empty())
      url = base::lower_case(mode) == "ipv6" ? "http://[fd00:ec2::254]" : "http://169.254.169.254";
    TRY_ASSIGN(Endpoint endpoint, parse_named_endpoint(url, name));
    if (!endpoint.path.ends_with('/')) endpoint.path += '/';
    return InstanceMetadata{std::move(endpoint)};
  }

  const Target& target_;
  const Environment& environment_;
  const AwsConfig config_;
};

}  // namespace

Result<CredentialSource> find_credential_source(const Target& target,
                                                const Environment& environment) {
  return SourceSearch(target, environment).find();
}

Result<Credentials> validated(Credentials credentials) {
  const std::string subject = "the AWS credentials of " + credentials.source;
  if (!has_keys(credentials))
    return fail(Errc::kInvalid, subject + " lack the access key or the secret key");
  if (!is_header_safe(credentials.access_key + credentials.secret_key + credentials.session_token))
    return fail(Errc::kInvalid, subject + " have characters that credentials cannot have");
  return credentials;
}

}  // namespace etcd::s3
