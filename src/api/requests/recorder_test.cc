// The records of requests, as /debug/requests and the request log get them.
#include "api/requests/recorder.h"

#include <gtest/gtest.h>

#include <algorithm>

#include "api/testing/auth_world.h"
#include "base/json_reader.h"
#include "base/time_text.h"
#include "base/wire.h"
#include "proto/kv_service.pb.h"

namespace etcd::api {
namespace {

class RecorderTest : public ::testing::Test {
 protected:
  static constexpr std::int64_t kMs = 1'000'000;

  Options logging_options() {
    Options options;
    options.request_log_level = RequestLogLevel::kAll;
    options.log_request = [this](const SharedRecord& record) {
      append_json_line(log_, *record);
      last_ = record;
    };
    return options;
  }

  // Returns a message whose first fields are these texts.
  static std::string texts(std::initializer_list<std::string_view> fields) {
    std::string message;
    std::uint32_t number = 0;
    for (const std::string_view field : fields) base::WireWriter(message).bytes(++number, field);
    return message;
  }

  // The oldest proposal succeeds, and has created `revision`.
  void commit(Revision revision, const std::string& response = "") {
    rig_.node.proposed.front().progress->work_ns = rig_.clock.now_ns;
    rig_.node.proposed.front().progress->revision = revision.value;
    rig_.node.answer(base::Rope(response));
    rig_.settle();
  }

  std::string page(const std::string& query, const std::string& fields = "") {
    return rig_.http("GET", "/debug/requests?" + query, "Host: localhost\r\n" + fields);
  }
  static bool has(const std::string& text, std::string_view part) {
    return text.find(part) != std::string::npos;
  }

