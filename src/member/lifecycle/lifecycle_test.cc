// Tests the flags of the section "Orchestration".
// tests/release/chart/run has them in whole clusters.
#include <gtest/gtest.h>

#include "api/testing/fake_node.h"
#include "auth/bcrypt.h"
#include "auth/store.h"
#include "base/testing/crash_fs.h"
#include "config/load_config.h"
#include "member/intent.h"
#include "member/lifecycle/first_data.h"
#include "member/lifecycle/peer_scheme.h"
#include "member/lifecycle/restore_request.h"
#include "member/lifecycle/root_user.h"
#include "member/lifecycle/wanted_members.h"
#include "policy/membership/self_promotion.h"

namespace etcd::member {
namespace {

class Lifecycle : public ::testing::Test {
 protected:
  Lifecycle() {
    node_.answer_barriers_with = Status();
    EXPECT_TRUE(files_.make_directories("/flags").has_value());
  }

  void write(const std::string& path, std::string_view text) {
    auto file = files_.open(path, base::OpenMode::kCreateTruncate);
    ASSERT_TRUE(file && (*file)->pwrite(0, text));
  }
  Result<Config> read(Texts args, Texts environment = {}) {
    args.insert(args.begin(), "etcd");
    return config::read_config({std::move(args), std::move(environment), fail(Errc::kNotExist)},
                               files_);
  }
  std::string refusal(Texts args) {
    const auto config = read(std::move(args));
    return config ? "accepted" : describe(config.error());
  }

  // Runs a RootUser against `users_`, and returns the number of its proposals.
  int set_up_root(const std::string& password) {
    bool is_done = false;
    RootUser root(node_, worker_, {password, auth::kMinBcryptCost}, base::null_logger());
    root.begin([&] { is_done = true; });
    int proposals = 0;
    for (worker_.finish(); !node_.proposed.empty() && proposals < 10; worker_.finish()) {
      EXPECT_FALSE(is_done);
      apply_proposal();
      ++proposals;
    }
    EXPECT_TRUE(is_done);
    return proposals;
  }
  void apply_proposal() {
    const auto& proposed = node_.proposed.front();
    EXPECT_TRUE(users_.view()->check_admin(proposed.who).has_value());
    const auto request =
        auth::decode_request(static_cast<std::uint32_t>(proposed.kind), proposed.request).value();
    bolt::WriteBatch changes;
    Status applied;
    if (const auto* add = std::get_if<auth::UserAddRequest>(&request))
      applied = users_.add_user(*add, changes);
    if (const auto* change = std::get_if<auth::UserChangePasswordRequest>(&request))
      applied = users_.change_password(*change, changes);
    if (const auto* grant = std::get_if<auth::UserGrantRoleRequest>(&request))
      applied = users_.grant_role(*grant, changes);
    if (std::holds_alternative<auth::EnableRequest>(request)) applied = users_.enable(changes);
    EXPECT_TRUE(applied.has_value());
    node_.auth_cell.store(users_.view());
    node_.answer(base::Rope());
  }

