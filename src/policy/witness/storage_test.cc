#include "policy/witness/storage.h"

#include <gtest/gtest.h>

#include "policy/testing/witness_rig.h"

namespace etcd::policy::witness_testing {
namespace {

TEST(WitnessStorage, LimitsTheCallsThatHang) {
  WitnessRig rig;
  std::size_t started = 0;
  std::size_t failed = 0;
  rig.options.witness.access.run_apart = [&](const auto&, const auto&) { ++started; };
  for (std::size_t call = 0; call <= WitnessStorage::kMaxCalls; ++call)
    rig.storage.remove(rig.note.name(),
                       [&](const Status& removed) { failed += removed ? 0U : 1U; });
  rig.single->settle();
  EXPECT_EQ(started, WitnessStorage::kMaxCalls);
  EXPECT_EQ(failed, 1U);
}

TEST(WitnessStorage, KeepsTheFirstReasonForItsRejection) {
  WitnessRig rig;
  for (const char* reason : {"first", "second"})
    rig.storage.reject(fail(Errc::kUnsupported, reason).value());
  rig.run(20);
  EXPECT_FALSE(rig.storage.is_ready());
  EXPECT_EQ(rig.storage.error().value().detail, "first");
  EXPECT_EQ(rig.log.count("refusing the witness's storage"), 1U);
}

}  // namespace
}  // namespace etcd::policy::witness_testing
