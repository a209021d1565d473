// The examples that AWS's documentation gives for requests whose body is signed as a whole
// ("Signature Calculations for the Authorization Header: Transferring Payload in a Single Chunk").
#include "s3/signature.h"

#include <gtest/gtest.h>

#include "base/sha256.h"

namespace etcd::s3 {
namespace {

constexpr std::int64_t kTimeMs = 1'369'353'600'000;  // 2013-05-24T00:00:00Z

struct Example {
  UnsignedRequest request;
  std::string_view body;
  std::string_view names;
  std::string_view signature;
};

TEST(Signature, MatchesTheDocumentedExamples) {
  const Credentials credentials{.access_key = "AKIAIOSFODNN7EXAMPLE",
                                .secret_key = "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"};
  const std::vector<Example> examples = {
      {.request = {.method = "GET", .path = "/test.txt", .headers = {{"range", "bytes=0-9"}}},
       .body = "",
       .names = "host;range;x-amz-content-sha256;x-amz-date",
       .signature = "f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"},
      {.request = {.method = "PUT",
                   .path = "/test%24file.text",
                   .headers = {{"date", "Fri, 24 May 2013 00:00:00 GMT"},
                               {"x-amz-storage-class", "REDUCED_REDUNDANCY"}}},
       .body = "Welcome to Amazon S3.",
       .names = "date;host;x-amz-content-sha256;x-amz-date;x-amz-storage-class",
       .signature = "98ad721746da40c64f1a55b78f14c238d841ea1380cd77a1b5971af0ece108bd"},
      {.request = {.method = "GET", .path = "/", .query = "lifecycle="},
       .body = "",
       .names = "host;x-amz-content-sha256;x-amz-date",
       .signature = "fea454ca298b7da1c68078a5d1bdbfbbe0d65c699e0f91ac7a200a0136783543"},
      {.request = {.method = "GET", .path = "/", .query = "max-keys=2&prefix=J"},
       .body = "",
       .names = "host;x-amz-content-sha256;x-amz-date",
       .signature = "34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"},
  };
  for (Example example : examples) {
    example.request.host = "examplebucket.s3.amazonaws.com";
    example.request.body_sha256 = base::sha256(example.body);
    const rpc::HttpFields headers =
        sign(example.request, credentials, {.region = "us-east-1", .time_ms = kTimeMs});
    EXPECT_EQ(headers.back().second,
              "AWS4-HMAC-SHA256 "
              "Credential=AKIAIOSFODNN7EXAMPLE/20130524/us-east-1/s3/aws4_request,SignedHeaders=" +
                  std::string(example.names) + ",Signature=" + std::string(example.signature));
  }
}

}  // namespace
}  // namespace etcd::s3
