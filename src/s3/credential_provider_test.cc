// Credentials from mocks of the services, which the standard variables name, as a storage sees
// them.
#include "s3/credential_provider.h"

#include "base/testing/emulator.h"
#include "base/time_text.h"
#include "s3/testing/fixture.h"

namespace etcd::s3::testing {
namespace {

constexpr const char* kIssuedSecret = "issued-secret";

class CredentialProviderTest : public Fixture {
 protected:
  void SetUp() override {
    if (!has_own_network()) GTEST_SKIP() << "there is no network namespace for the test";
    serve([](const rpc::HttpRequest&) { return ok(); });
  }

  std::string in_an_hour() { return base::utc_time(clock_.wall_ns() + rpc::kHour); }
  // The access keys are K1, K2 and so on.
  std::string issue_json() {
    const std::string number = std::to_string(++issued_);
    return R"({"Code":"Success","AccessKeyId":"K)" + number + R"(","SecretAccessKey":")" +
           kIssuedSecret + R"(","Token":"issued-token)" + number + R"(","Expiration":")" +
           in_an_hour() + "\"}";
  }
  std::string issue_xml() {
    const std::string number = std::to_string(++issued_);
    return "<Response><Result><Credentials><AccessKeyId>K" + number +
           "</AccessKeyId><SecretAccessKey>" + kIssuedSecret +
           "</SecretAccessKey><SessionToken>issued-token" + number + "</SessionToken><Expiration>" +
           in_an_hour() + "</Expiration></Credentials></Result></Response>";
  }

  RecordingServer& start(const std::string& variable, RecordingServer::Handler handler) {
    service_ = std::make_unique<RecordingServer>(std::move(handler));
    variables_[variable] = service_->url();
    return *service_;
  }
  // The agent fails while `is_down_` is set.
  RecordingServer& start_agent() {
    return start("AWS_CONTAINER_CREDENTIALS_FULL_URI", [this](const rpc::HttpRequest&) {
      return is_down_ ? error_response(500, "") : ok(issue_json());
    });
  }

  static std::string access_key_of(const rpc::HttpRequest& request) {
    const std::string header = request.header("authorization");
    const std::size_t begin = header.find('=') + 1;
    return header.substr(begin, header.find('/') - begin);
  }
  // Makes a request, and returns its access key or its error.
  std::string key_in_use() {
    const auto got = store_->get("x");
    return got ? access_key_of(storage_->last()) : got.error().detail;
  }
  void pass(Duration time) { clock_.wall_offset_ns += time.count(); }

  std::atomic<int> issued_ = 0;
  std::atomic<bool> is_down_ = false;
  std::unique_ptr<RecordingServer> service_;
};

TEST_F(CredentialProviderTest, ExchangesTheNewestWebIdentityToken) {
  auto& sts = start("AWS_ENDPOINT_URL_STS", [this](const auto&) { return ok(issue_xml()); });
  variables_["AWS_ROLE_ARN"] = "arn:role/a";
  variables_["AWS_WEB_IDENTITY_TOKEN_FILE"] = write("token", "first+\n");
  EXPECT_EQ(key_in_use(), "K1");
  EXPECT_EQ(storage_->last().header("x-amz-security-token"), "issued-token1");
  EXPECT_EQ(sts.last().body.view(),
            "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleArn=arn%3Arole%2Fa"
            "&RoleSessionName=etcd&WebIdentityToken=first%2B");
  write("token", "second");
  pass(56min);
  EXPECT_EQ(key_in_use(), "K2");
  EXPECT_TRUE(sts.last().body.view().ends_with("=second"));
}

TEST_F(CredentialProviderTest, AssumesEachRoleWithTheCredentialsBeforeIt) {
  auto& sts = start("AWS_ENDPOINT_URL_STS", [this](const auto&) { return ok(issue_xml()); });
  write("config",
        "[default]\nrole_arn=A\nsource_profile=b\nexternal_id=x\nduration_seconds=900\n"
        "role_session_name=n\n[profile b]\nrole_arn=B\nsource_profile=c\n"
        "[profile c]\naws_access_key_id=C\naws_secret_access_key=s\n");
  EXPECT_EQ(key_in_use(), "K2");
  EXPECT_EQ(access_key_of(sts.request(0)) + access_key_of(sts.request(1)), "CK1");
  EXPECT_NE(sts.last().header("authorization").find("/here/sts/aws4_request"), std::string::npos);
  EXPECT_EQ(sts.last().body.view(),
            "Action=AssumeRole&Version=2011-06-15&RoleArn=A&RoleSessionName=n&DurationSeconds=900"
            "&ExternalId=x");
}

TEST_F(CredentialProviderTest, AsksAContainersAgentWithItsToken) {
  auto& agent = start_agent();
  variables_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] += "/v1/credentials?id=1";
  variables_["AWS_CONTAINER_AUTHORIZATION_TOKEN"] = "Basic abc";
  EXPECT_EQ(key_in_use(), "K1");
  EXPECT_EQ(agent.last().target, "/v1/credentials?id=1");
  EXPECT_EQ(agent.last().header("authorization"), "Basic abc");
  variables_["AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE"] = write("token", "from-file\n");
  EXPECT_EQ(key_in_use(), "K2");
  EXPECT_EQ(agent.last().header("authorization"), "from-file");
  write("token", "a\r\nx: y");
  pass(2h);
  EXPECT_TRUE(fails(store_->get("x"), Errc::kInvalid, "more than one line"));
}

