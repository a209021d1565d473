#include "config/old_flags.h"

#include <gtest/gtest.h>

#include "config/config_file.h"

namespace etcd::config {
namespace {

using namespace std::chrono_literals;

Result<Config> with_old_flags(const Texts& args, const Texts& environment = {}) {
  Config config;
  FlagSet flags(config);
  const CommandLine line = flags.parse(args);
  if (line.outcome != CommandLine::Outcome::kRead) return fail(Errc::kInvalid, line.error);
  TRY(flags.read_environment(environment, base::null_logger()));
  TRY(take_old_flags(config));
  return config;
}

TEST(OldFlags, SetTheirSuccessors) {
  const Config config =
      with_old_flags({"--experimental-initial-corrupt-check", "--experimental-memory-mlock",
                      "--experimental-compaction-batch-limit", "7", "--enable-v2", "--proxy=off"},
                     {"ETCD_EXPERIMENTAL_WATCH_PROGRESS_NOTIFY_INTERVAL=5s"})
          .value();
  EXPECT_TRUE(config.features.enabled("InitialCorruptCheck"));
  EXPECT_TRUE(config.member.memory_mlock);
  EXPECT_EQ(config.maintenance.compaction_batch_limit, 7);
  EXPECT_EQ(config.maintenance.watch_progress_notify_interval, 5s);
  EXPECT_EQ(describe_old_flags(config).size(), 6U);
}

TEST(OldFlags, YieldToTheirSuccessors) {
  const Config config =
      with_old_flags({"--corrupt-check-time=1m", "--feature-gates=InitialCorruptCheck=false"},
                     {"ETCD_EXPERIMENTAL_CORRUPT_CHECK_TIME=2m",
                      "ETCD_EXPERIMENTAL_INITIAL_CORRUPT_CHECK=true"})
          .value();
  EXPECT_EQ(config.maintenance.corrupt_check_time, 1min);
  EXPECT_FALSE(config.features.enabled("InitialCorruptCheck"));
}

TEST(OldFlags, WorkInTheFile) {
  Config config;
  ASSERT_TRUE(
      read_config_file("proxy: 'off'\nenable-v2: true\ndiscovery:\n"
                       "experimental-snapshot-catch-up-entries: 9\n"
                       "experimental-corrupt-check-time: 5000000000\n"
                       "experimental-compact-hash-check-enabled: yes\n",
                       config));
  ASSERT_TRUE(take_old_flags(config));
  EXPECT_EQ(config.unknown_settings, Texts());
  EXPECT_EQ(config.member.snapshot_catchup_entries, 9U);
  EXPECT_EQ(config.maintenance.corrupt_check_time, 5s);
  EXPECT_TRUE(config.features.enabled("CompactHashCheck"));
  EXPECT_FALSE(config.uses_v2_discovery());
}

TEST(OldFlags, RefuseBadValuesAndTheV2Api) {
  for (const char* flag : {"--proxy=on", "--experimental-enable-v2v3=/v2",
                           "--experimental-compaction-batch-limit=many", "--experimental-name=a"})
    EXPECT_FALSE(with_old_flags({flag})) << flag;
  EXPECT_TRUE(with_old_flags({"--discovery=http://registry/1"})->uses_v2_discovery());
}

}  // namespace
}  // namespace etcd::config
