#include "policy/witness/note.h"

#include <gtest/gtest.h>

#include "base/testing/crash_fs.h"

namespace etcd::policy {
namespace witness_note_test {

// Version 1 of the format. Later releases must read it: never change it.
constexpr std::string_view kSample =
    R"({"version":1,"location":"s3://bucket/etcd","cluster":"c1","member":"a","partner":"b",)"
    R"("removedMembers":2,"ticket":"0123456789abcdef0123456789abcdef","state":"claimed"})";

WitnessNote sample_note() {
  return {.location = "s3://bucket/etcd",
          .cluster = ClusterId(0xc1),
          .member = MemberId(0xa),
          .partner = MemberId(0xb),
          .removed_members = 2,
          .ticket = "0123456789abcdef0123456789abcdef",
          .state = WitnessNote::State::kClaimed};
}

Result<WitnessNote> parse_changed(std::string_view from, std::string_view to) {
  return parse_witness_note(std::string(kSample).replace(kSample.find(from), from.size(), to));
}

TEST(WitnessNote, KeepsItsFormat) {
  EXPECT_EQ(witness_note_json(sample_note()), kSample);
  EXPECT_EQ(parse_witness_note(kSample).value(), sample_note());
  EXPECT_EQ(parse_changed("claimed", "paired").value().state, WitnessNote::State::kPaired);
  EXPECT_EQ(parse_changed("claimed", "void").value().state, WitnessNote::State::kVoid);
  EXPECT_EQ(parse_changed("{", R"({"later":[1],)").value(), sample_note());
}

TEST(WitnessNote, KeepsTheOptionalBarrier) {
  const WitnessNote note = parse_changed("}", R"(,"barrier":17})").value();
  EXPECT_EQ(note.barrier, LogIndex(17));
  EXPECT_TRUE(witness_note_json(note).ends_with(R"("claimed","barrier":17})"));
}

TEST(WitnessNote, KeepsTheOptionalCounter) {
  const WitnessNote note = parse_changed("}", R"(,"barrier":17,"counter":4})").value();
  EXPECT_EQ(note.counter, 4U);
  EXPECT_TRUE(witness_note_json(note).ends_with(R"("barrier":17,"counter":4})"));
}

TEST(WitnessNote, RejectsDamagedInput) {
  for (const auto& [from, to] : {std::pair{":1,", ":2,"},
                                 {"version", "x"},
                                 {"location", "x"},
                                 {"\"c1\"", "\"g1\""},
                                 {"\"a\"", "\"0\""},
                                 {"partner", "x"},
                                 {":2,", ":\"2\","},
                                 {"0123", "123"},
                                 {"0123", "../3"},
                                 {"claimed", "won"},
                                 {"state", "x"}}) {
    EXPECT_FALSE(parse_changed(from, to)) << from << " -> " << to;
  }
  for (std::size_t size = 0; size < kSample.size(); ++size)
    EXPECT_FALSE(parse_witness_note(kSample.substr(0, size))) << size;
}

TEST(WitnessNote, IsWrittenAndRemovedDurably) {
  base::CrashFs disk;
  ASSERT_TRUE(disk.make_directories("/data/member"));
  disk.sync_all();
  EXPECT_TRUE(remove_witness_note(disk, "/data"));
  ASSERT_TRUE(write_witness_note(disk, "/data", sample_note()));
  disk.crash(base::lose_all());
  EXPECT_EQ(read_witness_note(disk, "/data").value(), sample_note());
  ASSERT_TRUE(remove_witness_note(disk, "/data"));
  disk.crash(base::lose_all());
  EXPECT_EQ(read_witness_note(disk, "/data").value(), std::nullopt);
}

TEST(WitnessNote, DoesNotMistakeADamagedFileForAMissingOne) {
  base::CrashFs disk;
  ASSERT_TRUE(disk.make_directories("/data/member"));
  ASSERT_TRUE(write_witness_note(disk, "/data", sample_note()));
  disk.corrupt("/data/member/witness", 0, "x");
  const auto note = read_witness_note(disk, "/data");
  ASSERT_FALSE(note);
  EXPECT_TRUE(note.error().detail.starts_with("/data/member/witness cannot be read"));
}

}  // namespace witness_note_test
}  // namespace etcd::policy
