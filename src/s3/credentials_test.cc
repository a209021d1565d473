// The search for a source of credentials. It makes no connection, so these tests are the place for
// the default addresses of the services.
#include "s3/credentials.h"

#include "s3/testing/fixture.h"

namespace etcd::s3::testing {
namespace {

class CredentialsTest : public Fixture {
 protected:
  Result<CredentialSource> find() { return find_credential_source(target_, environment_); }
  template <typename Kind>
  Kind origin() {
    return std::get<Kind>(find().value().origin);
  }

  Target target_{.region = "eu-west-1"};
};

TEST_F(CredentialsTest, TakesTheFirstSourceThatIsConfigured) {
  EXPECT_TRUE(fails(find(), Errc::kPermissionDenied, folder_.path("credentials")));
  target_.instance_role = true;
  EXPECT_NO_THROW(origin<InstanceMetadata>());
  variables_["AWS_CONTAINER_CREDENTIALS_FULL_URI"] = "http://127.0.0.1:1/";
  EXPECT_NO_THROW(origin<ContainerAgent>());
  variables_["AWS_WEB_IDENTITY_TOKEN_FILE"] = "token";
  EXPECT_TRUE(fails(find(), Errc::kInvalid, "AWS_ROLE_ARN is not"));
  variables_["AWS_ROLE_ARN"] = "arn";
  EXPECT_EQ(origin<WebIdentity>().role.arn, "arn");
  write("config", "[default]\ncredential_process = program --x=y");
  EXPECT_EQ(origin<CredentialProcess>().command, "program --x=y");
  write("credentials", "[default]\naws_access_key_id=other\naws_secret_access_key=other\n");
  EXPECT_EQ(origin<Credentials>().access_key, "other");
  variables_["AWS_ACCESS_KEY_ID"] = "key";
  variables_["AWS_SECRET_ACCESS_KEY"] = " secret\n";
  variables_["AWS_SESSION_TOKEN"] = "token";
  const auto keys = origin<Credentials>();
  EXPECT_EQ(keys.access_key + keys.secret_key + keys.session_token, "keysecrettoken");
}

TEST_F(CredentialsTest, ReadsTheProfileFromEitherFile) {
  write("credentials",
        "# a comment\r\n[default]\r\n  aws_access_key_id = a\r\n  aws_secret_access_key = as=\r\n"
        "[other]\naws_access_key_id=b\n");
  write("config",
        "[profile  other] # a comment\ns3 =\n  aws_access_key_id=nested\naws_access_key_id=c\n"
        "aws_secret_access_key=cs\n");
  EXPECT_EQ(origin<Credentials>().secret_key, "as=");
  variables_["AWS_PROFILE"] = "other";
  EXPECT_EQ(origin<Credentials>().access_key, "c");
  EXPECT_EQ(origin<Credentials>().source, folder_.path("config"));
  variables_["AWS_PROFILE"] = "misspelt";
  target_.instance_role = true;
  EXPECT_TRUE(fails(find(), Errc::kInvalid, "\"misspelt\" does not exist"));
}

TEST_F(CredentialsTest, RejectsKeysThatWouldAddAHeader) {
  variables_["AWS_ACCESS_KEY_ID"] = "key\r\nx-amz-acl: public-read";
  variables_["AWS_SECRET_ACCESS_KEY"] = "secret";
  ASSERT_TRUE(fails(find(), Errc::kInvalid, "characters"));
  EXPECT_EQ(find().error().detail.find('\n'), std::string::npos);
}

TEST_F(CredentialsTest, FollowsChainsOfRoles) {
  const auto arns = [this](const std::string& config) {
    write("config", config);
    const CredentialSource source = find().value();
    std::string text = std::to_string(source.origin.index());
    for (const Role& role : source.roles) text += role.arn;
    return text;
  };
  const std::string keys = "aws_access_key_id=k\naws_secret_access_key=s\n";
  const std::string first = "[default]\nrole_arn=A\nsource_profile=b\n[profile b]\n";
  EXPECT_EQ(arns(first + "role_arn=B\nsource_profile=c\n[profile c]\n" + keys), "0BA");
  EXPECT_EQ(arns(first + "role_arn=B\nweb_identity_token_file=f"), "1A");
  EXPECT_EQ(arns(first + "credential_process=p"), "2A");
  EXPECT_EQ(arns("[default]\nrole_arn=A\nsource_profile=default\n" + keys), "0A");
  variables_["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = "/x";
  EXPECT_EQ(arns(first + "role_arn=B\ncredential_source=EcsContainer"), "3BA");
  set_keys();
  EXPECT_EQ(arns("[default]\nrole_arn=A\ncredential_source=Environment"), "0A");
}

TEST_F(CredentialsTest, RejectsProfilesThatItCannotFollow) {
  for (const auto& [config, why] : std::map<std::string, std::string>{
           {"role_arn=A\nsource_profile=b\n[b]\nrole_arn=B\nsource_profile=default", "its own"},
           {"role_arn=A\nsource_profile=missing", "\"missing\" has neither"},
           {"role_arn=A", "needs source_profile"},
           {"role_arn=A\nsource_profile=b\nmfa_serial=1", "mfa_serial"},
           {"sso_session=s", "nor credential_process"},
           {"role_arn=A\ncredential_source=Ec2InstanceMetadata", "only with instance-role=true"}}) {
    write("config", "[default]\n" + config);
    EXPECT_TRUE(fails(find(), Errc::kInvalid, why)) << config;
  }
}

TEST_F(CredentialsTest, ComputesTheAddressOfSts) {
  variables_["AWS_WEB_IDENTITY_TOKEN_FILE"] = variables_["AWS_ROLE_ARN"] = "x";
  EXPECT_EQ(origin<WebIdentity>().role.sts.address, "sts.eu-west-1.amazonaws.com:443");
  variables_["AWS_REGION"] = "eusc-de-east-1";
  EXPECT_EQ(origin<WebIdentity>().role.sts.address, "sts.eusc-de-east-1.amazonaws.eu:443");
  variables_["AWS_ENDPOINT_URL"] = "http://all.test";
  EXPECT_EQ(origin<WebIdentity>().role.sts.address, "all.test:80");
  variables_["AWS_ENDPOINT_URL_STS"] = "https://sts.test/path";
  EXPECT_EQ(origin<WebIdentity>().role.sts.path, "/path");
}

TEST_F(CredentialsTest, ComputesTheAddressOfTheInstanceMetadataService) {
  variables_["AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE"] = "IPv6";
  EXPECT_TRUE(fails(find(), Errc::kPermissionDenied, "add instance-role=true"));
  target_.instance_role = true;
  EXPECT_EQ(origin<InstanceMetadata>().endpoint.address, "[fd00:ec2::254]:80");
  variables_.erase("AWS_EC2_METADATA_SERVICE_ENDPOINT_MODE");
  EXPECT_EQ(origin<InstanceMetadata>().endpoint.address, "169.254.169.254:80");
  variables_["AWS_EC2_METADATA_DISABLED"] = "true";
  EXPECT_TRUE(fails(find(), Errc::kInvalid, "AWS_EC2_METADATA_DISABLED"));
}

TEST_F(CredentialsTest, SendsAContainersTokenInTheClearOnlyToLocalAgents) {
  std::string& url = variables_["AWS_CONTAINER_CREDENTIALS_FULL_URI"];
  for (const char* good : {"http://169.254.170.23/v1/credentials", "http://[fd00:ec2::23]/",
                           "http://localhost:1/?a=b", "http://127.0.0.2", "https://agent.test"}) {
    url = good;
    EXPECT_TRUE(find()) << url;
  }
  for (const char* bad : {"http://169.254.169.254/", "http://127.0.0.1.test/", "http://agent.test",
                          "http://localhost@agent.test/", "file:///x"}) {
    url = bad;
    EXPECT_TRUE(fails(find(), Errc::kInvalid, "FULL_URI must")) << url;
  }
  variables_["AWS_CONTAINER_CREDENTIALS_RELATIVE_URI"] = ".agent.test/v2";
  EXPECT_EQ(origin<ContainerAgent>().endpoint.address, "169.254.170.2:80");
}

}  // namespace
}  // namespace etcd::s3::testing
