#include "server/joining.h"

#include <gtest/gtest.h>

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "rpc/server.h"
#include "server/threads.h"

namespace etcd::server {
namespace {

const NameService kNames{.look_up_srv = {}, .resolve = [](const std::string& host_port) -> Result<std::string> {
                           return host_port.starts_with("localhost:") ? "127.0.0.1" + host_port.substr(9) : host_port;
                         }};

// A member of a running cluster, as far as who joins asks it; it hears late that another one was added.
class LateMember {
 public:
  struct Options {
    int old_lists = 0;              // without the new member, before the first one that has it
    int failures = 0;               // so many questions for the list fail first
    int failed_versions = 0;        // so many questions for the version fail first
    std::string version = "3.7.0";  // the cluster's
    bool goes_down = false;         // a downgrade is under way
    bool is_alone = true;           // or there is another one, which does not answer
  };

  explicit LateMember(const Options& options)
      : options_(options), failures_(options.failures), failed_versions_(options.failed_versions) {
    server_ = std::make_unique<rpc::Server>(
        rpc::Options(), services_, [this](const rpc::HttpRequest& request, rpc::HttpResponder responder) { std::move(responder).respond(answer(request)); },
        std::vector<rpc::Loop*>{&thread_.loop()}, base::null_logger());
    url_ = "http://" + *server_->listen("127.0.0.1:0");
    thread_.start();
  }
  ~LateMember() { thread_.stop(); }

  std::vector<cluster::InitialMember> initial() const {
    std::vector<cluster::InitialMember> members = {{"old", {url_}}, {"new", {kNewUrl}}};
    if (!options_.is_alone) members.push_back({"silent", {kSilentUrl}});
    return members;
  }
  int lists() const { return lists_; }
  int downgrade_questions() const { return downgrade_questions_; }

 private:
  static constexpr const char* kNewUrl = "http://127.0.0.1:1";
  static constexpr const char* kSilentUrl = "http://127.0.0.1:2";

  rpc::HttpResponse answer(const rpc::HttpRequest& request) {
    if (request.path == "/version" && failed_versions_-- > 0) return {.status = 503};
    if (request.path == "/version") {
      return {.body = base::Rope(R"({"etcdserver":"3.7.5","etcdcluster":")" + options_.version +
                                 "\"}")};
    }
    if (request.path == "/downgrade/enabled") {
      ++downgrade_questions_;
      return {.body = base::Rope(std::string(options_.goes_down ? "true" : "false"))};
    }
    if (failures_-- > 0) return {.status = 503};
    std::vector<cluster::Member> members{{.id = MemberId(1), .name = "old", .peer_urls = {url_}}};
    if (++lists_ > options_.old_lists)
      members.push_back({.id = MemberId(2), .peer_urls = {kNewUrl}});
    if (!options_.is_alone)
      members.push_back({.id = MemberId(3), .name = "silent", .peer_urls = {kSilentUrl}});
    return {.headers = {{"X-Etcd-Cluster-ID", "c1"}}, .body = base::Rope(cluster::member_list_json(members))};
  }

  const Options options_;
  std::atomic<int> failures_;
  std::atomic<int> failed_versions_;
  std::atomic<int> lists_ = 0;
  std::atomic<int> downgrade_questions_ = 0;
  rpc::ServiceTable services_;
  LoopThread thread_{"member", base::system_clock()};
  std::unique_ptr<rpc::Server> server_;
  std::string url_;
};

TEST(Joining, WhoIsAskedMayHearLateOfTheAddition) {
  const LateMember member({.old_lists = 2});
  const auto found = find_cluster(member.initial(), "new", nullptr, kNames, base::null_logger());
  ASSERT_TRUE(found) << describe(found.error());
  EXPECT_EQ(found->cluster_id, ClusterId(0xc1));
  EXPECT_EQ(found->local_id, MemberId(2));
  EXPECT_EQ(member.lists(), 3);
}

TEST(Joining, WaitsForAMemberThatIsOnItsWayUp) {
  const LateMember member({.failures = 1});
  const auto found = find_cluster(member.initial(), "new", nullptr, kNames, base::null_logger());
  ASSERT_TRUE(found) << describe(found.error());
  EXPECT_EQ(found->local_id, MemberId(2));
}

TEST(Joining, WaitsForAMemberThatIsRestartedBetweenTwoQuestions) {
  const LateMember member({.failed_versions = 1});
  const auto found = find_cluster(member.initial(), "new", nullptr, kNames, base::null_logger());
  ASSERT_TRUE(found) << describe(found.error());
}

TEST(Joining, AsksNothingThatMayNeedTheQuorumOfTheNewMember) {
  for (const char* const version : {"3.7.0", "3.6.0"}) {
    const LateMember member({.version = version});
    ASSERT_TRUE(find_cluster(member.initial(), "new", nullptr, kNames, base::null_logger()));
    EXPECT_EQ(member.downgrade_questions(), 0) << version;
  }
}

TEST(Joining, RefusesAClusterThatIsBeingDowngraded) {
  const LateMember upgraded({.version = "3.6.0", .is_alone = false});
  EXPECT_TRUE(find_cluster(upgraded.initial(), "new", nullptr, kNames, base::null_logger()));
  const LateMember downgraded({.version = "3.6.0", .goes_down = true, .is_alone = false});
  const auto found =
      find_cluster(downgraded.initial(), "new", nullptr, kNames, base::null_logger());
  ASSERT_FALSE(found);
  EXPECT_NE(found.error().detail.find("etcdctl downgrade cancel"), std::string::npos);
}

TEST(Joining, AHostMayBeNamedWhereTheClusterKnowsItsAddress) {
  const LateMember member({});
  std::vector<cluster::InitialMember> named = member.initial();
  for (cluster::InitialMember& one : named) one.peer_urls.front().replace(7, 9, "localhost");
  const auto found = find_cluster(named, "new", nullptr, kNames, base::null_logger());
  ASSERT_TRUE(found) << describe(found.error());
  EXPECT_EQ(found->local_id, MemberId(2));
  EXPECT_EQ(found->local().peer_urls, named.back().peer_urls);
}

TEST(Joining, AHostMayComeIntoTheDnsLate) {
  const LateMember member({});
  std::vector<cluster::InitialMember> named = member.initial();
  named.back().peer_urls.front().replace(7, 9, "late");
  bool is_there = false;
  const NameService names{.look_up_srv = {},
                          .resolve = [&](const std::string& host_port) -> Result<std::string> {
                            if (!host_port.starts_with("late:")) return host_port;
                            if (!is_there) return fail(Errc::kNotExist, "no such host");
                            return "127.0.0.1" + host_port.substr(4);
                          },
                          .sleep = [&](std::int64_t) { is_there = true; }};
  const auto found = find_cluster(named, "new", nullptr, names, base::null_logger());
  ASSERT_TRUE(found) << describe(found.error());
  EXPECT_EQ(found->local_id, MemberId(2));
}

TEST(Joining, WhoWasNeverAddedIsTold) {
  const LateMember member({.old_lists = 1'000});
  const auto found = find_cluster(member.initial(), "new", nullptr, kNames, base::null_logger());
  ASSERT_FALSE(found);
  EXPECT_EQ(found.error().detail, "error validating peerURLs: member count is unequal");
}

}  // namespace
}  // namespace etcd::server
