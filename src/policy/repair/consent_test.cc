#include "policy/repair/consent.h"

#include <gtest/gtest.h>

#include "base/new_folders.h"
#include "base/testing/crash_fs.h"
#include "base/whole_file.h"

namespace etcd::policy {
namespace {

class ConsentTest : public ::testing::Test {
 protected:
  static RepairNote note_with(RepairKind kind, node::Fault::Kind fault, node::Finder finder) {
    RepairNote note;
    note.take_ids({MemberId(0xa1), ClusterId(0xc1)});
    note.begin(kind, {fault, finder, "why"}, 1);
    return note;
  }

  void store(const RepairNote& note) { ASSERT_TRUE(write_note(disk_, paths_.data, note)); }
  RepairNote stored() { return read_note(disk_, paths_.data).value(); }

  RepairNote consent_after(const RepairNote& note) {
    store(note);
    EXPECT_TRUE(give_consent(disk_, paths_.data, 2));
    return stored();
  }

  base::CrashFs disk_;
  const datadir::Paths paths_{"/d"};
  const RepairNote fenced_ =
      note_with(RepairKind::kNewDb, node::Fault::Kind::kDifferentState, node::Finder::kDigest);
};

TEST_F(ConsentTest, PutsBackWhatItHasReplaced) {
  const RepairNote removed =
      note_with(RepairKind::kNewMember, node::Fault::Kind::kDamagedLog, node::Finder::kRemoved);
  RepairNote repaired = fenced_;
  repaired.finish(1);
  repaired.promotes = true;
  for (const RepairNote& before : {RepairNote(), fenced_, removed, repaired}) {
    ASSERT_TRUE(consent_after(consent_after(before)).has_consent());
    EXPECT_FALSE(cancel_consent(disk_, paths_).value().has_begun);
    EXPECT_FALSE(cancel_consent(disk_, paths_));
    EXPECT_EQ(encode_note(stored()), encode_note(before));
  }
}

TEST_F(ConsentTest, KeepsTheFormatOfItsSample) {
  const auto sample =
      base::read_whole_file(*base::posix_file_system(), "repair/testdata/note-1-consent");
  EXPECT_EQ(encode_note(consent_after(fenced_)), sample.value());
}

TEST_F(ConsentTest, KeepsAFenceThatAnEarlierReleaseHasOverwritten) {
  for (const RepairNote& before : {RepairNote(), fenced_}) {
    RepairNote note = consent_after(before);
    note.before_consent.reset();
    store(note);
    ASSERT_TRUE(cancel_consent(disk_, paths_));
    EXPECT_EQ(stored().fences(fenced_.member), before.has_fence());
    EXPECT_TRUE(stored().retired.empty());
  }
}

TEST_F(ConsentTest, CanBeCanceledUntilTheServerMovesFiles) {
  RepairNote begun = consent_after(fenced_);
  begun.pending->is_id_unknown = false;
  store(begun);
  EXPECT_TRUE(cancel_consent(disk_, paths_).value().has_begun);
  EXPECT_TRUE(stored().has_fence());
  store(begun);
  ASSERT_TRUE(base::make_durable_folder(disk_, "/d/member/damaged/2"));
  EXPECT_FALSE(cancel_consent(disk_, paths_));
  EXPECT_TRUE(stored().has_consent());
}

}  // namespace
}  // namespace etcd::policy
