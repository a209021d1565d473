#include "s3/target.h"

#include <algorithm>
#include <initializer_list>
#include <utility>
#include <vector>

#include "base/percent.h"
#include "base/url.h"
#include "s3/aws_config.h"
#include "text/typed_time.h"

namespace etcd::s3 {

namespace {

constexpr std::string_view kScheme = "s3://";

tl::unexpected<Error> bad_target(const std::string& why) {
  return fail(Errc::kInvalid, "invalid target: " + why);
}

Status require_form(bool has_form, const std::string& subject, const std::string& example) {
  if (has_form) return {};
  return fail(Errc::kInvalid, subject + " must be like " + example);
}

Status check_endpoint(const std::string& url, const std::string& subject) {
  const auto endpoint = parse_endpoint(url);
  return require_form(endpoint && endpoint->path == "/", subject, "https://host:port");
}

bool has_ip_endpoint(const Target& target) {
  const auto endpoint = parse_endpoint(target.endpoint);
  return endpoint && base::is_ip_address(endpoint->host_name());
}

struct Option {
  std::string name;
  std::string value;

  // Sets `field` to the choice that the value names.
  template <typename Value, typename Field>
  Status choose(Field& field, std::initializer_list<std::pair<const char*, Value>> choices) const {
    std::vector<std::string> words;
    for (const auto& [word, choice] : choices) {
      words.emplace_back(word);
      if (value != word) continue;
      field = choice;
      return {};
    }
    return fail(Errc::kInvalid, name + " may be " + base::join(words, " or "));
  }
};

Status set_option(Target& target, const Option& option) {
  const auto& [name, value] = option;
  if (name == "region")
    return require_form(is_host_part(target.region = value), "the region", "eu-central-1");
  if (name == "endpoint") return check_endpoint(target.endpoint = value, "the endpoint");
  if (name == "addressing") {
    return option.choose<Addressing>(
        target.addressing, {{"path", Addressing::kPath}, {"virtual", Addressing::kVirtual}});
  }
  if (name == "checksum") {
    return option.choose<Checksum>(
        target.checksum,
        {{"sha256", Checksum::kSha256}, {"md5", Checksum::kMd5}, {"none", Checksum::kNone}});
  }
  if (name == "conditional-writes")
    return option.choose<bool>(target.conditional_writes, {{"true", true}, {"false", false}});
  if (name == "instance-role")
    return option.choose<bool>(target.instance_role, {{"true", true}, {"false", false}});
  if (name == "sse") {
    return option.choose<const char*>(
        target.sse,
        {{"AES256", "AES256"}, {"aws:kms", "aws:kms"}, {"aws:kms:dsse", "aws:kms:dsse"}});
  }
  if (name == "sse-kms-key-id") {
    target.sse_kms_key_id = value;
    return require_form(!value.empty() && is_header_safe(value), name, "arn:aws:kms:...");
  }
  if (name == "as-of") {
    target.as_of_ms = text::parse_time_ms(value);
    return require_form(target.as_of_ms.has_value(), name, "2027-01-31T10:14:59Z");
  }
  return fail(Errc::kInvalid,
              "its parameters may be region, endpoint, addressing, instance-role, sse, "
              "sse-kms-key-id, conditional-writes, checksum and as-of");
}

Status set_options(Target& target, std::string_view query) {
  for (const std::string_view text : base::split(query, '&')) {
    const std::size_t equals = std::min(text.find('='), text.size());
    const auto value = base::percent_decode(text.substr(std::min(equals + 1, text.size())));
    TRY(set_option(target, {std::string(text.substr(0, equals)), value.value_or("")}));
  }
  if (target.sse_kms_key_id.empty()) return {};
  if (target.sse == "AES256") return fail(Errc::kInvalid, "with a key id, sse may be aws:kms");
  if (target.sse.empty()) target.sse = "aws:kms";
  return {};
}

// The profile's addressing style belongs to the profile's endpoint.
Status take_configured_endpoint(Target& target, const AwsConfig& config) {
  target.endpoint = config.endpoint_url("S3");
  if (target.endpoint.empty()) return {};
  TRY(check_endpoint(target.endpoint, "AWS_ENDPOINT_URL_S3, AWS_ENDPOINT_URL or endpoint_url"));
  const bool is_virtual = config.value(config.profile(), "s3.addressing_style") == "virtual";
  if (!target.addressing && is_virtual && !has_ip_endpoint(target))
    target.addressing = Addressing::kVirtual;
  return {};
}

}  // namespace

bool is_s3(std::string_view text) {
  return text.starts_with(kScheme);
}

Result<Target> parse_target(std::string_view text) {
  const std::size_t question = std::min(text.find('?'), text.size());
  const std::string_view path = text.substr(0, question).substr(std::min(kScheme.size(), question));
  const std::size_t slash = std::min(path.find('/'), path.size());
  Target target{.bucket = std::string(path.substr(0, slash))};
  if (!is_s3(text) || !is_host_part(target.bucket))
    return bad_target("it must be like s3://bucket/prefix?region=eu-central-1");
  for (const std::string_view part : base::split(path.substr(slash), '/')) {
    if (!part.empty()) target.prefix.append(part).append("/");
  }
  if (question == text.size()) return target;
  if (const Status set = set_options(target, text.substr(question + 1)); !set)
    return bad_target(set.error().detail);
  return target;
}

std::string name_of(const Target& target) {
  return std::string(kScheme) + target.bucket + "/" + target.prefix;
}

Result<Target> complete_target(Target target, const AwsConfig& config) {
  if (target.endpoint.empty()) TRY(take_configured_endpoint(target, config));
  if (target.addressing == Addressing::kVirtual && has_ip_endpoint(target))
    return bad_target("addressing=virtual needs an endpoint with a host name, not an IP address");
  if (target.region.empty()) target.region = config.region();
  if (target.region.empty() && !target.endpoint.empty()) target.region = "us-east-1";
  if (target.region.empty()) {
    return fail(
        Errc::kInvalid,
        name_of(target) + ": write ?region= and the bucket's region after it, or set AWS_REGION");
  }
  if (target.endpoint.empty())
    TRY(require_form(is_host_part(target.region), "the region", "eu-central-1"));
  return target;
}

Endpoint bucket_endpoint(const Target& target) {
  const bool is_aws = target.endpoint.empty();
  Endpoint endpoint = *parse_endpoint(is_aws ? aws_url("s3", target.region) : target.endpoint);
  // AWS's wildcard certificate does not cover a bucket name with a dot.
  const bool prefers_virtual = is_aws && target.bucket.find('.') == std::string::npos;
  if (target.addressing ? target.addressing == Addressing::kVirtual : prefers_virtual) {
    endpoint.host.insert(0, target.bucket + ".");
    endpoint.address.insert(0, target.bucket + ".");
  } else {
    endpoint.path += target.bucket + "/";
  }
  return endpoint;
}

}  // namespace etcd::s3
