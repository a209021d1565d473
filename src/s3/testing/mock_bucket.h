// MockBucket: a versioned bucket named "bucket" in memory, with three entries on each page of a
// listing. Its clock begins at 2027-01-31T10:00:00Z and advances by a second with each change.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/hex.h"
#include "base/sha256.h"
#include "base/time_text.h"
#include "s3/testing/mock_server.h"

namespace etcd::s3::testing {

class MockBucket {
 public:
  static constexpr std::int64_t kStartMs = 1'801'389'600'000;

  rpc::HttpResponse operator()(const rpc::HttpRequest& request) {
    const std::string root = request.host.starts_with("bucket.") ? "/" : "/bucket/";
    if (!request.path.starts_with(root)) return error_response(404, "NoSuchBucket");
    const std::string key = request.path.substr(root.size());
    if (key.empty()) return list(request);
    std::vector<Version>& versions = objects_[key];
    if (request.method == "GET") return get(request, versions);
    if (request.method == "DELETE") {
      versions.push_back({++changes_, std::nullopt});
      return {.status = 204};
    }
    if (request.header("x-amz-content-sha256") != base::to_hex(base::sha256(request.body.view())))
      return error_response(400, "XAmzContentSHA256Mismatch");
    if (request.header("if-none-match") == "*" && !versions.empty() && versions.back().content)
      return error_response(412, "PreconditionFailed");
    versions.push_back({++changes_, std::string(request.body.view())});
    return {};
  }

 private:
  struct Version {
    std::int64_t id;
    std::optional<std::string> content;  // a delete marker has none
  };

  static std::string parameter(const rpc::HttpRequest& request, const char* name) {
    const auto values = request.query_values(name);
    return values.empty() ? "" : values.front();
  }
  static std::string element(const std::string& name, const std::string& text) {
    return "<" + name + ">" + text + "</" + name + ">";
  }
  static std::string fields(const std::string& key, const Version& version) {
    return element("Key", key) +
           element("Size", std::to_string(version.content ? version.content->size() : 0)) +
           element("LastModified", base::utc_time((kStartMs + version.id * 1000) * 1'000'000));
  }

  static rpc::HttpResponse get(const rpc::HttpRequest& request,
                               const std::vector<Version>& versions) {
    const std::string id = parameter(request, "versionId");
    for (const Version& version : versions) {
      const bool is_wanted =
          id.empty() ? &version == &versions.back() : id == std::to_string(version.id);
      if (is_wanted && version.content) return ok(*version.content);
    }
    return error_response(404, "NoSuchKey");
  }

  rpc::HttpResponse list(const rpc::HttpRequest& request) const {
    if (!request.query_values("versions").empty()) return list_versions(request);
    const std::string prefix = parameter(request, "prefix");
    const std::string after =
        std::max(parameter(request, "continuation-token"), parameter(request, "start-after"));
    std::string xml, last;
    int count = 0;
    for (const auto& [key, versions] : objects_) {
      if (!key.starts_with(prefix) || key <= after) continue;
      if (versions.empty() || !versions.back().content) continue;
      if (++count > 3) break;
      xml += element("Contents", fields(key, versions.back()));
      last = key;
    }
    if (count > 3) xml += element("IsTruncated", "true") + element("NextContinuationToken", last);
    return ok(element("ListBucketResult", xml));
  }

  rpc::HttpResponse list_versions(const rpc::HttpRequest& request) const {
    const std::string prefix = parameter(request, "prefix");
    const std::string after = parameter(request, "key-marker");
    const std::int64_t after_id = std::stol("0" + parameter(request, "version-id-marker"));
    std::string xml, markers;
    int count = 0;
    for (const auto& [key, versions] : objects_) {
      for (auto version = versions.rbegin(); version != versions.rend(); ++version) {
        const bool is_after = key > after || (key == after && version->id < after_id);
        if (!key.starts_with(prefix) || !is_after || ++count > 3) continue;
        const std::string id = std::to_string(version->id);
        xml += element(version->content ? "Version" : "DeleteMarker",
                       fields(key, *version) + element("VersionId", id));
        markers = element("NextKeyMarker", key) + element("NextVersionIdMarker", id);
      }
    }
    if (count > 3) xml += element("IsTruncated", "true") + markers;
    return ok(element("ListVersionsResult", xml));
  }

  std::map<std::string, std::vector<Version>> objects_;  // the oldest version first
  std::int64_t changes_ = 0;
};

}  // namespace etcd::s3::testing
