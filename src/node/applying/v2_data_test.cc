#include "node/applying/v2_data.h"

#include <gtest/gtest.h>

#include "base/wire.h"

namespace etcd::node {
namespace {

constexpr std::uint32_t kV2Directory = 5, kV2PreviousIndex = 7, kV2Recursive = 12;

raft::Entry v2_entry(std::string_view method, std::string_view path, std::uint32_t set_field = 0) {
  std::string bytes;
  base::WireWriter writer(bytes);
  writer.bytes(2, method);
  writer.bytes(3, path);
  if (set_field != 0) writer.varint(set_field, 1);
  raft::Entry entry;
  entry.data = base::SharedBytes(std::move(bytes));
  return entry;
}

// Returns the keys that the refusal names.
std::string v2_keys_after(const std::vector<raft::Entry>& entries) {
  const auto store = cluster::parse_v2_store(R"({"Root":{"Children":{"1":{"Children":{
      "empty":{"Children":{}},"app":{"Children":{"a":{"Value":"","Children":null}}}}}}}})");
  const Status checked = check_no_v2_keys(store, entries);
  if (checked) return "";
  const std::string& text = checked.error().detail;
  return text.substr(text.find('(') + 1, text.find(')') - text.find('(') - 1);
}

TEST(V2Data, FindsTheKeysOfSnapshotAndLog) {
  EXPECT_EQ(v2_keys_after({}), R"("/app/a")");
  EXPECT_EQ(v2_keys_after({v2_entry("PUT", "/1/b"), v2_entry("POST", "/1/c"),
                           v2_entry("PUT", "/1/d"), v2_entry("PUT", "/1/e", kV2Directory),
                           v2_entry("QGET", "/1/f"), v2_entry("PUT", "/0/version")}),
            R"("/app/a", "/b", "/c/*" and 1 more)");
}

TEST(V2Data, CountsOnlyDeletionsThatAreCertain) {
  EXPECT_EQ(v2_keys_after({v2_entry("DELETE", "/1/app/a")}), "");
  EXPECT_EQ(
      v2_keys_after({v2_entry("PUT", "/1/apple"), v2_entry("DELETE", "/1/app", kV2Recursive)}),
      R"("/apple")");
  EXPECT_EQ(v2_keys_after({v2_entry("DELETE", "/1/app", kV2Directory)}), R"("/app/a")");
  EXPECT_EQ(v2_keys_after({v2_entry("DELETE", "/1/app/a", kV2PreviousIndex)}), R"("/app/a")");
}

TEST(V2Data, RefusesAStoreThatCannotBeRead) {
  EXPECT_FALSE(check_no_v2_keys(cluster::parse_v2_store("{"), {}));
}

TEST(V2Data, ReadsTheMembersThatWereWritten) {
  const cluster::View view{
      .members = {{MemberId(1), "a", {"http://a:2380"}, {"http://a:2379"}, false},
                  {MemberId(2), "", {"http://b:2380"}, {}, true}},
      .removed = {MemberId(3)},
      .alarms = {},
      .cluster_version = "3.5.0",
      .downgrade = {}};
  const cluster::V2Store store = cluster::parse_v2_store(cluster::v2_store_json(view)).value();
  EXPECT_EQ(store.members, view.members);
  EXPECT_EQ(store.removed, view.removed);
  EXPECT_TRUE(store.keys.empty());
}

}  // namespace
}  // namespace etcd::node
