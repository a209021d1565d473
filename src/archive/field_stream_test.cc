// The stream is tested through visit_log().
#include <gtest/gtest.h>

#include "archive/log_format.h"

namespace etcd::archive {
namespace {

class LogInParts : public ::testing::Test {
 protected:
  LogInParts() {
    for (int sub = 0; sub < 9; ++sub) delta_.changes.push_back({{{Revision(4), sub}}, "a record"});
  }
  std::string encoded() const {
    std::string log;
    append_delta(log, delta_);
    return log;
  }
  // Reads the log byte by byte, and encodes its deltas again.
  Result<std::string> reassemble(std::string_view log, std::size_t part_bytes) {
    const auto next_byte = [&] {
      const std::string_view piece = log.substr(0, 1);
      log.remove_prefix(piece.size());
      return piece;
    };
    std::string again;
    std::vector<mvcc::Change> changes;
    const auto add = [&](Delta part) {
      ++parts_;
      EXPECT_FALSE(part.changes.empty());
      EXPECT_EQ(part.moments, delta_.moments);
      for (const mvcc::Change& change : part.changes) {
        EXPECT_EQ(change.kv, "a record");
        changes.push_back({change.id, "a record"});
      }
      if (part.continues) return Status();
      part.changes = std::exchange(changes, {});
      append_delta(again, part);
      return Status();
    };
    TRY(visit_log(next_byte, add, {.part_bytes = part_bytes}));
    return again;
  }

  Delta delta_{.from = LogIndex(1),
               .to = LogIndex(2),
               .moments = {{5, Revision(4)}},
               .writes = {{"lease", "id", "ttl"}},
               .whole = true,
               .chain = 7,
               .term = Term(2),
               .compacted = Revision(3)};
  int parts_ = 0;
};

TEST_F(LogInParts, GivesTheSameDeltasWithPartsOfAnySize) {
  const std::string unknown_fields = "\x10\x81\x01\x1a\x02xy\x25wxyz";
  const std::string log = encoded() + unknown_fields + encoded();
  ASSERT_TRUE(reassemble(log, 1));
  EXPECT_EQ(parts_, 18);
  for (std::size_t part_bytes = 1; part_bytes < log.size(); ++part_bytes)
    EXPECT_EQ(reassemble(log, part_bytes).value_or(""), encoded() + encoded()) << part_bytes;
}

TEST_F(LogInParts, RejectsATruncatedLog) {
  const std::string log = encoded();
  for (std::size_t size = 1; size < log.size(); ++size) {
    EXPECT_FALSE(reassemble(log.substr(0, size), 1)) << size;
    EXPECT_FALSE(reassemble(log.substr(0, size), 1000)) << size;
  }
}

TEST_F(LogInParts, RejectsPartsThatDoNotFitTogether) {
  std::string late_index = encoded();
  late_index.replace(late_index.size() - 2, 2, "\x10\x09");  // `whole` becomes a second `to`.
  EXPECT_FALSE(reassemble(late_index, 1));
  std::swap(delta_.changes[4], delta_.changes[5]);
  EXPECT_FALSE(reassemble(encoded(), 1));
}

}  // namespace
}  // namespace etcd::archive
