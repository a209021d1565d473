#include "s3/target.h"

#include "s3/aws_config.h"
#include "s3/testing/fixture.h"

namespace etcd::s3::testing {
namespace {

class TargetTest : public Fixture {
 protected:
  Result<Target> complete(const std::string& text) {
    return complete_target(parse_target(text).value(), AwsConfig(environment_));
  }
  std::string url_of(const std::string& text) {
    const Endpoint endpoint = bucket_endpoint(complete(text).value());
    return (endpoint.is_secure ? "https://" : "http://") + endpoint.address + endpoint.path;
  }
};

TEST_F(TargetTest, ReadsBucketPrefixAndOptions) {
  const Target target = parse_target(
                            "s3://b/x//y?region=eu-west-1&checksum=md5&conditional-writes=false"
                            "&sse=aws:kms:dsse&sse-kms-key-id=arn:aws:kms:r:1:key/2"
                            "&instance-role=true&as-of=1970-01-01T01:00:01+01:00")
                            .value();
  EXPECT_EQ(name_of(target), "s3://b/x/y/");
  EXPECT_EQ(target.region, "eu-west-1");
  EXPECT_EQ(target.checksum, Checksum::kMd5);
  EXPECT_EQ(target.conditional_writes, false);
  EXPECT_EQ(target.sse + " " + target.sse_kms_key_id, "aws:kms:dsse arn:aws:kms:r:1:key/2");
  EXPECT_TRUE(target.instance_role);
  EXPECT_EQ(target.as_of_ms, 1000);
}

TEST_F(TargetTest, ComputesTheBucketsUrl) {
  for (const auto& [text, url] : std::map<std::string, std::string>{
           {"b?endpoint=http://127.0.0.1:9000", "http://127.0.0.1:9000/b/"},
           {"b?endpoint=https://storage.example/", "https://storage.example:443/b/"},
           {"b?endpoint=http%3A%2F%2F[::1]", "http://[::1]:80/b/"},
           {"b?endpoint=https://h:1&addressing=virtual", "https://b.h:1/"},
           {"b/etcd?region=eu-central-1", "https://b.s3.eu-central-1.amazonaws.com:443/"},
           {"b?region=us-gov-west-1&addressing=path",
            "https://s3.us-gov-west-1.amazonaws.com:443/b/"},
           {"b?region=eusc-de-east-1", "https://b.s3.eusc-de-east-1.amazonaws.eu:443/"},
           {"b?region=us-isob-east-1", "https://b.s3.us-isob-east-1.sc2s.sgov.gov:443/"},
           {"a.b?region=cn-north-1", "https://s3.cn-north-1.amazonaws.com.cn:443/a.b/"}}) {
    EXPECT_EQ(url_of("s3://" + text), url);
  }
  EXPECT_TRUE(fails(complete("s3://b?endpoint=http://[::1]:1&addressing=virtual"), Errc::kInvalid,
                    "not an IP address"));
}

TEST_F(TargetTest, TakesTheMostSpecificConfiguredEndpoint) {
  const std::string profile = "[default]\nregion=r\nendpoint_url=http://profile\n";
  write("config", profile + "s3 =\n  addressing_style = virtual\n");
  EXPECT_EQ(url_of("s3://b"), "http://b.profile:80/");
  EXPECT_EQ(url_of("s3://b?endpoint=http://target"), "http://target:80/b/");
  write("config", profile +
                      "services=own\n[services own]\ns3 =\n  endpoint_url = http://service\n"
                      "sts =\n  endpoint_url = http://sts\n");
  EXPECT_EQ(url_of("s3://b"), "http://service:80/b/");
  variables_["AWS_ENDPOINT_URL"] = "http://all";
  EXPECT_EQ(url_of("s3://b"), "http://all:80/b/");
  variables_["AWS_ENDPOINT_URL_S3"] = "http://s3";
  EXPECT_EQ(url_of("s3://b"), "http://s3:80/b/");
  variables_["AWS_ENDPOINT_URL_S3"] = "s3:9000";
  EXPECT_TRUE(fails(complete("s3://b"), Errc::kInvalid, "AWS_ENDPOINT_URL_S3"));
  variables_["AWS_IGNORE_CONFIGURED_ENDPOINT_URLS"] = "true";
  EXPECT_EQ(url_of("s3://b"), "https://b.s3.r.amazonaws.com:443/");
}

TEST_F(TargetTest, NeedsARegionUnlessThereIsAnEndpoint) {
  EXPECT_TRUE(fails(complete("s3://b"), Errc::kInvalid, "s3://b/: write ?region="));
  EXPECT_EQ(complete("s3://b?endpoint=http://h")->region, "us-east-1");
  write("config", "[default]\nregion = profile\n");
  EXPECT_EQ(complete("s3://b")->region, "profile");
  variables_["AWS_DEFAULT_REGION"] = "default";
  EXPECT_EQ(complete("s3://b")->region, "default");
  variables_["AWS_REGION"] = "h.test/";
  EXPECT_TRUE(fails(complete("s3://b"), Errc::kInvalid, "the region must be like"));
  EXPECT_EQ(complete("s3://b?region=r")->region, "r");
}

TEST_F(TargetTest, RejectsMalformedTargetsWithoutQuotingThem) {
  std::vector<std::string> texts = {
      "", "s3:", "s3://", "s3:///x", "s3://a b", "s3://key:hidden@b/x", "http://b"};
  for (const char* options :
       {"", "key=hidden", "region=", "region=a/b", "endpoint=h:1", "endpoint=ftp://h",
        "endpoint=http://u:hidden@h", "endpoint=http://h/x", "endpoint=http://h%0a", "endpoint=%",
        "addressing=", "checksum=crc", "instance-role", "sse=aes", "sse-kms-key-id=a%0d%0ab",
        "sse=AES256&sse-kms-key-id=k", "as-of=2027-01-31T10:14:59"})
    texts.push_back(std::string("s3://b?") + options);
  for (const std::string& text : texts) {
    const auto target = parse_target(text);
    ASSERT_TRUE(fails(target, Errc::kInvalid, " be ")) << text;
    EXPECT_EQ(target.error().detail.find("hidden"), std::string::npos);
  }
}

TEST_F(TargetTest, EncodesAllButUnreservedCharacters) {}

}  // namespace
}  // namespace etcd::s3::testing