TEST_F(CredentialProviderTest, AsksTheInstanceMetadataServiceOnlyIfTheTargetSaysSo) {
  auto& service = start("AWS_EC2_METADATA_SERVICE_ENDPOINT", [this](const auto& request) {
    const std::string roles = "/latest/meta-data/iam/security-credentials/";
    if (request.method == "PUT" && request.path == "/latest/api/token" &&
        !request.header("x-aws-ec2-metadata-token-ttl-seconds").empty())
      return ok("session");
    if (request.header("x-aws-ec2-metadata-token") != "session") return error_response(401, "");
    if (request.path == roles) return ok("role\n");
    return request.path == roles + "role" ? ok(issue_json()) : error_response(404, "");
  });
  EXPECT_TRUE(fails(store_->get("x"), Errc::kPermissionDenied, "no AWS credentials"));
  EXPECT_EQ(service.count(), 0u);
  open(storage_->url(), "&instance-role=true");
  EXPECT_EQ(key_in_use(), "K1");
}

TEST_F(CredentialProviderTest, RunsACredentialProcessOnceIfItsKeysDoNotExpire) {
  const auto print = [this](const std::string& key) {
    return write("the output", R"({"Version":1,"AccessKeyId":")" + key +
                                   R"(","SecretAccessKey":"s","SessionToken":"t"})");
  };
  write("config", "[default]\ncredential_process = cat \"" + print("P1") + "\"");
  EXPECT_EQ(key_in_use(), "P1");
  EXPECT_EQ(storage_->last().header("x-amz-security-token"), "t");
  print("P2");
  pass(1000h);
  EXPECT_EQ(key_in_use(), "P1");
}

TEST_F(CredentialProviderTest, RenewsBeforeExpiryAndBridgesAnOutage) {
  auto& agent = start_agent();
  EXPECT_EQ(key_in_use(), "K1");
  pass(50min);
  EXPECT_EQ(key_in_use(), "K1");
  pass(6min);
  EXPECT_EQ(key_in_use(), "K2");
  is_down_ = true;
  pass(56min);
  EXPECT_EQ(key_in_use() + key_in_use(), "K2K2");
  EXPECT_EQ(agent.count(), 3u);
  EXPECT_EQ(log_.count("could not be renewed"), 1u);
  pass(5min);
  EXPECT_TRUE(fails(store_->get("x"), Errc::kIo, "no AWS credentials from the container's agent"));
  is_down_ = false;
  EXPECT_EQ(key_in_use(), "K3");
}

TEST_F(CredentialProviderTest, UsesValidCredentialsWhileARenewalHangs) {
  limits_.request.min_stall_timeout = 100ms;
  serve([](const rpc::HttpRequest&) { return ok(); });
  const auto issue = [this](const std::string& key) {
    return write("keys", R"({"Version":1,"SecretAccessKey":"s","AccessKeyId":")" + key +
                             R"(","Expiration":")" + in_an_hour() + "\"}");
  };
  const std::string keys = issue("P1");
  write("config",
        "[default]\ncredential_process = sh -c 'until test -s \"$0\"; do sleep 0.05; "
        "done; cat \"$0\"' \"" +
            keys + "\"");
  EXPECT_EQ(key_in_use(), "P1");
  write("keys", "");
  pass(56min);
  EXPECT_EQ(key_in_use() + key_in_use(), "P1P1");
  issue("P2");
  pass(5min);
  EXPECT_EQ(key_in_use(), "P2");
  EXPECT_EQ(log_.count("could not be renewed"), 0u);
}

TEST_F(CredentialProviderTest, RetriesAServiceThatFailsForAMoment) {
  start("AWS_CONTAINER_CREDENTIALS_FULL_URI", [this](const auto&) {
    return service_->count() < 3 ? error_response(429, "") : ok(issue_json());
  });
  EXPECT_EQ(key_in_use(), "K1");
}

TEST_F(CredentialProviderTest, RenewsOnceForEachRequestThatTheStorageRejects) {
  start_agent();
  serve([](const rpc::HttpRequest& request) {
    return access_key_of(request) == "K4" ? ok() : error_response(400, "ExpiredToken");
  });
  EXPECT_TRUE(fails(store_->get("x"), Errc::kPermissionDenied, "K2 (from the container's agent)"));
  EXPECT_EQ(key_in_use(), "K4");
}

TEST_F(CredentialProviderTest, KeepsSecretsOutOfErrors) {
  const auto expect_no_secret = [this](const std::string& context) {
    const std::string error = key_in_use();
    EXPECT_NE(error.find(context), std::string::npos) << error;
    for (const char* secret : {"issued-", "hidden"}) EXPECT_EQ(error.find(secret), error.npos);
  };
  const auto echo = [](const rpc::HttpRequest& request) {
    std::string body(request.body.view());
    std::erase(body, '&');
    return error_response(400, "Echo", body + request.header("x-amz-security-token"));
  };
  start_agent();
  serve(echo);
  expect_no_secret("400 Echo: ***");
  start("AWS_CONTAINER_CREDENTIALS_FULL_URI",
        [this](const auto&) { return ok(issue_json() + "x"); });
  open(storage_->url());
  expect_no_secret("not an object");
  start("AWS_ENDPOINT_URL_STS", echo);
  variables_["AWS_ROLE_ARN"] = "arn";
  variables_["AWS_WEB_IDENTITY_TOKEN_FILE"] = write("token", "hidden+token");
  expect_no_secret("WebIdentityToken=***");
  write("config", "[default]\ncredential_process = sh -c 'echo hidden; echo hidden >&2; exit 3'");
  expect_no_secret("credential_process: sh: exited with status 3");
  write("config", "[default]\ncredential_process = PASSWORD=hidden program");
  // Under an emulator, posix_spawn does not learn why its child has failed.
  expect_no_secret(base::is_emulated() ? "status 127" : "cannot be started");
  EXPECT_EQ(log_.text(), "");
}

}  // namespace
}  // namespace etcd::s3::testing
