#include "policy/repair/note.h"

#include <gtest/gtest.h>

#include "base/crc32c.h"
#include "base/testing/crash_fs.h"
#include "base/whole_file.h"
#include "cluster/member.h"

namespace etcd::policy {
namespace {

constexpr std::int64_t kNoonS = 1'800'000'000;

RepairNote note_of_lost_log() {
  RepairNote note;
  note.cluster = ClusterId(0xc1);
  note.member = MemberId(0xa1);
  note.begin(RepairKind::kNewMember,
             {node::Fault::Kind::kDamagedLog, node::Finder::kStart, "a\n\"b\"", true}, kNoonS);
  return note;
}

Result<RepairNote> read_file_with(const std::string& bytes) {
  base::CrashFs disk;
  EXPECT_TRUE(disk.make_directories("/d/member"));
  EXPECT_TRUE(datadir::write_atomically(disk, "/d/member/repair", bytes));
  return read_note(disk, "/d");
}

std::string with_flipped_bit(std::string bytes, std::size_t bit) {
  bytes[bit / 8] = static_cast<char>(bytes[bit / 8] ^ (1 << bit % 8));
  return bytes;
}

TEST(RepairNote, ReadsTheSampleOfVersion1) {
  const auto bytes = base::read_whole_file(*base::posix_file_system(), "repair/testdata/note-1");
  const auto note = decode_note(bytes.value());
  ASSERT_TRUE(note);
  EXPECT_TRUE(note->is_retired(MemberId(0xa1)));
  EXPECT_EQ(note->pending->fault.detail, "a\n\"b\"");
  EXPECT_EQ(encode_note(*note), encode_note(note_of_lost_log()));
}

TEST(RepairNote, KeepsTheSourceThePeersAndThePromotion) {
  RepairNote note = note_of_lost_log();
  note.pending->source = "WAL";
  note.pending->peers = {"http://a", "http://b"};
  note.promotes = true;
  const auto read = decode_note(encode_note(note));
  ASSERT_TRUE(read);
  EXPECT_EQ(read->pending->source, "WAL");
  EXPECT_EQ(read->pending->peers, note.pending->peers);
  EXPECT_TRUE(read->promotes);
}

TEST(RepairNote, RejectsEveryFlippedBitAndEveryPrefix) {
  const std::string bytes = encode_note(note_of_lost_log());
  for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
    EXPECT_FALSE(decode_note(with_flipped_bit(bytes, bit))) << bit;
    EXPECT_FALSE(decode_note(bytes.substr(0, bit / 8))) << bit;
  }
}

TEST(RepairNote, CountsInvalidFieldsAsDamageButRefusesALaterVersion) {
  const auto read_with = [](const std::string& from, const std::string& to) {
    std::string json = encode_note(note_of_lost_log());
    json.erase(json.find('\n')).replace(json.find(from), from.size(), to);
    const std::string sum = cluster::to_hex(base::crc32c(0, json));
    return read_file_with(json + "\n" + sum + "\n");
  };
  EXPECT_FALSE(read_with("c1", "c2").value().has_fence());
  for (const char* value : {"c1", "1800000000", "new-member", "damaged-log"})
    EXPECT_TRUE(read_with(value, "x").value().has_fence()) << value;
  EXPECT_FALSE(read_with(R"("version":1)", R"("version":2)"));
}

TEST(RepairNote, KeepsTheFenceOfADamagedFile) {
  for (const node::Finder finder : {node::Finder::kDigest, node::Finder::kWitness}) {
    RepairNote note;
    note.member = MemberId(0xa1);
    note.begin(RepairKind::kNewDb, {node::Fault::Kind::kDifferentState, finder, "why"}, kNoonS);
    const std::string bytes = encode_note(note);
    EXPECT_FALSE(read_file_with(bytes).value().is_damaged);
    for (const std::string& damaged : {" " + bytes, bytes.substr(0, bytes.find("why"))}) {
      const RepairNote read = read_file_with(damaged).value();
      EXPECT_TRUE(read.is_damaged && read.fences(note.member));
      EXPECT_EQ(read.is_rolled_back(), note.is_rolled_back());
    }
    for (const std::string& illegible : {std::string(bytes.size(), '\0'), std::string()})
      EXPECT_TRUE(read_file_with(illegible).value().fences(note.member));
  }
}

TEST(RepairNote, FencesIfAnyBitFlips) {
  RepairNote note;
  note.member = MemberId(0xa1);
  const auto expect_after_each_flip = [&] {
    const std::string bytes = encode_note(note);
    for (std::size_t bit = 0; bit < 8 * bytes.size(); ++bit) {
      const std::string damaged = with_flipped_bit(bytes, bit);
      ASSERT_TRUE(read_file_with(damaged).value().fences(note.member)) << damaged;
    }
  };
  note.begin(RepairKind::kNewDb, {node::Fault::Kind::kDifferentState, node::Finder::kDigest, "why"},
             kNoonS);
  expect_after_each_flip();
  note.finish(kNoonS);
  expect_after_each_flip();
}

TEST(RepairNote, AllowsThreeRepairsInADayAndAnyNumberOfJoins) {
  RepairNote note;
  for (const node::Finder finder :
       {node::Finder::kEmpty, node::Finder::kRemoved, node::Finder::kOutdated,
        node::Finder::kOutdated, node::Finder::kOutdated}) {
    EXPECT_FALSE(note.has_too_many_repairs(kNoonS));
    note.begin(RepairKind::kNewDb, {.finder = finder, .detail = ""}, kNoonS);
    note.finish(kNoonS);
  }
  EXPECT_TRUE(note.has_too_many_repairs(kNoonS - 3600));
  EXPECT_TRUE(note.has_too_many_repairs(kNoonS + 86'399));
  EXPECT_FALSE(note.has_too_many_repairs(kNoonS + 86'400));
}

TEST(RepairNote, SurvivesAPowerLossAsTheOldOrTheNewOne) {
  for (std::uint64_t operations = 1;; ++operations) {
    base::CrashFs disk;
    ASSERT_TRUE(write_note(disk, "/data", note_of_lost_log()));
    RepairNote next = note_of_lost_log();
    next.finish(kNoonS);
    disk.lose_power_at(disk.operations() + operations);
    const bool is_written = write_note(disk, "/data", next).has_value();
    disk.crash(base::lose_all());
    const RepairNote found = read_note(disk, "/data").value();
    EXPECT_TRUE(found.is_retired(MemberId(0xa1)));
    EXPECT_EQ(found.pending.has_value(), !is_written);
    if (is_written) break;
  }
}

TEST(RepairNote, ForgetsTheOldestRepairAndTheOldestRetiredId) {
  RepairNote note;
  for (std::uint64_t id = 1; id <= 17; ++id) {
    note.member = MemberId(id);
    note.begin(RepairKind::kNewMember, {.finder = node::Finder::kStart, .detail = ""}, kNoonS);
    note.finish(static_cast<std::int64_t>(id));
  }
  EXPECT_EQ(note.repaired_s, (std::vector<std::int64_t>{15, 16, 17}));
  for (std::uint64_t id = 1; id <= 17; ++id) EXPECT_EQ(note.is_retired(MemberId(id)), id > 1) << id;
}

}  // namespace
}  // namespace etcd::policy
