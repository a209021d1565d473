#include "node/duties/retention_notes.h"

#include <gtest/gtest.h>

namespace etcd::node {
namespace {

using std::chrono::milliseconds;

constexpr RetentionOwner kNotesOwner{.cluster = ClusterId(0xc1), .member = MemberId(0xa1)};
constexpr std::string_view kNotesSample = "1 c1 a1,5 7000,90 250\n167bede6\n";

RetentionNotes sample_notes() {
  return {{Revision(5), milliseconds(7000)}, {Revision(90), milliseconds(250)}};
}

TEST(RetentionNotes, KeepsItsFormat) {
  EXPECT_EQ(encode_retention_notes(kNotesOwner, sample_notes()), kNotesSample);
  EXPECT_EQ(decode_retention_notes(kNotesSample, kNotesOwner, Revision(90)), sample_notes());
}

TEST(RetentionNotes, DropsRevisionsThatTheDbLacks) {
  EXPECT_EQ(decode_retention_notes(kNotesSample, kNotesOwner, Revision(89)).size(), 1U);
}

TEST(RetentionNotes, IgnoresTheNotesOfAnotherMemberOrCluster) {
  for (const RetentionOwner& other : {RetentionOwner{kNotesOwner.cluster, MemberId(2)},
                                      RetentionOwner{ClusterId(2), kNotesOwner.member}}) {
    EXPECT_TRUE(decode_retention_notes(kNotesSample, other, Revision(90)).empty());
  }
}

TEST(RetentionNotes, IgnoresATornFile) {
  for (std::size_t at = 0; at + 1 < kNotesSample.size(); ++at) {
    std::string text(kNotesSample);
    text[at] = static_cast<char>(text[at] ^ 1);
    EXPECT_TRUE(decode_retention_notes(text, kNotesOwner, Revision(99)).empty()) << at;
    text.resize(at);
    EXPECT_TRUE(decode_retention_notes(text, kNotesOwner, Revision(99)).empty()) << at;
  }
}

}  // namespace
}  // namespace etcd::node
