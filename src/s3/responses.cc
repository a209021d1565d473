#include "s3/responses.h"

#include <pugixml.hpp>

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "base/go_text.h"
#include "base/json_reader.h"
#include "base/whole_number.h"
#include "text/typed_time.h"

namespace etcd::s3 {

namespace {

constexpr std::size_t kMaxMessageBytes = 300;

bool is_one_of(std::string_view word, std::initializer_list<std::string_view> words) {
  return std::ranges::find(words, word) != words.end();
}

// The document is empty unless `xml` is one well-formed element. Line ends and spaces in a text
// stay as they are, since they may be part of a key.
pugi::xml_document parse_xml(std::string_view xml) {
  constexpr unsigned kOptions =
      pugi::parse_escapes | pugi::parse_cdata | pugi::parse_ws_pcdata_single | pugi::parse_fragment;
  pugi::xml_document document;
  const bool is_read = document.load_buffer(xml.data(), xml.size(), kOptions, pugi::encoding_utf8);
  if (!is_read || document.first_child() != document.last_child()) document.reset();
  return document;
}

pugi::xml_node find_element(const pugi::xml_document& document, std::string_view name) {
  return document.find_node([&](pugi::xml_node node) { return node.name() == name; });
}

Result<ListEntry> read_entry(pugi::xml_node element) {
  ListEntry entry;
  entry.key = element.child_value("Key");
  entry.version = element.child_value("VersionId");
  entry.is_delete_marker = element.name() == std::string_view("DeleteMarker");
  if (const pugi::xml_node field = element.child("Size")) {
    const auto size = base::whole_number<std::uint64_t>(field.child_value());
    if (!size) return fail(Errc::kCorrupt, "the size of an object is not a number");
    entry.size = *size;
  }
  if (const pugi::xml_node field = element.child("LastModified")) {
    const auto time_ms = text::parse_time_ms(field.child_value());
    if (!time_ms) return fail(Errc::kCorrupt, "the time of an object is not valid");
    entry.time_ms = *time_ms;
  }
  return entry;
}

Status set_expiration(Credentials& credentials, const std::string& text) {
  if (text.empty()) return {};
  credentials.expiration_ms = text::parse_time_ms(text);
  if (!credentials.expiration_ms) return fail(Errc::kCorrupt, "Expiration is not a valid time");
  return {};
}

Result<Credentials> read_json_credentials(std::string_view text) {
  TRY_ASSIGN(const base::JsonReader json, base::JsonReader::parse(text));
  Credentials credentials;
  std::string expiration;
  std::int64_t version = 1;
  TRY(json.read("Version", version));
  if (version != 1) return fail(Errc::kCorrupt, "Version is not 1");
  TRY(json.read("AccessKeyId", credentials.access_key));
  TRY(json.read("SecretAccessKey", credentials.secret_key));
  TRY(json.read("Token", credentials.session_token));         // from a service
  TRY(json.read("SessionToken", credentials.session_token));  // from a process
  TRY(json.read("Expiration", expiration));
  TRY(set_expiration(credentials, expiration));
  return credentials;
}

std::string redacted(std::string text, const std::vector<std::string>& secrets) {
  // A shorter text would also match ordinary words, and their gaps would give it away.
  constexpr std::size_t kMinSecretBytes = 8;
  for (const std::string& secret : secrets) {
    if (secret.size() < kMinSecretBytes) continue;
    for (std::size_t at = text.find(secret); at != text.npos; at = text.find(secret, at + 3))
      text.replace(at, secret.size(), "***");
  }
  return text;
}

// The second code is versitygw's, which responds with 404.
bool rejects_access_key(const ErrorResponse& error) {
  return is_one_of(error.code, {"InvalidAccessKeyId", "XAdminUserNotFound"});
}
bool rejects_token(const ErrorResponse& error) {
  return is_one_of(error.code,
                   {"ExpiredToken", "InvalidToken", "InvalidTokenId", "TokenRefreshRequired"});
}

std::string advice_on_credentials(const ErrorResponse& error, const RequestContext& request) {
  const std::string key =
      "the access key " + request.access_key + " (from " + request.credential_source + ")";
  if (rejects_access_key(error)) return "the storage does not know " + key;
  if (error.code == "SignatureDoesNotMatch") return "the secret key does not belong to " + key;
  if (rejects_token(error))
    return "the session token of " + key + " has expired or is wrong: renew it";
  if (error.code == "RequestTimeTooSkewed")
    return "the storage refuses the time of the request: set the clocks";
  return key + " lacks the permission " + std::string(request.permission);
}

Error advice_on(const ErrorResponse& error, const RequestContext& request) {
  if (error.code == "NoSuchBucket")
    return {Errc::kInvalid, "there is no such bucket at " + request.host + ": create it"};
  if (is_one_of(error.code, {"NoSuchKey", "NoSuchVersion"}))
    return {Errc::kNotExist, "there is no such object"};
  if (error.status == 412) return {Errc::kExists, "the object exists already"};
  if (demands_virtual_host(error))
    return {Errc::kInvalid, "the storage needs the bucket in the host: write addressing=virtual"};
  // MinIO names its region in every error.
  if (is_host_part(error.region) && error.region != request.region)
    return {Errc::kInvalid, "the bucket is in another region: write region=" + error.region};
  if (error.status >= 300 && error.status < 400)
    return {Errc::kInvalid, "the bucket is elsewhere: correct its region or endpoint"};
  if (error.status == 507 ||
      is_one_of(error.code, {"QuotaExceeded", "XMinioStorageFull", "InsufficientCapacity"}))
    return {Errc::kNoSpace, "the storage is full"};
  if (error.status == 401 || error.status == 403 || rejects_credentials(error))
    return {Errc::kPermissionDenied, advice_on_credentials(error, request)};
  if (error.status == 404)
    return {Errc::kInvalid, request.host + " is not an S3 storage: correct the endpoint"};
  return {Errc::kIo, "the storage has refused it"};
}

}  // namespace

Result<ListPage> parse_list_page(std::string_view xml) {
  const pugi::xml_document document = parse_xml(xml);
  const pugi::xml_node list = document.first_child();
  ListPage page;
  for (const pugi::xml_node element : list) {
    if (!is_one_of(element.name(), {"Contents", "Version", "DeleteMarker"})) continue;
    TRY_ASSIGN(ListEntry entry, read_entry(element));
    if (!entry.key.empty()) page.entries.push_back(std::move(entry));
  }
  const bool has_versions = list.name() == std::string_view("ListVersionsResult");
  const bool is_list = has_versions || list.name() == std::string_view("ListBucketResult");
  const bool is_truncated = list.child_value("IsTruncated") == std::string_view("true");
  if (is_truncated)
    page.next = list.child_value(has_versions ? "NextKeyMarker" : "NextContinuationToken");
  page.next_version = list.child_value("NextVersionIdMarker");
  if (!is_list || (is_truncated && page.next.empty()))
    return fail(Errc::kCorrupt, "the storage has not answered with a list");
  return page;
}

Result<Credentials> parse_sts_credentials(std::string_view xml) {
  const pugi::xml_document document = parse_xml(xml);
  if (!document.first_child()) return fail(Errc::kCorrupt, "malformed XML");
  const pugi::xml_node element = find_element(document, "Credentials");
  const auto field = [&](const char* name) {
    return std::string(base::trimmed(element.child_value(name)));
  };
  Credentials credentials;
  credentials.access_key = field("AccessKeyId");
  credentials.secret_key = field("SecretAccessKey");
  credentials.session_token = field("SessionToken");
  TRY(set_expiration(credentials, field("Expiration")));
  return credentials;
}

Result<Credentials> parse_json_credentials(std::string_view json) {
  auto credentials = read_json_credentials(json);
  if (!credentials) return fail(Errc::kCorrupt, credentials.error().detail);
  return credentials;
}

ErrorResponse parse_error(int status, std::string_view xml,
                          const std::vector<std::string>& secrets) {
  constexpr std::size_t kMaxTextBytes = 64 << 10;  // bounds the work of redacted()
  const pugi::xml_document document = parse_xml(xml);
  const pugi::xml_node element = find_element(document, "Error");
  const auto field = [&](const char* name) {
    const std::string text = element.child_value(name);
    return text.size() > kMaxTextBytes ? "" : redacted(text, secrets);
  };
  ErrorResponse error{.status = status};
  error.code = field("Code");
  error.message = field("Message");
  error.region = field("Region");
  return error;
}

std::string summarize(const ErrorResponse& error) {
  std::string text = std::to_string(error.status);
  if (!error.code.empty()) text += " " + error.code;
  if (!error.message.empty()) text += ": " + error.message;
  const std::string quoted = base::go_quote(text.substr(0, kMaxMessageBytes));
  return quoted.substr(1, quoted.size() - 2);
}

bool is_retryable(const ErrorResponse& error) {
  return error.status == 408 || error.status == 429 ||
         (error.status >= 500 && error.status != 501 && error.status != 507) ||
         is_one_of(error.code, {"RequestTimeout", "ConditionalRequestConflict", "OperationAborted",
                                "Throttling", "IDPCommunicationError"});
}

bool rejects_credentials(const ErrorResponse& error) {
  return rejects_access_key(error) || rejects_token(error);
}

// These are the codes of Alibaba OSS, Tencent COS and Huawei OBS.
bool demands_virtual_host(const ErrorResponse& error) {
  return is_one_of(error.code, {"SecondLevelDomainForbidden", "PathStyleDomainForbidden",
                                "VirtualHostDomainRequired"});
}

bool may_reject_header(const ErrorResponse& error) {
  const bool has_other_cause =
      is_retryable(error) || rejects_credentials(error) || error.code.starts_with("KMS.") ||
      is_one_of(error.code, {"BadDigest", "XAmzContentSHA256Mismatch", "IncompleteBody",
                             "EntityTooLarge", "AuthorizationHeaderMalformed"});
  return error.status == 501 || (error.status == 400 && !has_other_cause);
}

Error explain(const ErrorResponse& error, const RequestContext& request) {
  Error advice = advice_on(error, request);
  advice.detail += " (" + summarize(error) + ")";
  return advice;
}

}  // namespace etcd::s3
