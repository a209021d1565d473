// Open watches and observations while users and roles change.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "api/testing/api_rig.h"
#include "api/testing/auth_world.h"
#include "base/base64.h"
#include "proto/election.pb.h"
#include "proto/watch.pb.h"

namespace etcd::api {
namespace {

using testing::AuthWorld;

class ReadPermitTest : public ::testing::Test {
 protected:
  using Values = std::vector<std::string>;

  ReadPermitTest() { rig_.node.answer_barriers_with = Status(); }

  std::int32_t open(const rpc::testing::Fields& who) {
    return rig_.client().open_call("/etcdserverpb.Watch/Watch", who);
  }
  void add_watch(std::int32_t stream, const std::string& key, const std::string& end = "") {
    etcdserverpb::WatchRequest request;
    request.mutable_create_request()->set_key(key);
    request.mutable_create_request()->set_range_end(end);
    rig_.client().send(stream, rpc::testing::framed(request.SerializeAsString()), false);
    rig_.settle();
  }
  std::int32_t watch(const std::string& user, const std::string& key, const std::string& end = "") {
    const std::int32_t stream = open(user.empty() ? rpc::testing::Fields() : AuthWorld::as(user));
    add_watch(stream, key, end);
    return stream;
  }
  std::int32_t observe(const rpc::testing::Fields& who) {
    v3electionpb::LeaderRequest name;
    name.set_name("k");
    return rig_.begin("v3electionpb.Election/Observe", name.SerializeAsString(), who);
  }

  void put(const std::string& key, const std::string& value) {
    rig_.node.store.put(key, value);
    publish();
  }
  void publish() {
    (void)rig_.node.store.view();
    rig_.node.signals.published();
    rig_.settle();
  }
  void publish(AuthWorld& users) {
    users.publish();
    publish();
    rig_.pass(100'000'000);
  }
  static void change_password(AuthWorld& users) {
    const std::string hash = base::base64_encode("another hash");
    ASSERT_TRUE(users.store.change_password(
        {.name = "keeper", .password = {}, .hashed_password = hash}, users.changes));
  }

  Values events_of(std::int32_t stream) {
    Values values;
    for (const std::string& message : rig_.answer_of(stream).messages()) {
      const auto response = testing::parse<etcdserverpb::WatchResponse>(message);
      for (const auto& event : response.events()) values.push_back(event.kv().value().substr(0, 9));
    }
    return values;
  }
  Values leaders_of(std::int32_t stream) {
    Values values;
    for (const std::string& message : rig_.answer_of(stream).messages())
      values.push_back(testing::parse<v3electionpb::LeaderResponse>(message).kv().value());
    return values;
  }
  bool is_open(std::int32_t stream) { return !rig_.answer_of(stream).ended; }
  void expect_stopped(std::int32_t stream) {
    ASSERT_FALSE(is_open(stream));
    testing::expect_refused(rig_.outcome_of(stream), "14", "etcdserver: server stopped");
  }

