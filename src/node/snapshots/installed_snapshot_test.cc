// What a whole node publishes when it has installed a leader's snapshot: step 6 of snapshots.md.
#include <gtest/gtest.h>

#include "node/testing/single_node.h"

namespace etcd::node {
namespace {

// Two single members have the same ids and the same first write. The source then writes more, and
// adds the member that sends the snapshot.
struct InstalledSnapshot : ::testing::Test, Transport {
  static constexpr MemberId kSender{9};

  void send(std::vector<raft::Message> /*messages*/) override {}
  void send_snapshot(OutgoingSnapshot /*snapshot*/) override {}
  void members_changed(std::shared_ptr<const cluster::View> view) override {
    for (const cluster::Member& listed : view->members) {
      if (listed.id == kSender) dialed_urls = listed.peer_urls;
    }
  }

  void SetUp() override {
    ASSERT_TRUE(member->wait_ready() && member->put_now("a", "old"));
    ASSERT_TRUE(source->wait_ready() && source->put_now("a", "old"));
    ASSERT_TRUE(source->put_now("a", "new") && source->put_now("b", "new"));
    const cluster::Member sender{.id = kSender, .peer_urls = {"http://sender"}};
    source->node().change_membership({.id = source->node().make_id(),
                                      .node_id = kSender,
                                      .context = base::SharedBytes(cluster::member_json(sender))},
                                     INT64_MAX, [](const Status& added) { EXPECT_TRUE(added); });
    source->pass(500'000'000);
    const NodeStatus status = source->node().status();
    metadata = {{}, status.applied, status.term};
    metadata.conf_state.voters = {kSender, status.member_id};
  }

  void receive(raft::MessageBody body) {
    member->node().receive(
        {kSender, member->node().status().member_id, metadata.term.next(), std::move(body)});
    member->settle();
  }

  void install() {
    const auto db = member->node().begin_receiving(metadata, ForSnapshot{metadata.term.next()});
    ASSERT_TRUE(db);
    ASSERT_TRUE((*db)->write(source_disk.contents("/one.etcd/member/snap/db")) && (*db)->finish());
    raft::InstallSnapshot message;
    message.snapshot.metadata = metadata;
    receive(message);
  }

  std::vector<std::string> dialed_urls;
  raft::SnapshotMetadata metadata;
  base::CrashFs disk;
  base::CrashFs source_disk;
  std::unique_ptr<testing::SingleNode> member =
      testing::SingleNode::open(disk, {.transport = this}).value();
  std::unique_ptr<testing::SingleNode> source = testing::SingleNode::open(source_disk, {}).value();
};

TEST_F(InstalledSnapshot, GivesItsMembersToTheTransport) {
  EXPECT_TRUE(dialed_urls.empty());
  install();
  EXPECT_EQ(dialed_urls, std::vector<std::string>{"http://sender"});
}

TEST_F(InstalledSnapshot, PublishesAllKeysAtOnceWakesWatchersAndLetsRaftContinue) {
  const mvcc::ReadViewRef before = member->node().view();
  std::string seen;
  ViewSignal signal([&] {
    seen = member->get("a").value_or("") + member->get("b").value_or("");
    if (seen == "old") signal.arm();
  });
  member->node().add_signal(signal);
  signal.arm();
  install();
  member->node().remove_signal(signal);
  EXPECT_EQ(seen, "newnew");
  EXPECT_TRUE(before->find("a").value().value_or("").ends_with("old"));
  EXPECT_FALSE(before->find("b").value());

  const LogIndex next = metadata.index.next();
  raft::AppendRequest append;
  append.prev_index = metadata.index;
  append.prev_term = metadata.term;
  append.entries = raft::Entries({raft::Entry{metadata.term.next(), next, {}, {}}});
  append.commit = next;
  receive(append);
  EXPECT_EQ(member->node().status().applied, next);
}

}  // namespace
}  // namespace etcd::node
