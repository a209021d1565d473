#include "config/etcdpp_variables.h"

#include <gtest/gtest.h>

#include <cstdlib>

#include "config/config_file.h"
#include "config/flags.h"

namespace etcd::config {
namespace {

// Returns the error's text, or an empty string.
std::string read_variable(Config& config, const char* variable, const char* value) {
  ::setenv(variable, value, 1);
  const Status read = read_etcdpp_variables(config);
  ::unsetenv(variable);
  return read ? "" : read.error().detail;
}

TEST(EtcdppVariables, SetTheirFlags) {
  Config config;
  EXPECT_EQ(read_variable(config, "ETCDPP_INDEX_FILE", "always"), "");
  EXPECT_EQ(read_variable(config, "ETCDPP_INDEX_FILE", ""), "");
  EXPECT_EQ(read_variable(config, "ETCDPP_MOVE_PAGES", "never"), "");
  EXPECT_EQ(read_variable(config, "ETCDPP_PROGRESS_ON_READ", "0"), "");
  EXPECT_EQ(read_variable(config, "ETCDPP_SPACE_ALARM", "manual"), "");
  EXPECT_EQ(config.extensions.index_file, "always");
  EXPECT_EQ(config.extensions.move_pages, "never");
  EXPECT_FALSE(config.extensions.progress_on_read);
  EXPECT_EQ(config.extensions.space_alarm, "manual");
}

TEST(EtcdppVariables, RejectInvalidValues) {
  Config config;
  EXPECT_EQ(read_variable(config, "ETCDPP_INDEX_FILE", "auto"),
            R"(ETCDPP_INDEX_FILE can only be "always", "never", or not set)");
  EXPECT_EQ(read_variable(config, "ETCDPP_MOVE_PAGES", "false"),
            R"(ETCDPP_MOVE_PAGES can only be "never", or not set)");
  EXPECT_EQ(read_variable(config, "ETCDPP_PROGRESS_ON_READ", "never"),
            R"(invalid value "never" for ETCDPP_PROGRESS_ON_READ: parse error)");
  EXPECT_EQ(read_variable(config, "ETCDPP_SPACE_ALARM", "Manual"),
            R"(ETCDPP_SPACE_ALARM can only be "manual", or not set)");
}

TEST(EtcdppVariables, YieldToAFlag) {
  Config config;
  FlagSet(config).parse({"--index-file=auto"});
  EXPECT_EQ(read_variable(config, "ETCDPP_INDEX_FILE", "never"), "");
  EXPECT_EQ(config.extensions.index_file, "auto");
  EXPECT_NE(read_variable(config, "ETCDPP_INDEX_FILE", "nonsense"), "");
}

TEST(EtcdppVariables, AddToAConfigurationFile) {
  Config config;
  ASSERT_TRUE(read_config_file("index-file: always\nprogress-on-read: false\n", config));
  EXPECT_EQ(read_variable(config, "ETCDPP_INDEX_FILE", "never"), "");
  EXPECT_EQ(read_variable(config, "ETCDPP_MOVE_PAGES", "never"), "");
  EXPECT_EQ(config.extensions.index_file, "always");
  EXPECT_EQ(config.extensions.move_pages, "never");
  EXPECT_FALSE(config.extensions.progress_on_read);
}

}  // namespace
}  // namespace etcd::config
