#include "proxy/changed_keys.h"

#include <gtest/gtest.h>

#include <string>

#include "base/wire.h"

namespace etcd::proxy {
namespace {

std::string field_of(std::uint32_t number, const std::string& bytes) {
  std::string field;
  base::WireWriter(field).bytes(number, bytes);
  return field;
}

std::string listed(const ChangedKeys& keys) {
  std::string text = keys.is_any_key ? "any" : "";
  for (const mvcc::KeyRange& range : keys.ranges)
    text += "[" + std::string(range.begin) + "," + std::string(range.end) + "]";
  return text + (keys.is_read_only ? " read-only" : "");
}

TEST(ChangedKeys, ListsWrittenAndComparedKeysAtAnyDepth) {
  const std::string compare = field_of(1, field_of(3, "c") + field_of(64, "d"));
  const std::string read = field_of(2, field_of(1, field_of(1, "r")));
  const std::string put = field_of(2, field_of(2, field_of(1, "p") + field_of(2, "value")));
  const std::string deletion = field_of(3, field_of(3, field_of(1, "x") + field_of(2, "y")));
  EXPECT_EQ(listed(keys_of_txn(compare + read)), "[c,d] read-only");
  EXPECT_EQ(listed(keys_of_txn(read + field_of(3, field_of(4, compare + deletion)) + put)),
            "[c,d][x,y][p,]");
}

TEST(ChangedKeys, KeepsNoListForAHugeTransaction) {
  std::string compares;
  for (std::size_t i = 0; i < ChangedKeys::kMaxRanges; ++i) compares += field_of(1, "");
  EXPECT_EQ(keys_of_txn(compares).ranges.size(), ChangedKeys::kMaxRanges);
  EXPECT_EQ(listed(keys_of_txn(compares + compares)), "any read-only");
  EXPECT_EQ(listed(keys_of_txn(compares + compares + field_of(2, field_of(2, "")))), "any");
}

TEST(ChangedKeys, AssumesAnyKeyForAnOperationInPiecesOrMalformedBytes) {
  const std::string pieces = field_of(3, field_of(1, "a")) + field_of(3, field_of(2, "z"));
  EXPECT_EQ(listed(keys_of_txn(field_of(2, pieces))), "any");
  EXPECT_EQ(listed(keys_of_txn("\x12")), "any");
}

}  // namespace
}  // namespace etcd::proxy
