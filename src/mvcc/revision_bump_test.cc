#include "mvcc/revision_bump.h"

#include <gtest/gtest.h>

namespace etcd::mvcc {
namespace {

std::chrono::nanoseconds start_of_year(int year) {
  return std::chrono::sys_days(std::chrono::year(year) / 1 / 1).time_since_epoch();
}

TEST(RevisionBump, StaysShortForDecadesOfRecoveries) {
  Revision revision(1);
  for (int year = 2026; year <= 2083; ++year) {
    const Revision bumped = revision_by_clock(revision, start_of_year(year));
    EXPECT_GT(bumped, revision);
    revision = bumped;
  }
  EXPECT_LT(revision, kFirstLongRevision);
}

TEST(RevisionBump, ExceedsTheKnownRevisionAndAnEarlierBumpOfTheSameData) {
  for (const int year : {1970, 2027}) {
    for (std::int64_t known = 1; known < (std::int64_t{1} << 60); known *= 7) {
      const auto now = start_of_year(year);
      const Revision first = revision_by_clock(Revision(known), now);
      const Revision second = revision_by_clock(Revision(known), now + std::chrono::seconds(1));
      EXPECT_GT(first.value, known);
      EXPECT_GE(second.value - first.value, 50'000) << known << " in " << year;
    }
  }
}

TEST(RevisionBump, ExceedsAllBumpsOfEarlierReleasesOnceTheRevisionIsLong) {
  const auto now = start_of_year(2027);
  EXPECT_EQ(revision_by_clock(kFirstLongRevision, now).value, now.count() / 1000);
}

}  // namespace
}  // namespace etcd::mvcc
