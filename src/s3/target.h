// Target: the bucket, prefix and options that "s3://bucket/prefix?option=value&..." names.
// The functions are pure. An option without a value in the struct is left to the store.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "s3/endpoint.h"

namespace etcd::s3 {

class AwsConfig;

// kVirtual puts the bucket into the host name, kPath into the path.
enum class Addressing : std::uint8_t { kPath, kVirtual };
// The header that carries the checksum of an upload.
enum class Checksum : std::uint8_t { kSha256, kMd5, kNone };

struct Target {
  std::string bucket = {};
  std::string prefix = {};  // All object names begin with it. It is empty or ends with a slash.
  std::string region = {};
  std::string endpoint = {};  // "http://127.0.0.1:9000"; empty for AWS
  std::optional<Addressing> addressing = {};
  std::optional<Checksum> checksum = {};
  std::optional<bool> conditional_writes = {};
  std::string sse = {};  // If it is set, it is sent as x-amz-server-side-encryption.
  std::string sse_kms_key_id = {};
  bool instance_role = false;  // It allows asking the instance metadata service.
  // With it the store is a read-only view of a versioned bucket at that time.
  std::optional<std::int64_t> as_of_ms = {};
};

bool is_s3(std::string_view text);
// Errors: kInvalid, with what to write instead. The error does not quote the text, into which
// somebody may have put a key.
Result<Target> parse_target(std::string_view text);
// Returns "s3://bucket/prefix/", for messages.
std::string name_of(const Target& target);

// Takes the region, endpoint and addressing that the target lacks from `config`. A storage with an
// endpoint needs no region, and gets us-east-1. Errors: kInvalid, with what to set.
Result<Target> complete_target(Target target, const AwsConfig& config);

// Returns the bucket's endpoint, whose path ends with a slash. `target` must be complete. Unless
// it says otherwise, AWS is addressed by virtual host and other storages by path.
Endpoint bucket_endpoint(const Target& target);

}  // namespace etcd::s3