  std::string log_;
  SharedRecord last_;
  testing::ApiRig rig_{logging_options()};
};

TEST_F(RecorderTest, FindsEachKeyOfADeletedRangeAndNoOther) {
  for (int i = 100; i < 200; ++i) rig_.node.store.put("/a/" + std::to_string(i), "v");
  rig_.begin("KV/DeleteRange", texts({"/a/", "/a0"}));
  commit(rig_.node.store.erase("/a/", "/a0"));
  const std::string by_client = "client=" + last_->host;
  for (const std::string query : {"key=/a/100", "key=/a/199", "prefix=/a/19", by_client.c_str()})
    EXPECT_TRUE(has(page("list=deleted&" + query), R"("revision":102,"deleted":100,)")) << query;
  for (const std::string query : {"key=/a/1500", "key=/b", "prefix=/a/2", "client=10.0.0.1"})
    EXPECT_FALSE(has(page("list=deleted&" + query), "DeleteRange")) << query;
}

TEST_F(RecorderTest, ListsATxnOnlyIfItsBranchDeleted) {
  etcdserverpb::TxnRequest txn;
  txn.add_success()->mutable_request_put()->set_key("k");
  txn.add_failure()->mutable_request_delete_range()->set_key("k");
  rig_.begin("KV/Txn", txn.SerializeAsString());
  commit(rig_.node.store.put("k", "v"), "\x10\x01");
  EXPECT_TRUE(has(log_, R"("operations":[{"type":"put","key":"k"}],"code":"OK","succeeded":true)"));
  EXPECT_FALSE(has(page("list=deleted"), "Txn"));
  rig_.begin("KV/Txn", txn.SerializeAsString());
  commit(rig_.node.store.erase("k"));
  EXPECT_TRUE(has(page("list=deleted&key=k"), R"([{"type":"delete","key":"k"}])"));
}

TEST_F(RecorderTest, ListsPutsAndDeletionsAsChangesButNoFailedWrite) {
  rig_.begin("KV/Put", texts({"k"}));
  commit(rig_.node.store.put("k", "v"));
  rig_.begin("KV/DeleteRange", texts({"k"}));
  commit(rig_.node.store.erase("k"));
  rig_.begin("KV/Put", texts({"k"}));
  rig_.node.answer(fail(Errc::kPermissionDenied));
  const std::string changes = page("list=changed&key=k&search_ms=1");
  EXPECT_TRUE(has(changes, R"("revision":2,)") && has(changes, R"("revision":3,)")) << changes;
  EXPECT_FALSE(has(changes, "denied")) << changes;
  EXPECT_TRUE(has(changes, R"("limited_by":"it has no request log")")) << changes;
  EXPECT_FALSE(has(page("list=changed&key=other"), "method"));
}

TEST_F(RecorderTest, ListsThePutOfANestedTxn) {
  etcdserverpb::TxnRequest txn;
  txn.add_success()->mutable_request_txn()->add_success()->mutable_request_put()->set_key("k");
  rig_.begin("KV/Txn", txn.SerializeAsString());
  commit(rig_.node.store.put("k", "v"), "\x10\x01");
  EXPECT_TRUE(has(page("list=changed&key=k"), R"([{"type":"txn"},{"type":"put","key":"k"}])"));
}

TEST_F(RecorderTest, PausesTheListOfPutsInAFloodAndSaysSo) {
  const auto put = [&](const std::string& key) {
    rig_.begin("KV/Put", texts({key}));
    commit(Revision(2));
  };
  for (std::uint64_t i = 0; i < Recorder::kMaxListedPutsPerSecond; ++i) put("flood");
  put("missed");
  const std::string changes = page("list=changed&key=missed");
  EXPECT_FALSE(has(changes, "method")) << changes;
  EXPECT_GT(changes.substr(changes.find(R"(since":")") + 8, 27), base::utc_time(last_->wall_ns));
  rig_.pass(1000 * kMs);
  put("listed");
  EXPECT_TRUE(has(page("list=changed&key=listed"), "Put"));
}

TEST_F(RecorderTest, DoesNotBlameALeaseForAnEarlierDeletion) {
  rig_.node.store.put("k", "v", 7);
  const Revision revision = rig_.node.store.erase("k");
  rig_.begin("Lease/LeaseRevoke", "\x08\x07");
  commit(Revision(0));
  EXPECT_TRUE(has(page("list=deleted"), R"("method":"LeaseRevoke","lease":"0000000000000007")"));
  EXPECT_FALSE(has(page("list=deleted&key=k"), "LeaseRevoke"));
  rig_.node.expiry_listener(LeaseId(8), {.revision = revision.value});
  EXPECT_TRUE(has(page("list=deleted&key=k"), "LeaseExpiry"));
}

TEST_F(RecorderTest, ListsADeletionThatTimedOutButNotOneThatWasDenied) {
  for (const Errc error : {Errc::kPermissionDenied, Errc::kTimeout}) {
    rig_.begin("KV/DeleteRange", texts({"a", "c"}));
    base::RequestProgress& progress = *rig_.node.proposed.front().progress;
    progress.raft_ns = rig_.clock.now_ns;
    if (error != Errc::kTimeout) progress.work_ns = rig_.clock.now_ns;
    rig_.node.answer(fail(error));
    EXPECT_EQ(has(page("list=deleted&key=b"), R"("outcome_unknown":true)"),
              error == Errc::kTimeout);
  }
}

TEST_F(RecorderTest, ListsARevokeAndAResignThatTimedOut) {
  const auto time_out = [&](const std::string& method, const std::string& request) {
    rig_.begin(method, request);
    rig_.node.proposed.front().progress->raft_ns = rig_.clock.now_ns;
    rig_.node.answer(fail(Errc::kTimeout));
    rig_.settle();
  };
  time_out("Lease/LeaseRevoke", "\x08\x07");
  time_out("v3electionpb.Election/Resign", texts({texts({"e", "e/1"})}));
  EXPECT_TRUE(has(page("list=deleted&key=k"), "LeaseRevoke"));
  EXPECT_FALSE(has(page("list=deleted&key=k"), "Resign"));
  EXPECT_TRUE(has(page("list=deleted&key=e/1"), "Resign"));
}

TEST_F(RecorderTest, ListsARemovalThatTimedOutButNotOneThatWasRefused) {
  rig_.node.cluster_state.members.push_back({.id = MemberId(7), .is_learner = true});
  for (const Errc error : {Errc::kMemberNotFound, Errc::kTimeout}) {
    rig_.begin("Cluster/MemberRemove", "\x08\x07");
    ASSERT_EQ(rig_.node.membership_changes.size(), 1U);
    std::exchange(rig_.node.membership_changes, {}).front().done(fail(error));
    rig_.settle();
    EXPECT_EQ(has(page("list=deleted"), "MemberRemove"), error == Errc::kTimeout);
  }
}

TEST_F(RecorderTest, ListsAnAppliedChangeOfMembersWithoutPasswordsAndWithinItsLimit) {
  cluster::Member member{
      .id = MemberId(0xb2), .peer_urls = {"http://u:secret@p:2"}, .is_learner = true};
  rig_.node.member_listener({apply::ChangedMember::Kind::kAdded, member});
  const std::string expected = R"("method":"MemberAdded","subject":"learner b2 at p:2")";
  EXPECT_TRUE(has(page("list=deleted"), expected) && has(log_, expected)) << log_;
  member.name = "\n" + std::string(100'000, 'n');
  rig_.node.member_listener({apply::ChangedMember::Kind::kRemoved, member});
  EXPECT_LT(last_->bytes(), 2'000U);
  EXPECT_EQ(std::ranges::count(log_, '\n'), 2);
}

TEST(RecordFilter, TakesAClientAsItIsPrinted) {
  const RequestRecord record{.client = "alice", .host = "::1", .port = 80};
  for (const char* client : {"alice", "::1", "alice@::1", "alice@[::1]:80"})
    EXPECT_TRUE(RecordFilter{.client = client}.matches(record)) << client;
  for (const char* client : {"bob@::1", "alice@", "alice@[::1]:81"})
    EXPECT_FALSE(RecordFilter{.client = client}.matches(record)) << client;
}

TEST_F(RecorderTest, AttributesADelayToItsPhase) {
  using Mark = std::int64_t base::RequestProgress::*;
  const std::vector<std::pair<std::string, Mark>> ends = {
      {"turn", &base::RequestProgress::raft_ns},
      {"raft", &base::RequestProgress::queued_ns},
      {"queue", &base::RequestProgress::work_ns},
      {"work", &base::RequestProgress::work_end_ns}};
  for (const auto& [delayed, unused] : ends) {
    rig_.begin("KV/Put", texts({delayed}));
    for (const auto& [phase, end] : ends) {
      rig_.clock.now_ns += phase == delayed ? 200 * kMs : kMs;
      rig_.node.proposed.front().progress->*end = rig_.clock.now_ns;
    }
    rig_.node.answer(base::Rope());
    rig_.settle();
    const std::string slow = page("list=slow&key=" + delayed);
    EXPECT_TRUE(has(slow, R"("took_us":203000)") && has(slow, delayed + R"(_us":200000)")) << slow;
  }
}

TEST_F(RecorderTest, CountsTheReadBarrierAsRaft) {
  rig_.node.linearizable = false;
  rig_.begin("KV/Range", texts({"k"}));
  rig_.pass(300 * kMs);
  rig_.node.barriers.front()({});
  rig_.settle();
  EXPECT_TRUE(has(page("list=slow"), R"("turn_us":0,"raft_us":300000,)")) << log_;
}

TEST_F(RecorderTest, NeverRecordsValuesPasswordsOrTokens) {
  const testing::AuthWorld users(rig_);
  etcdserverpb::TxnRequest txn;
  txn.add_compare()->set_value("secret");
  txn.mutable_compare(0)->set_key("k");
  txn.add_success()->mutable_request_put()->set_value("secret");
  txn.mutable_success(0)->mutable_request_put()->set_key("k");
  for (const auto& [method, request] : std::vector<std::pair<std::string, std::string>>{
           {"KV/Put", texts({"k", "secret"})},
           {"KV/Txn", txn.SerializeAsString()},
           {"Auth/UserAdd", texts({"eve", "secret"})},
           {"Auth/UserChangePassword", texts({"weak", "secret"})},
           {"Auth/Authenticate", texts({"secret", "secret"})}}) {
    rig_.begin(method, request, testing::AuthWorld::as("root"));
    if (!rig_.node.proposed.empty()) commit(Revision(0));
    EXPECT_TRUE(method.ends_with(last_->method)) << method;
  }
  EXPECT_TRUE(has(log_, R"("client":"root")") && has(log_, R"("subject":"user eve")")) << log_;
  EXPECT_FALSE(has(log_, "secret") || has(log_, "root.5")) << log_;
}

TEST_F(RecorderTest, ShowsThePageToRootAloneAndToNoWebSite) {
  EXPECT_TRUE(page("list=x").starts_with("HTTP/1.1 400"));
  EXPECT_FALSE(has(page("list=slow", "Origin: http://example.org\r\n"), "Access-Control"));
  const testing::AuthWorld users(rig_);
  for (const std::string list : {"slow", "deleted", "changed&search_ms=1", "follow"}) {
    EXPECT_TRUE(page("list=" + list).starts_with("HTTP/1.1 403"));
    EXPECT_TRUE(page("list=" + list, "Authorization: keeper.5\r\n").starts_with("HTTP/1.1 403"));
    const std::string shown = page("list=" + list, "Authorization: root.5\r\n");
    EXPECT_TRUE(shown.starts_with("HTTP/1.1 200") && !has(shown, "Access-Control")) << shown;
  }
}

TEST_F(RecorderTest, KeepsHostileKeysShortAndPrintable) {
  const std::string key = "\x1b[2J\n\"\xff" + std::string(100'000, 'k');
  rig_.node.store.put(key, "v");
  rig_.begin("KV/DeleteRange", texts({key}));
  commit(rig_.node.store.erase(key));
  EXPECT_TRUE(last_->deleted.has(key) && !last_->deleted.has(key + "k"));
  EXPECT_LT(last_->bytes(), 2'000U);
  EXPECT_TRUE(base::JsonReader::parse(log_));
  EXPECT_EQ(std::ranges::count_if(log_, [](char c) { return c < ' '; }), 1) << log_;
}

TEST(RecordList, StaysWithinItsLimitsAndSaysSinceWhenItIsComplete) {
  RecordList list({.records = 100, .bytes = std::size_t{5} << 20}, 0);
  for (std::int64_t i = 1; i <= 1000; ++i)
    list.add(std::make_shared<RequestRecord>(RequestRecord{.wall_ns = i}));
  EXPECT_EQ(list.contents().records.size(), 100U);
  EXPECT_EQ(list.contents().complete_since_wall_ns, 900);

  const auto large = std::make_shared<RequestRecord>();
  for (int i = 1'000'000; i < 2'000'000; ++i) large->deleted.add(std::to_string(i));
  EXPECT_TRUE(large->deleted.has("1999999") && !large->deleted.has("2000000"));
  for (int i = 0; i < 5; ++i) list.add(large);
  EXPECT_EQ(list.contents().records.size(), 2U);
}

}  // namespace
}  // namespace etcd::api
