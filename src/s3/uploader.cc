#include "s3/uploader.h"

#include <openssl/err.h>
#include <openssl/evp.h>

#include <optional>
#include <utility>

#include "base/base64.h"
#include "base/sha256.h"

namespace etcd::s3 {

namespace {

constexpr const char* kEncryptionHeader = "x-amz-server-side-encryption";

// Returns nothing if OpenSSL is restricted to FIPS algorithms.
std::optional<std::string> md5(std::string_view bytes) {
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (EVP_Digest(bytes.data(), bytes.size(), digest, &size, EVP_md5(), nullptr) == 1)
    return std::string(digest, digest + size);
  ERR_clear_error();
  return std::nullopt;
}

bool was_understood(const Client::Outcome& outcome) {
  return outcome.response || outcome.response.error().code == Errc::kExists;
}

rpc::HttpFields encryption_headers(const Target& target) {
  rpc::HttpFields headers;
  if (!target.sse.empty()) headers.emplace_back(kEncryptionHeader, target.sse);
  if (!target.sse_kms_key_id.empty())
    headers.emplace_back("x-amz-server-side-encryption-aws-kms-key-id", target.sse_kms_key_id);
  return headers;
}

}  // namespace

// The signature covers the body's SHA-256 in any case, so the checksum is the first to go.
Uploader::Uploader(const Target& target, Client& client, base::Logger& logger)
    : target_(target), client_(client), logger_(logger) {
  for (const bool is_conditional : {true, false}) {
    if (target.conditional_writes.value_or(is_conditional) != is_conditional) continue;
    dialects_.push_back({target.checksum.value_or(Checksum::kSha256), is_conditional});
    if (!target.checksum) dialects_.push_back({Checksum::kMd5, is_conditional});
  }
}

Status Uploader::put(const std::string& key, std::string_view content) {
  const Client::Outcome outcome = upload(request_for(key, content));
  return outcome.response ? Status() : fail(outcome.response.error());
}

Client::Request Uploader::request_for(const std::string& key, std::string_view content) const {
  return {.permission = target_.sse.starts_with("aws:kms") ? "s3:PutObject or kms:GenerateDataKey"
                                                           : "s3:PutObject",
          .method = "PUT",
          .key = key,
          .body = content,
          .body_sha256 = base::sha256(content)};
}

Client::Outcome Uploader::upload(const Client::Request& request) {
  const std::size_t current = current_dialect_;
  Client::Outcome outcome = send(request, dialects_[current]);
  for (std::size_t i = 0; i < dialects_.size() && may_reject_header(outcome.rejection); ++i) {
    if (i == current || (has_condition_worked_ && !dialects_[i].is_conditional)) continue;
    Client::Outcome other = send(request, dialects_[i]);
    if (was_understood(other)) adopt(i, outcome.rejection);
    if (!may_reject_header(other.rejection)) outcome = std::move(other);
  }
  if (!outcome.response) return outcome;
  if (!target_.sse.empty() && outcome.response->header(kEncryptionHeader).empty() &&
      !has_warned_of_encryption_.exchange(true)) {
    logger_.warn("the S3 storage does not confirm that it encrypts objects",
                 {{"target", name_of(target_)}, {"sse", target_.sse}});
  }
  return outcome;
}

Client::Outcome Uploader::send(Client::Request request, Dialect dialect) {
  rpc::HttpFields& headers = request.headers;
  if (dialect.is_conditional) headers.emplace_back("if-none-match", "*");
  if (dialect.checksum == Checksum::kSha256)
    headers.emplace_back("x-amz-checksum-sha256", base::base64_encode(request.body_sha256));
  if (dialect.checksum == Checksum::kMd5) {
    if (const auto digest = md5(request.body))
      headers.emplace_back("content-md5", base::base64_encode(*digest));
  }
  for (auto& field : encryption_headers(target_)) headers.push_back(std::move(field));
  Client::Outcome outcome = client_.send(request);
  if (dialect.is_conditional && was_understood(outcome)) has_condition_worked_ = true;
  return outcome;
}

void Uploader::adopt(std::size_t dialect, const ErrorResponse& rejection) {
  current_dialect_ = dialect;
  const Dialect adopted = dialects_[dialect];
  logger_.warn("the S3 storage has rejected a header; uploads continue with other headers",
               {{"target", name_of(target_)},
                {"conditional-writes", adopted.is_conditional},
                {"checksum", adopted.checksum == Checksum::kSha256 ? "sha256"
                             : adopted.checksum == Checksum::kMd5  ? "md5"
                                                                   : "none"},
                {"response", summarize(rejection)}});
}

}  // namespace etcd::s3
