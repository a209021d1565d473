#include "config/secrets.h"

#include <gtest/gtest.h>

namespace etcd::config {
namespace {

TEST(Secrets, PasswordsAreNotShownHoweverTheyAreGiven) {
  const std::vector<std::string> given = {"etcd", "--name=a", "--discovery-password=hidden", "-discovery-password", "hidden", "--discovery-user=b"};
  const std::vector<std::string> shown = {"etcd", "--name=a", "--discovery-password=(secret)", "-discovery-password", "(secret)", "--discovery-user=b"};
  EXPECT_EQ(without_secrets(given), shown);
  EXPECT_EQ(without_secrets({"etcd", "--discovery-password"}), (std::vector<std::string>{"etcd", "--discovery-password"}));
}

TEST(Secrets, OfAUserWithAPasswordOnlyTheNameIsShown) {
  const std::vector<std::string> given = {"etcd", "--discovery-user=a:hid:den", "-discovery-user", "a:hidden", "--initial-cluster=a=http://b:1"};
  const std::vector<std::string> shown = {"etcd", "--discovery-user=a:(secret)", "-discovery-user", "a:(secret)", "--initial-cluster=a=http://b:1"};
  EXPECT_EQ(without_secrets(given), shown);
  EXPECT_EQ(without_secret("ETCD_DISCOVERY_USER", "a:hidden"), "a:(secret)");
}

TEST(Secrets, VariablesOfOthersWithPasswordsAreSecretsToo) {
  EXPECT_EQ(without_secret("ETCD_DISCOVERY_PASSWORD", "hidden"), "(secret)");
  EXPECT_EQ(without_secret("ETCD_ROOT_PASSWORD", "hidden"), "(secret)");
  EXPECT_EQ(without_secret("ETCD_NAME", "a:b"), "a:b");
}

TEST(Secrets, MasksThePasswordOfAnyUrl) {
  EXPECT_EQ(without_secret("ETCD_ARCHIVE_TO", "s3://KEY:se/c@ret@bucket/a"),
            "s3://KEY:(secret)@bucket/a");
  EXPECT_EQ(without_url_passwords("a=http://b:1,c=http://d:e@f:2,g=http://:h@i"),
            "a=http://b:1,c=http://d:(secret)@f:2,g=http://:(secret)@i");
  EXPECT_EQ(without_url_passwords("s3://b?endpoint=https://u:p@h"),
            "s3://b?endpoint=https://u:(secret)@h");
  for (const char* plain : {"s3://bucket/a:b@c", "http://user@host:1", "://", "a:b@c"})
    EXPECT_EQ(without_url_passwords(plain), plain);
  EXPECT_EQ(without_secrets({"s3://a:b@c", "--archive-to", "s3://a:b@c", "--join=http://a:b@c"}),
            (std::vector<std::string>{"s3://a:(secret)@c", "--archive-to", "s3://a:(secret)@c",
                                      "--join=http://a:(secret)@c"}));
}

}  // namespace
}  // namespace etcd::config