  base::CrashFs files_;
  api::testing::FakeNode node_;
  node::Wakeup wakeup_;
  node::Worker worker_{wakeup_};
  auth::Store users_;
};

TEST_F(Lifecycle, RanksFlagFilesBetweenTheCommandLineAndVariables) {
  write("/flags/name", "of-file");
  write("/flags/initial-cluster-token", "of-file\n");
  write("/flags/..data", "");
  const auto config =
      read({"--name=of-flag"}, {"ETCD_FLAGS_DIR=/flags", "ETCD_INITIAL_CLUSTER_TOKEN=of-variable"});
  ASSERT_TRUE(config.has_value());
  EXPECT_EQ(config->member.name, "of-flag");
  EXPECT_EQ(config->cluster.initial_cluster_token, "of-file");
  EXPECT_TRUE(config->is_set("initial-cluster-token"));
}

TEST_F(Lifecycle, RejectsFlagFilesThatItCannotUse) {
  EXPECT_NE(refusal({"--flags-dir=/missing"}), "accepted");
  write("/flags/snapshot-count", "many");
  EXPECT_NE(refusal({"--flags-dir=/flags"}).find("in /flags/snapshot-count"), std::string::npos);
  write("/flags/snapshot-count", "5");
  write("/flags/nmae", "a");
  EXPECT_NE(refusal({"--flags-dir=/flags"}).find("/flags/nmae is not"), std::string::npos);
}

TEST_F(Lifecycle, CallsAMemberUnwantedOnlyIfTheCurrentFileOmitsIt) {
  Config config;
  config.member.name = "a";
  config.lifecycle.flags_dir = "/flags";
  config.lifecycle.shrink_on_stop = true;
  EXPECT_FALSE(is_unwanted(config, files_, "b"));
  for (const char* text : {"a=http://a:1,b=http://b:1", "other=http://c:1", "a=no URL", ""}) {
    write("/flags/initial-cluster", text);
    EXPECT_FALSE(is_unwanted(config, files_, "b")) << text;
  }
  write("/flags/initial-cluster", "a=http://a:1\n");
  EXPECT_TRUE(is_unwanted(config, files_, "b"));
  EXPECT_FALSE(is_unwanted(config, files_, ""));
  config.lifecycle.shrink_on_stop = false;
  EXPECT_FALSE(is_unwanted(config, files_, "b"));
}

TEST_F(Lifecycle, RejectsFlagsThatWouldHaveNoEffect) {
  const std::string join = "--join=http://a:2380";
  const std::string members = "--initial-cluster=default=http://localhost:2380";
  EXPECT_TRUE(refusal({"--shrink-on-stop"}).ends_with("need --join"));
  EXPECT_TRUE(refusal({join, "--restore-from=/db"}).ends_with("needs --initial-cluster"));
  EXPECT_TRUE(refusal({join, members, "--restore-from=archive"}).ends_with("needs --archive-to"));
  EXPECT_TRUE(refusal({join, members, "--restore-from=/db", "--restore-to=5"})
                  .ends_with("need --restore-from=archive"));
}

TEST_F(Lifecycle, LetsOnlyTheFirstMemberRestore) {
  Config config = read({"--initial-cluster=b=http://b:1,a=http://a:1", "--name=b"}).value();
  const auto may_bootstrap = [&] {
    base::Metrics metrics;
    return intent_of(config, files_, metrics, base::null_logger())->may_bootstrap;
  };
  EXPECT_TRUE(may_bootstrap());
  config.lifecycle.restore_from = "/db";
  EXPECT_FALSE(may_bootstrap());
  config.member.name = "a";
  config.cluster.initial_cluster_state = "existing";
  EXPECT_TRUE(may_bootstrap());
  config.lifecycle.restore_from.clear();
  EXPECT_FALSE(may_bootstrap());
}

TEST_F(Lifecycle, LeavesNoMemberAfterAFailedRestore) {
  write("/db", "not a snapshot");
  Config config = read({"--data-dir=/data"}).value();
  config.lifecycle.restore_from = "/db";
  const auto lock = datadir::lock(files_, datadir::Paths("/data")).value();
  const Status prepared =
      restore_first_data(config, files_, *lock, base::system_clock(), base::null_logger());
  ASSERT_FALSE(prepared.has_value());
  EXPECT_NE(describe(prepared.error()).find("cannot restore from /db"), std::string::npos);
  EXPECT_FALSE(files_.exists("/data/member"));
}

TEST_F(Lifecycle, IdentifiesARestoreByItsStateAndItsToken) {
  Config config;
  config.cluster.initial_cluster_token = "t";
  const auto identify = [&](const char* from, const char* to = "newest") {
    config.lifecycle.restore_from = from;
    config.lifecycle.restore_to = to;
    return identify_request(config, files_).value().value_or("always");
  };
  EXPECT_EQ(identify("archive"), "always");
  EXPECT_EQ(identify("archive", "7"), "t\nrevision 7");
  EXPECT_EQ(identify("archive", "15m ago"), "t\nago 900000");
  EXPECT_EQ(identify("archive", "@1800000000"), "t\ntime 1800000000000");
  EXPECT_EQ(identify("archive", "2027-01-15T09:00:00+01:00"), "t\ntime 1800000000000");
  const std::string digest(32, 'd');
  write("/db", "pages" + digest);
  EXPECT_EQ(identify("/db"), "t\nsnapshot " + digest);
  config.lifecycle.restore_history = "0a1";
  EXPECT_EQ(identify("archive"), "t\nnewest of a1");
}

TEST_F(Lifecycle, ReadsOnlyPasswordsThatBcryptTakes) {
  write("/password", "\ufeff a b \r\n\r\n");
  EXPECT_EQ(read_root_password(files_, "/password").value(), " a b ");
  for (const std::string& bad :
       {std::string("\n"), std::string("a\nb"), std::string(73, 'x'), std::string("a\0b", 3)}) {
    write("/password", bad);
    EXPECT_FALSE(read_root_password(files_, "/password").has_value());
  }
}

TEST_F(Lifecycle, ProposesOnlyWhatRootLacks) {
  EXPECT_EQ(set_up_root("first"), 3);
  EXPECT_TRUE(users_.enabled());
  EXPECT_EQ(set_up_root("first"), 0);
  EXPECT_EQ(set_up_root("second"), 1);
  EXPECT_TRUE(auth::bcrypt_matches(users_.view()->find_user("root")->password_hash, "second"));
}

TEST_F(Lifecycle, PromotesALearnerAtOnceOnlyIfThatKeepsTheQuorum) {
  const MemberId self = node_.now.member_id;
  const node::Contact contact(self, {});
  node::StoppableJobs jobs(worker_);
  const node::AskPeer ask;
  const node::StartOptions start;
  policy::RepairOptions options;
  options.join = {"http://q:1"};
  std::mutex wal_mutex;
  const policy::RunningMember member{
      {node_, node_.board, contact, jobs, wal_mutex, {}},
      ask,
      {files_, start, options, base::system_clock(), base::null_logger()},
      node_.now.cluster_id,
      self,
      std::chrono::hours(1)};
  auto& members = node_.cluster_state.members;
  members = {{.id = self, .name = "self", .client_urls = {"http://c:1"}, .is_learner = true}};
  for (std::uint64_t voters = 1; voters <= 4; ++voters) {
    members.push_back({.id = MemberId(self.value + voters), .name = "voter"});
    node_.membership_changes.clear();
    policy::SelfPromotion promotion(member);
    promotion.step();
    worker_.finish();
    EXPECT_EQ(node_.membership_changes.size(), voters % 2 == 0 ? 1U : 0U) << voters;
  }
}

// The fake member is registered at http://p:1.
TEST_F(Lifecycle, UpdatesPeerUrlsOnlyIfJustTheSchemeDiffers) {
  for (const char* url : {"http://p:1", "https://q:1", "https://p:2"}) {
    PeerScheme scheme(node_, worker_, {url}, base::null_logger());
    scheme.begin();
    worker_.finish();
    EXPECT_TRUE(node_.membership_changes.empty()) << url;
  }
  PeerScheme scheme(node_, worker_, {"https://p:1"}, base::null_logger());
  scheme.begin();
  worker_.finish();
  ASSERT_EQ(node_.membership_changes.size(), 1U);
  node_.membership_changes.front().done(fail(Errc::kTimeout));
  worker_.finish();
  ASSERT_EQ(node_.membership_changes.size(), 2U);
  const raft::ConfChange& change = node_.membership_changes.back().change;
  EXPECT_EQ(change.type, raft::ConfChangeType::kUpdateNode);
  EXPECT_EQ(cluster::parse_member(change.context.view())->peer_urls, Texts{"https://p:1"});
}

}  // namespace
}  // namespace etcd::member
