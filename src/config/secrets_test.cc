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

}  // namespace
}  // namespace etcd::config
