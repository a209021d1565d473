// Parsers for the responses of S3 and of the services that issue credentials, and advice on errors.
// The functions are pure.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "s3/credentials.h"

namespace etcd::s3 {

// An object or, in a listing of versions, one version of it.
struct ListEntry {
  std::string key = {};
  std::uint64_t size = 0;
  std::int64_t time_ms = 0;
  std::string version = {};
  bool is_delete_marker = false;
};

struct ListPage {
  std::vector<ListEntry> entries = {};
  std::string next = {};          // This token or key marker is empty on the last page.
  std::string next_version = {};  // This is the version id marker.
};
// Reads a response to ListObjectsV2 or ListObjectVersions. Errors: kCorrupt.
Result<ListPage> parse_list_page(std::string_view xml);

// The first reads a response of STS. The second reads one of a container's agent or the instance
// metadata service, or the output of a credential_process. Neither checks that the keys are there.
// Errors: kCorrupt; they never quote the input.
Result<Credentials> parse_sts_credentials(std::string_view xml);
Result<Credentials> parse_json_credentials(std::string_view json);

struct ErrorResponse {
  int status = 0;         // This is the HTTP status.
  std::string code = {};  // "NoSuchBucket"; empty if the response has none
  std::string message = {};
  std::string region = {};  // A response may name the bucket's region.
};
// A body that is not an error of S3 or STS, such as a proxy's page, gives only the status. Servers
// may echo a request, so `secrets` are removed from the texts.
ErrorResponse parse_error(int status, std::string_view xml,
                          const std::vector<std::string>& secrets = {});
// Returns "403 AccessDenied: the message", shortened and with control characters escaped.
std::string summarize(const ErrorResponse& error);

// Whether the same request may succeed a moment later.
bool is_retryable(const ErrorResponse& error);
// Whether the access key or session token is unknown or has expired.
bool rejects_credentials(const ErrorResponse& error);
// Whether the storage accepts only virtual-hosted addressing.
bool demands_virtual_host(const ErrorResponse& error);
// Whether the cause may be a header that the storage does not support. Storages differ too much in
// their codes and messages to say which header it is.
bool may_reject_header(const ErrorResponse& error);

struct RequestContext {
  std::string_view permission;  // "s3:PutObject"
  std::string host;
  std::string region;
  std::string access_key;
  std::string credential_source;
};
// Returns an error that says what to do. kNotExist: there is no such object. kExists: there is one
// already. kNoSpace: the storage is full. kPermissionDenied: the credentials are wrong or lack a
// permission. kInvalid: the target is wrong. All other errors are kIo.
Error explain(const ErrorResponse& error, const RequestContext& request);

}  // namespace etcd::s3
