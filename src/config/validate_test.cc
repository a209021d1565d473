#include "config/validate.h"

#include <gtest/gtest.h>

namespace etcd::config {
namespace {

Result<Retention> retention(std::string mode, std::string text) {
  ClusterConfig config;
  config.auto_compaction_mode = std::move(mode);
  config.auto_compaction_retention = std::move(text);
  return compaction_retention(config);
}

TEST(CompactionRetention, ABareNumberIsHoursOrRevisions) {
  EXPECT_EQ(std::get<PeriodicRetention>(*retention("periodic", "8")).period, std::chrono::hours(8));
  EXPECT_EQ(std::get<RevisionRetention>(*retention("revision", "1000")).revisions, 1000);
  EXPECT_EQ(std::get<PeriodicRetention>(*retention("periodic", "5m")).period, std::chrono::minutes(5));
  EXPECT_EQ(std::get<RevisionRetention>(*retention("revision", "5m")).revisions, 300'000'000'000) << "as etcd reads it: nothing is ever compacted";
}

TEST(CompactionRetention, ZeroAndNothingMeanNone) {
  for (const char* text : {"0", "", "0s", "000"}) EXPECT_TRUE(std::holds_alternative<std::monostate>(*retention("periodic", text))) << text;
  EXPECT_TRUE(std::holds_alternative<std::monostate>(*retention("revision", "0")));
}

TEST(CompactionRetention, OthersAreRefused) {
  EXPECT_EQ(retention("periodic", "foo").error().detail, "error parsing CompactionRetention: time: invalid duration \"foo\"");
  EXPECT_EQ(retention("periodic", "-1h").error().detail, "error parsing CompactionRetention: -1h is negative");
  EXPECT_FALSE(retention("periodic", "2562048").has_value());
  EXPECT_FALSE(retention("revision", "99999999999999999999").has_value());
}

TEST(Validate, RejectsANegativeRetentionOfTheArchive) {
  Config config;
  config.archive.keep = std::chrono::hours(-5);
  const Status refused = validate(config, base::null_logger());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().detail, "--archive-keep must not be negative (set to -5h0m0s)");
}

TEST(Validate, WhatGoesIntoTheLogIsUtf8) {
  Config config;
  config.member.name = "caf\xe9";
  EXPECT_EQ(validate(config, base::null_logger()).error().detail, "--name must be UTF-8: \"caf\\xe9\"");
  config.member.name = "caf\u00e9";
  EXPECT_TRUE(validate(config, base::null_logger()));
  config.cluster.advertise_client_urls = urls("http://h\xe9:2379");
  EXPECT_EQ(validate(config, base::null_logger()).error().detail, "--advertise-client-urls must be UTF-8: \"http://h\\xe9:2379\"");
}

TEST(ListenUrls, GrpcAndHttpNeedAddressesOfTheirOwn) {
  MemberConfig config;
  config.listen_client_http_urls = urls("http://localhost:2378");
  EXPECT_TRUE(check_listen_urls(config).has_value());
  config.listen_client_http_urls = urls("http://localhost:2378,http://localhost:2379");
  EXPECT_EQ(check_listen_urls(config).error().detail,
            "cannot bind both --listen-client-urls and --listen-client-http-urls on the same url http://localhost:2379");
}

TEST(Validate, RejectsAMemoryBudgetThatLooksLikeMebibytes) {
  Config config;
  config.extensions.memory_budget = 256;
  const Status refused = validate(config, base::null_logger());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().detail,
            "--memory-budget must be 0 or at least 67108864 bytes (set to 256)");
  config.extensions.memory_budget = 64 << 20;
  EXPECT_TRUE(validate(config, base::null_logger()));
}

TEST(Validate, AcceptsAWitnessOnlyInABucketOrAtAnAbsolutePathAndWithPreVote) {
  Config config;
  const auto error_of = [&](const char* witness) {
    config.cluster.witness = witness;
    const Status status = validate(config, base::null_logger());
    return status ? "" : status.error().detail;
  };
  EXPECT_EQ(error_of("s3://bucket/etcd"), "");
  EXPECT_EQ(error_of("/mnt/witness"), "");
  for (const char* witness : {"witness", "./witness", "gs://bucket/etcd"}) {
    EXPECT_EQ(error_of(witness),
              "--witness must be s3://BUCKET/PREFIX, or the absolute path of a directory");
  }
  EXPECT_EQ(error_of("/caf\xe9"), "--witness must be UTF-8");
  config.cluster.pre_vote = false;
  EXPECT_EQ(error_of("/mnt/witness"), "--witness needs --pre-vote");
  EXPECT_EQ(error_of(""), "");
}

TEST(Validate, RejectsABackgroundIoLimitBelowAMebibyte) {
  Config config;
  config.extensions.background_io_limit = 50;
  const Status refused = validate(config, base::null_logger());
  ASSERT_FALSE(refused);
  EXPECT_EQ(refused.error().detail,
            "--background-io-limit must be 0 or at least 1048576 bytes a second (set to 50)");
  config.extensions.background_io_limit = 1 << 20;
  EXPECT_TRUE(validate(config, base::null_logger()));
}

}  // namespace
}  // namespace etcd::config
