// Transactions, errors and lists.
#include <string>
#include <vector>

#include "tests/e2e/client/fixture.h"

namespace etcd::client::testing {
namespace {

class KeysTest : public WithServer {
 protected:
  bool holds(Compare compare) const {
    return must(etcd_.commit(Txn().when(std::move(compare)))).succeeded;
  }
  std::string names(Keys keys) const {
    std::string all;
    for (const KeyValue& kv : must(etcd_.list(std::move(keys), {.page_size = 2})).kvs)
      all += kv.key + " ";
    return all;
  }
};

TEST_F(KeysTest, ComparesEachTargetWithEachOperator) {
  const std::int64_t lease = must(etcd_.call(LeaseGrantRequest{.TTL = 600, .ID = 77})).ID;
  must(etcd_.put("other", ""));
  must(etcd_.put("key", "a"));
  must(etcd_.put("key", "m", lease));
  const std::pair<Operand<std::int64_t>, std::int64_t> numbers[] = {{version_of("key"), 2},
                                                                    {create_revision_of("key"), 3},
                                                                    {mod_revision_of("key"), 4},
                                                                    {lease_of("key"), 77},
                                                                    {version_of("missing"), 0}};
  for (const auto& [operand, number] : numbers) {
    EXPECT_TRUE(holds(operand == number) && holds(operand != number + 1)) << number;
    EXPECT_TRUE(holds(operand < number + 1) && holds(operand > number - 1)) << number;
    EXPECT_FALSE(holds(operand != number) || holds(operand < number) || holds(operand > number));
  }
  EXPECT_TRUE(holds(value_of("key") == "m") && holds(value_of("key") > "a"));
  EXPECT_TRUE(holds(value_of("other") == ""));
  EXPECT_FALSE(holds(value_of("missing") == ""));
  EXPECT_TRUE(holds(version_of(Keys::prefix("")) > 0));
  EXPECT_FALSE(holds(version_of(Keys::prefix("")) > 1));
}

TEST_F(KeysTest, ExecutesTheBranchesOfNestedTransactions) {
  const auto create = Txn()
                          .when(version_of("a") == 0, version_of("b") == 0)
                          .then(op::put("a", "1"), Txn().then(op::put("b", "2")))
                          .otherwise(op::get("b"), op::del(Keys::prefix("a")));
  EXPECT_TRUE(must(etcd_.commit(create)).succeeded);
  const TxnResponse second = must(etcd_.commit(create));
  EXPECT_FALSE(second.succeeded);
  EXPECT_EQ(second.responses.at(0).response_range->kvs.at(0).value, "2");
  EXPECT_EQ(second.responses.at(1).response_delete_range->deleted, 1);
}

TEST_F(KeysTest, SelectsRanges) {
  for (const char* key : {"a", "b", "b/1", "b/2", "c", "\xff", "\xff\xff"})
    must(etcd_.put(key, ""));
  EXPECT_EQ(names("b"), "b ");
  EXPECT_EQ(names(Keys::prefix("b")), "b b/1 b/2 ");
  EXPECT_EQ(names(Keys::prefix("\xff")), "\xff \xff\xff ");
  EXPECT_EQ(names(Keys::prefix("")), "a b b/1 b/2 c \xff \xff\xff ");
  EXPECT_EQ(names(Keys::range("", "b/2")), "a b b/1 ");
  EXPECT_EQ(names(Keys::from("c")), "c \xff \xff\xff ");
  EXPECT_EQ(must(etcd_.del(Keys::range("a", ""))), 0);
  EXPECT_EQ(must(etcd_.del(Keys::range("", ""))), 0);
  EXPECT_EQ(must(etcd_.del(Keys::prefix("b/"))), 2);
}

TEST_F(KeysTest, ReadsAllPagesAtTheRevisionOfTheFirst) {
  for (const char* key : {"1", "2", "3", "4", "5"}) must(etcd_.put(key, "old"));
  Page page = must(etcd_.first_page(Keys::range("1", "9"), {.page_size = 2}));
  std::string seen;
  for (;; page = must(etcd_.next_page(*page.next))) {
    EXPECT_EQ(page.revision, 6);
    for (const KeyValue& kv : page.kvs) seen += kv.key + kv.value + " ";
    if (!page.next) break;
    must(etcd_.commit(Txn().then(op::del("3"), op::put("5", "new"), op::put("6", "new"))));
  }
  EXPECT_EQ(seen, "1old 2old 3old 4old 5old ");

  page = must(etcd_.first_page(Keys::range("1", "9"), {.page_size = 2}));
  compact();
  EXPECT_EQ(failure_of(etcd_.next_page(*page.next)), ErrorKind::kCompacted);
}

TEST_F(KeysTest, NamesTheKindOfEachRefusal) {
  const auto refusal = [](const auto& call) {
    const Error error = call.get().error();
    EXPECT_FALSE(error.is_outcome_unknown()) << error.text();
    return error.kind();
  };
  compact();
  EXPECT_EQ(refusal(etcd_.list("key", {.revision = 1})), ErrorKind::kCompacted);
  EXPECT_EQ(refusal(etcd_.list("key", {.revision = 99})), ErrorKind::kFutureRevision);
  EXPECT_EQ(refusal(etcd_.put("key", "", 99)), ErrorKind::kLeaseNotFound);
  EXPECT_EQ(refusal(etcd_.call(PutRequest{.key = "key", .value = "", .ignore_value = true})),
            ErrorKind::kKeyNotFound);
  must(etcd_.call(LeaseGrantRequest{.TTL = 600, .ID = 7}));
  EXPECT_EQ(refusal(etcd_.call(LeaseGrantRequest{.TTL = 600, .ID = 7})), ErrorKind::kLeaseExists);
  EXPECT_EQ(refusal(etcd_.put("key", std::string(1'600'000, 'x'))), ErrorKind::kTooLarge);
  EXPECT_EQ(refusal(etcd_.put("key", std::string(3'000'000, 'x'))), ErrorKind::kTooLarge);
  EXPECT_EQ(refusal(etcd_.put("", "")), ErrorKind::kOther);

  for (const char* user : {"root", "guest"})
    must(etcd_.call(AuthUserAddRequest{.name = user, .password = "secret", .options = {}}));
  must(etcd_.call(AuthUserGrantRoleRequest{.user = "root", .role = "root"}));
  must(etcd_.call(AuthEnableRequest{}));
  EXPECT_EQ(refusal(etcd_.get("key")), ErrorKind::kAuthFailed);
  EXPECT_EQ(refusal(connect({.user = "guest", .password = "wrong"}).get("key")),
            ErrorKind::kAuthFailed);
  const SharedClient guest = connect({.user = "guest", .password = "secret"});
  EXPECT_EQ(refusal(guest.get("key")), ErrorKind::kPermissionDenied);
  EXPECT_EQ(refusal(guest.watch("key")), ErrorKind::kPermissionDenied);
}

TEST_F(KeysTest, TreatsAResponseThatIsTooLargeAsAnUnknownOutcome) {
  must(etcd_.put("key", std::string(2000, 'x')));
  const SharedClient client = connect({.max_answer_bytes = 1000});
  const auto put = client.call(PutRequest{.key = "key", .value = "new", .prev_kv = true}).get();
  EXPECT_TRUE(put.error().is_outcome_unknown());
  EXPECT_EQ(must(etcd_.get("key"))->value, "new");
}

}  // namespace
}  // namespace etcd::client::testing