  testing::ApiRig rig_;
};

TEST_F(ReadPermitTest, SendsNoEventThatIsPublishedTogetherWithTheRevocation) {
  AuthWorld users(rig_);
  const auto keeper = watch("keeper", "k", "l");
  const auto observer = observe(AuthWorld::as("keeper"));
  const auto root = watch("root", "k", "l");
  put("k/1", "old");
  ASSERT_TRUE(users.store.revoke_role({.user = "keeper", .role = "keeper"}, users.changes));
  users.publish();
  put("k/1", "new");
  EXPECT_EQ(events_of(keeper), Values{"old"});
  EXPECT_EQ(leaders_of(observer), Values{"old"});
  expect_stopped(keeper);
  expect_stopped(observer);
  EXPECT_EQ(events_of(root), (Values{"old", "new"}));
  EXPECT_TRUE(is_open(root));
}

TEST_F(ReadPermitTest, EndsQuietStreamsOfADeletedUser) {
  AuthWorld users(rig_);
  const auto watcher = watch("keeper", "k1");
  const auto observer = observe(AuthWorld::as("keeper"));
  ASSERT_TRUE(users.store.delete_user("keeper", users.changes));
  publish(users);
  expect_stopped(watcher);
  expect_stopped(observer);
}

TEST_F(ReadPermitTest, SendsNoLaterEventToAWatchThatWasParked) {
  rig_.read_by_hand();
  AuthWorld users(rig_);
  const auto stream = watch("keeper", "k1");
  for (int i = 0; i < 3; ++i) put("k1", std::string(1'200'000, 'x'));
  ASSERT_TRUE(users.store.delete_role("keeper", users.changes));
  users.publish();
  put("k1", "secret");
  for (const std::int32_t window : {0, stream}) rig_.client().open_window(window, 1 << 30);
  rig_.settle();
  expect_stopped(stream);
  EXPECT_EQ(events_of(stream), Values{"xxxxxxxxx"});
}

TEST_F(ReadPermitTest, EndsOnlyTheStreamsThatWatchTheLostKeys) {
  AuthWorld users(rig_);
  const std::string no_end(1, '\0');
  const auth::PermissionGrant from_x{.key = "x", .range_end = no_end};
  ASSERT_TRUE(users.store.grant_permission({"keeper", from_x}, users.changes));
  publish(users);
  const auto unaffected = watch("keeper", "k1");
  add_watch(unaffected, "x");
  const auto mixed = watch("keeper", "k1");
  add_watch(mixed, "x", no_end);
  const auth::PermissionGrant only_x{.key = "x", .range_end = "y"};
  ASSERT_TRUE(users.store.grant_permission({"keeper", only_x}, users.changes));
  ASSERT_TRUE(users.store.revoke_permission({"keeper", "x", no_end}, users.changes));
  publish(users);
  put("k1", "value");
  expect_stopped(mixed);
  EXPECT_EQ(events_of(mixed), Values{});
  EXPECT_EQ(events_of(unaffected), Values{"value"});
}

TEST_F(ReadPermitTest, KeepsStreamsWhoseTokenHasExpiredOrWhosePasswordHasChanged) {
  AuthWorld users(rig_);
  const auto watcher = watch("keeper", "k/2");
  const auto observer = observe(AuthWorld::as("keeper"));
  put("k/1", "first");
  rig_.pass(400 * rpc::kSecond);
  ASSERT_TRUE(users.store.add_role("unrelated", users.changes));
  publish(users);
  change_password(users);
  publish(users);
  put("k/2", "second");
  rig_.node.store.erase("k/1");
  publish();
  EXPECT_EQ(events_of(watcher), Values{"second"});
  EXPECT_EQ(leaders_of(observer), (Values{"first", "second"}));
  EXPECT_TRUE(is_open(watcher) && is_open(observer));
}

TEST_F(ReadPermitTest, EndsTheStreamOfAUserThatIsReplacedWithinOneBatch) {
  AuthWorld users(rig_);
  const auto stream = watch("keeper", "k1");
  const std::string hash = base::base64_encode("another hash");
  ASSERT_TRUE(users.store.delete_user("keeper", users.changes));
  ASSERT_TRUE(users.store.add_user(
      {.name = "keeper", .password = {}, .options = {}, .hashed_password = hash}, users.changes));
  ASSERT_TRUE(users.store.grant_role({.user = "keeper", .role = "keeper"}, users.changes));
  users.publish();
  put("k1", "secret");
  expect_stopped(stream);
  EXPECT_EQ(events_of(stream), Values{});
}

TEST_F(ReadPermitTest, EndsAnonymousStreamsWhenAuthIsEnabled) {
  const auto watcher = watch("", "k/1");
  const auto observer = observe({});
  put("k/1", "public");
  const AuthWorld users(rig_);
  put("k/1", "secret");
  expect_stopped(watcher);
  expect_stopped(observer);
  EXPECT_EQ(events_of(watcher), Values{"public"});
  EXPECT_EQ(leaders_of(observer), Values{"public"});
}

TEST_F(ReadPermitTest, LeavesANewWatchOfAnEndingStreamToTheNextStream) {
  const auto stream = watch("", "k1");
  const AuthWorld users(rig_);
  add_watch(stream, "k2");
  expect_stopped(stream);
  EXPECT_EQ(rig_.answer_of(stream).messages().size(), 1U);
}

}  // namespace
}  // namespace etcd::api
