// Members that talk to each other over the loopback, all on one loop that the test turns by hand.
#include "peer/peers.h"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <chrono>
#include <functional>
#include <utility>

#include "base/running_clock.h"
#include "base/testing/crash_fs.h"
#include "base/testing/kept_lines.h"
#include "bolt/db.h"
#include "peer/message_stream.h"
#include "peer/pipeline.h"
#include "rpc/http_text.h"
#include "rpc/listener.h"
#include "rpc/server.h"
#include "rpc/testing/socket_client.h"

namespace etcd::peer {
namespace {

const ClusterId kCluster(0xc1);

raft::Message heartbeat(MemberId from, MemberId to, std::uint64_t commit) { return {from, to, Term(3), raft::Heartbeat{LogIndex(commit), {}}}; }

raft::Message append(MemberId from, MemberId to, std::uint64_t prev, std::size_t bytes) {
  std::vector<raft::Entry> entries = {{Term(3), LogIndex(prev + 1), raft::EntryType::kNormal, base::SharedBytes(std::string(bytes, 'x'))}};
  return {from, to, Term(3), raft::AppendRequest{LogIndex(prev), Term(3), LogIndex(prev), raft::Entries(std::move(entries))}};
}

// One member: its peers, its port, and what its raft would have been given.
struct Rig {
  Rig(rpc::Loop& loop, MemberId member, std::int64_t silence_ns = 5 * rpc::kSecond)
      : id(member),
        peers(loop,
              {.peer_urls = {},
               .silence_ns = silence_ns,
               .look_up_apart = [](Peers::Job job) { job(); },
               .read_files_apart =
                   [this](Peers::Job job) {
                     disk_hangs ? file_jobs.push_back(std::move(job)) : job();
                   },
               .metrics = &metrics,
               .stop = [this] { ++stops; }},
              log.logger) {
    rpc::Options options;
    options.streams_body = Peers::streams_body;
    server = std::make_unique<rpc::Server>(
        options, services,
        [this](rpc::HttpRequest request, rpc::HttpResponder responder) { peers.serve(std::move(request), std::move(responder)); },
        std::vector<rpc::Loop*>{&loop}, base::null_logger());
    url = "http://" + *server->listen("127.0.0.1:0");
    peers.start(
        {.receive = [this](raft::Message message) { received.push_back(std::move(message)); },
         .unreachable = [this](MemberId) { ++unreachable; },
         .gone = [this](MemberId one) { gone.push_back(one); },
         .snapshot_sent =
             [this](const raft::ReportSnapshot& report) { snapshots_sent.push_back(report.sent); },
         .begin_receiving = [this](const raft::SnapshotMetadata&,
                                   node::DbPurpose) { return receiver(); }},
        kCluster, member);
  }
  ~Rig() { peers.stop(); }

  cluster::Member member() const { return {.id = id, .name = "m", .peer_urls = {url}}; }
  // Below 0: there is no such series.
  double counted(const std::string& series) const {
    const std::string text = metrics.text();
    const std::size_t at = text.find("\n" + series + " ");
    return at == std::string::npos ? -1 : std::stod(text.substr(at + series.size() + 2));
  }

  MemberId id;
  rpc::ServiceTable services;
  base::Metrics metrics;
  std::vector<raft::Message> received;
  int unreachable = 0;
  std::vector<MemberId> gone;
  std::vector<bool> snapshots_sent;
  int stops = 0;
  bool disk_hangs = false;
  std::vector<Peers::Job> file_jobs;  // meanwhile
  std::function<Result<std::unique_ptr<node::SnapshotReceiver>>()> receiver = [] {
    return fail(Errc::kIo, "no disk");
  };
  base::KeptLog log;
  Peers peers;
  std::unique_ptr<rpc::Server> server;
  std::string url;
};

class PeersTest : public ::testing::Test {
 protected:
  void turn_until(const std::function<bool()>& done) {
    for (int i = 0; i < 1000 && !done(); ++i) loop_.run_once(5);
    ASSERT_TRUE(done());
  }
  void turn(int times) {
    for (int i = 0; i < times; ++i) loop_.run_once(5);
  }
  static void introduce(std::initializer_list<Rig*> rigs, std::vector<MemberId> removed = {}) {
    auto view = std::make_shared<cluster::View>();
    for (const Rig* rig : rigs) view->members.push_back(rig->member());
    view->removed = std::move(removed);
    for (Rig* rig : rigs) rig->peers.members_changed(view);
  }
  // Tells a_ of a place for this one at which nobody listens.
  void mislead_about(const Rig& rig) {
    auto view = std::make_shared<cluster::View>();
    view->members = {a_.member(), rig.member()};
    view->members.back().peer_urls = {"http://127.0.0.1:1"};
    a_.peers.members_changed(view);
  }
  // A request to a member, and what it answers.
  Answer ask(const Rig& rig, const std::string& method, const std::string& target, const rpc::HttpFields& fields, const std::string& body = {}) {
    Network network(loop_, [](Network::Job job) { job(); }, rpc::kSecond);
    std::optional<Result<Answer>> answer;
    peer::ask(network, {rig.url}, fields, method, target, body, 5 * rpc::kSecond, [&](Result<Answer> got) { answer = std::move(got); });
    turn_until([&] { return answer.has_value(); });
    return answer->has_value() ? **answer : Answer();
  }

  // From a_ to b_.
  std::string snapshot_request(std::string_view db) const {
    const raft::ConfState members{{a_.id, b_.id}, {}, {}, {}, false};
    const raft::Snapshot snapshot{{}, {members, LogIndex(20), Term(3)}};
    base::Rope message;
    encode_framed({a_.id, b_.id, Term(3), raft::InstallSnapshot{snapshot}}, message);
    const std::string body = message.flatten().append(db);
    std::string request = "POST /raft/snapshot HTTP/1.1\r\nHost: b\r\n";
    for (const auto& [name, value] : request_fields({kCluster, a_.id, {}}))
      request += name + ": " + value + "\r\n";
    return request + "Content-Length: " + std::to_string(body.size()) + "\r\n\r\n" + body;
  }

  rpc::Loop loop_{base::system_clock()};
  Rig a_{loop_, MemberId(0xa)};
  Rig b_{loop_, MemberId(0xb)};
};

TEST_F(PeersTest, MessagesArriveInOrderOverTheStreamsThatTheOtherSideDialled) {
  introduce({&a_, &b_});
  turn_until([&] { return a_.peers.active_since_ns(b_.id) != 0 && b_.peers.active_since_ns(a_.id) != 0; });
  turn(20);
  std::vector<raft::Message> sent;
  for (std::uint64_t i = 0; i < 300; ++i) sent.push_back(append(a_.id, b_.id, i, i % 7 == 0 ? 20'000 : 10));
  a_.peers.send(sent);
  turn_until([&] { return b_.received.size() == sent.size(); });
  EXPECT_EQ(b_.received, sent);
  b_.peers.send({heartbeat(b_.id, a_.id, 5)});
  turn_until([&] { return a_.received.size() == 1; });
  EXPECT_EQ(a_.received.front(), heartbeat(b_.id, a_.id, 5));
  EXPECT_EQ(a_.unreachable, 0);
}

TEST_F(PeersTest, WhatGoesToAMemberAndComesFromItIsCountedUnderEtcdsNames) {
  introduce({&a_, &b_});
  turn_until([&] { return a_.peers.active_since_ns(b_.id) != 0; });
  EXPECT_NE(a_.metrics.text().find("etcd_network_active_peers{Local=\"a\",Remote=\"b\"} 1\n"), std::string::npos);
  a_.peers.send({heartbeat(a_.id, b_.id, 5)});
  turn_until([&] { return b_.received.size() == 1; });
  EXPECT_GT(a_.counted("etcd_network_peer_sent_bytes_total{To=\"b\"}"), 0);
  EXPECT_GT(b_.counted("etcd_network_peer_received_bytes_total{From=\"a\"}"), 0);
  b_.server.reset();
  b_.peers.stop();
  turn_until([&] { return a_.peers.active_since_ns(b_.id) == 0; });
  EXPECT_EQ(a_.counted("etcd_network_active_peers{Local=\"a\",Remote=\"b\"}"), 0);
  EXPECT_GT(a_.counted("etcd_network_disconnected_peers_total{Local=\"a\",Remote=\"b\"}"), 0);
}

// It may serve them only after its next start.
TEST_F(PeersTest, AMemberWithNewUrlsKeepsItsStreams) {
  introduce({&a_, &b_});
  turn_until([&] { return a_.peers.active_since_ns(b_.id) != 0 && b_.peers.active_since_ns(a_.id) != 0; });
  turn(20);
  const std::int64_t since_ns = a_.peers.active_since_ns(b_.id);
  mislead_about(b_);
  a_.peers.send({append(a_.id, b_.id, 1, 10)});
  turn_until([&] { return b_.received.size() == 1; });
  turn(20);
  EXPECT_EQ(a_.peers.active_since_ns(b_.id), since_ns);
  EXPECT_EQ(a_.unreachable, 0);
}

TEST_F(PeersTest, AMemberWithNewUrlsIsDialledThere) {
  mislead_about(b_);
  turn(20);
  introduce({&a_, &b_});
  turn_until([&] { return a_.counted("etcd_network_peer_received_bytes_total{From=\"b\"}") > 0; });
}

TEST_F(PeersTest, WithoutAStreamMessagesGoByThePipeline) {
  const rpc::HttpFields fields = request_fields({kCluster, MemberId(0xa), {}});
  base::Rope encoded;
  encode_framed(heartbeat(a_.id, b_.id, 9), encoded);
  EXPECT_EQ(ask(b_, "POST", "/raft", fields, encoded.flatten().substr(8)).status, 204);
  ASSERT_EQ(b_.received.size(), 1u);
  EXPECT_EQ(b_.received.front(), heartbeat(a_.id, b_.id, 9));
  EXPECT_EQ(ask(b_, "POST", "/raft", fields, "\xff\xff").status, 400);
  EXPECT_EQ(ask(b_, "GET", "/raft", fields).status, 405);
}

// Raft does not repeat it. A member that starts may not know the leader's new URL yet.
TEST_F(PeersTest, ReturnsOnlyItsOwnProposalsIfNobodyListens) {
  mislead_about(b_);
  const auto propose = [&](MemberId from, const std::string& data) -> raft::Message {
    return {from, b_.id, Term(0), raft::Proposal{{{.data = base::SharedBytes(data)}}}};
  };
  const raft::Message own = propose(a_.id, "own");
  a_.peers.send({propose(MemberId(0xc), "passed on"), own, heartbeat(a_.id, b_.id, 1)});
  turn_until([&] { return !a_.received.empty(); });
  EXPECT_EQ(a_.received, (std::vector<raft::Message>{{a_.id, a_.id, Term(0), own.body}}));
}

TEST_F(PeersTest, SendsABoundProposalOnlyToAProgramThatKnowsTheBinding) {
  const raft::Message bound{
      a_.id, b_.id, Term(0),
      raft::Proposal{{{.data = base::SharedBytes(std::string("x"))}}, Term(3)}};
  introduce({&a_, &b_});
  turn_until([&] { return a_.peers.link(b_.id).takes_bound_proposals; });
  a_.peers.send({bound});
  turn_until([&] { return !b_.received.empty(); });
  EXPECT_EQ(b_.received.front(), bound);

  // The member is swapped for a program that neither sends the field nor has the path.
  b_.server.reset();
  b_.peers.stop();
  std::vector<std::string> posted;
  rpc::Server other(
      {}, b_.services,
      [&](const rpc::HttpRequest& request, rpc::HttpResponder responder) {
        if (request.method == "POST") posted.push_back(request.path);
        std::move(responder).respond(rpc::not_found());
      },
      {&loop_}, base::null_logger());
  ASSERT_TRUE(other.listen(b_.url.substr(std::string_view("http://").size())));
  rpc::testing::SocketClient stream(a_.url.substr(std::string_view("http://").size()));
  std::string request = "GET /raft/stream/message/b HTTP/1.1\r\nHost: a\r\nX-Raft-To: a\r\n";
  for (const auto& [name, value] : request_fields({kCluster, b_.id, {}}))
    request += name + ": " + value + "\r\n";
  stream.send(request + "\r\n");
  turn_until([&] { return !a_.peers.link(b_.id).takes_bound_proposals; });
  a_.peers.send({bound});
  turn_until([&] { return !a_.received.empty(); });
  EXPECT_EQ(a_.received.front(), (raft::Message{a_.id, a_.id, Term(0), bound.body}));
  EXPECT_EQ(posted, std::vector<std::string>{"/raft/proposal"});
}

// As behind a network that has lost what it took.
TEST_F(PeersTest, RequestsThatAreNotAnsweredHoldUpNoOtherMessages) {
  rpc::Listener silent = *rpc::Listener::bind("127.0.0.1:0");
  ASSERT_TRUE(silent.listen());
  auto view = std::make_shared<cluster::View>();
  view->members = {a_.member(), {.id = b_.id, .name = "m", .peer_urls = {"http://" + silent.address()}}};
  a_.peers.members_changed(view);
  std::vector<rpc::Descriptor> taken;
  std::size_t posts = 0;
  const auto take = [&] {
    bool out_of_descriptors = false;
    auto accepted = silent.accept(out_of_descriptors);
    if (accepted.socket.is_open()) taken.push_back(std::move(accepted.socket));
    posts = 0;
    for (const rpc::Descriptor& one : taken) {
      std::array<char, 4> begin{};
      posts += ::recv(one.get(), begin.data(), begin.size(), MSG_PEEK) == 4 && std::string_view(begin.data(), 4) == "POST" ? 1 : 0;
    }
    return posts >= 10;
  };
  const auto give_up_at = std::chrono::steady_clock::now() + std::chrono::seconds(10);
  while (!take() && std::chrono::steady_clock::now() < give_up_at) {
    a_.peers.send({heartbeat(a_.id, b_.id, 1)});
    turn(1);
  }
  EXPECT_GE(posts, 10U);
}

// What b_ reads from when it dials a_: the test's own sockets.
class StreamsByHand {
 public:
  StreamsByHand() : listener_(*rpc::Listener::bind("127.0.0.1:0")) {
    EXPECT_TRUE(listener_.listen());
  }
  std::string address() const { return listener_.address(); }

  // Answers each request for a stream; how many there were for one of messages.
  std::size_t accept() {
    bool out_of_descriptors = false;
    auto accepted = listener_.accept(out_of_descriptors);
    if (accepted.socket.is_open()) asked_.push_back(std::move(accepted.socket));
    for (rpc::Descriptor& one : asked_) answer(one);
    std::erase_if(asked_, [](const rpc::Descriptor& one) { return !one.is_open(); });
    return streams_.size();
  }

  void send(std::size_t stream, const raft::Message& message) {
    base::Rope encoded;
    encode_framed(message, encoded);
    write(streams_.at(stream), rpc::chunk_head(encoded.size()) + encoded.flatten() + "\r\n");
  }

 private:
  void answer(rpc::Descriptor& one) {
    std::array<char, 4096> request{};
    const ssize_t size = ::recv(one.get(), request.data(), request.size(), MSG_DONTWAIT);
    if (size <= 0) return;
    write(one, "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\n");
    const std::string_view text(request.data(), static_cast<std::size_t>(size));
    const bool has_messages = text.find("/raft/stream/message/") != std::string_view::npos;
    (has_messages ? streams_ : others_).push_back(std::move(one));
  }
  static void write(const rpc::Descriptor& to, const std::string& bytes) {
    EXPECT_EQ(::send(to.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(bytes.size()));
  }

  rpc::Listener listener_;
  std::vector<rpc::Descriptor> asked_, streams_, others_;
};

TEST_F(PeersTest, DialsASilentStreamAnewWhenItsWriterUsesThePipelineAndReadsTheOldOneToo) {
  StreamsByHand a;
  auto view = std::make_shared<cluster::View>();
  view->members = {{.id = a_.id, .name = "m", .peer_urls = {"http://" + a.address()}}, b_.member()};
  b_.peers.members_changed(view);
  turn_until([&] { return a.accept() == 1; });
  const auto post = [&] {
    base::Rope encoded;
    encode_framed(heartbeat(a_.id, b_.id, 9), encoded);
    EXPECT_EQ(
        ask(b_, "POST", "/raft", request_fields({kCluster, a_.id, {}}), encoded.flatten().substr(8))
            .status,
        204);
  };
  turn(20);
  post();
  turn(20);
  EXPECT_EQ(a.accept(), 1U) << "it was not silent for long";
  const auto silent_until = std::chrono::steady_clock::now() + std::chrono::milliseconds(600);
  turn_until([&] { return std::chrono::steady_clock::now() > silent_until; });
  post();
  turn_until([&] { return a.accept() == 2; });
  a.send(1, heartbeat(a_.id, b_.id, 10));
  turn_until([&] { return b_.received.size() == 3; });
  a.send(0, heartbeat(a_.id, b_.id, 11));
  turn_until([&] { return b_.received.size() == 4; });
  EXPECT_EQ(b_.received.back(), heartbeat(a_.id, b_.id, 11));
}

TEST_F(PeersTest, WhoeverDoesNotKnowAMemberAnswersWhereItsRecordSaysThatItIs) {
  auto view = std::make_shared<cluster::View>();
  view->members = {a_.member(), b_.member()};
  a_.peers.members_changed(view);
  a_.peers.send({heartbeat(a_.id, b_.id, 1)});
  turn_until([&] { return b_.received.size() == 1; });
  b_.peers.send({heartbeat(b_.id, a_.id, 2)});
  turn_until([&] { return a_.received.size() == 1; });
}

TEST_F(PeersTest, WhoIsNoKnownMemberIsAnsweredAtTheUrlsOfItsLastRequest) {
  base::Rope encoded;
  encode_framed(heartbeat(a_.id, b_.id, 1), encoded);
  const std::string message = encoded.flatten().substr(8);
  for (const std::string& url : {std::string("http://127.0.0.1:1"), a_.url}) {
    EXPECT_EQ(ask(b_, "POST", "/raft", request_fields({kCluster, a_.id, {url}}), message).status, 204);
  }
  b_.peers.send({heartbeat(b_.id, a_.id, 2)});
  turn_until([&] { return a_.received.size() == 1; });
}

TEST_F(PeersTest, ForIdsThatNobodyHasNothingIsCounted) {
  base::Rope encoded;
  encode_framed(heartbeat(MemberId(0x77), b_.id, 1), encoded);
  EXPECT_EQ(ask(b_, "POST", "/raft", request_fields({kCluster, a_.id, {}}), encoded.flatten().substr(8)).status, 204);
  EXPECT_LT(b_.counted("etcd_network_peer_received_bytes_total{From=\"77\"}"), 0);
}

TEST_F(PeersTest, CountsAMemberAsActiveWhoseStreamsGoOnThoughAPostHasFailed) {
  introduce({&a_, &b_});
  turn_until([&] { return a_.peers.active_since_ns(b_.id) != 0; });
  turn(20);
  base::CrashFs disk;
  const auto db = bolt::Db::open(disk, "/db", {.map_bytes = 16 << 20});
  ASSERT_TRUE(db) << describe(db.error());
  a_.peers.send_snapshot(
      {.message = {a_.id, b_.id, Term(3), raft::InstallSnapshot{}}, .db = (*db)->begin_read()});
  turn_until([&] { return a_.peers.active_since_ns(b_.id) == 0; });
  b_.peers.send({heartbeat(b_.id, a_.id, 1)});
  turn_until([&] { return a_.peers.active_since_ns(b_.id) != 0; });
}

TEST_F(PeersTest, AMemberThatIsGoneIsReportedUnreachable) {
  introduce({&a_, &b_});
  turn_until([&] { return a_.peers.active_since_ns(b_.id) != 0; });
  b_.peers.stop();
  b_.server.reset();
  turn_until([&] {
    a_.peers.send({heartbeat(a_.id, b_.id, 1)});
    return a_.unreachable > 0;
  });
  turn_until([&] { return a_.peers.active_since_ns(b_.id) == 0; });
}

TEST_F(PeersTest, AMemberWhoseProcessHasEndedIsReportedOnceAndAtOnce) {
  introduce({&a_, &b_});
  turn_until([&] { return a_.peers.active_since_ns(b_.id) != 0; });
  turn(20);
  EXPECT_TRUE(a_.gone.empty());
  const std::int64_t ended_ns = loop_.now_ns();
  b_.peers.stop();
  b_.server.reset();
  turn_until([&] { return !a_.gone.empty(); });
  EXPECT_LT(loop_.now_ns() - ended_ns, 50'000'000) << "before the next of the tries that come every 100 ms";
  turn(100);
  EXPECT_EQ(a_.gone, std::vector{b_.id}) << "and not again with each dial that fails";
}

TEST_F(PeersTest, AMemberWhoseProcessHasEndedIsReportedThoughMessagesAreRefusedBefore) {
  introduce({&a_, &b_});
  turn_until([&] { return a_.peers.active_since_ns(b_.id) != 0; });
  turn(20);
  b_.peers.stop();
  b_.server.reset();
  turn_until([&] {
    a_.peers.send({heartbeat(a_.id, b_.id, 1)});
    return !a_.gone.empty();
  });
}

TEST_F(PeersTest, AMemberThatStopsIsReportedThoughItsPortClosesLast) {
  introduce({&a_, &b_});
  turn_until([&] { return a_.peers.active_since_ns(b_.id) != 0; });
  b_.peers.stop();
  const std::int64_t closes_ns = loop_.now_ns() + 300'000'000;
  turn_until([&] { return loop_.now_ns() > closes_ns; });
  b_.server.reset();
  turn_until([&] { return !a_.gone.empty(); });
}

TEST_F(PeersTest, AStreamMayBeSilentForAsLongAsThisMemberAllows) {
  Rig hasty(loop_, MemberId(0xc), 50'000'000);
  introduce({&a_, &hasty});
  const auto has_lost_one = [](const Rig& rig) { return rig.metrics.text().find("etcd_network_peer_received_failures_total") != std::string::npos; };
  turn_until([&] { return has_lost_one(hasty); });
  EXPECT_FALSE(has_lost_one(a_));
}

TEST_F(PeersTest, ARequestFromAnotherClusterOrVersionIsRefused) {
  introduce({&a_, &b_});
  turn(5);
  const auto status_and_text = [&](const rpc::HttpFields& fields) {
    const Answer answer = ask(b_, "GET", "/raft/stream/message/a", fields);
    return std::to_string(answer.status) + " " + answer.body;
  };
  EXPECT_EQ(status_and_text(request_fields({ClusterId(0xdead), MemberId(0xa), {}})), "412 cluster ID mismatch\n");
  rpc::HttpFields old = request_fields({kCluster, MemberId(0xa), {}});
  old[1].second = "2.3.0";
  EXPECT_EQ(status_and_text(old), "412 incompatible version\n");
  rpc::HttpFields misdirected = request_fields({kCluster, MemberId(0xa), {}});
  misdirected.emplace_back("X-Raft-To", "c");
  EXPECT_EQ(status_and_text(misdirected), "412 to field mismatch\n");
  const Answer stranger = ask(b_, "GET", "/raft/stream/message/77", request_fields({kCluster, MemberId(0x77), {}}));
  EXPECT_EQ(stranger.status, 404);
  EXPECT_EQ(ask(b_, "GET", "/raft/stream/other/a", request_fields({kCluster, MemberId(0xa), {}})).status, 404);
}

TEST_F(PeersTest, ARemovedMemberIsToldSoAndItsMessagesGoNowhere) {
  introduce({&a_, &b_});
  turn_until([&] { return a_.peers.active_since_ns(b_.id) != 0; });
  auto without_a = std::make_shared<cluster::View>();
  without_a->members = {b_.member()};
  without_a->removed = {a_.id};
  b_.peers.members_changed(without_a);
  turn_until([&] { return a_.stops > 0; });
  EXPECT_EQ(a_.stops, 1);
  EXPECT_EQ(ask(b_, "GET", "/raft/stream/message/a", request_fields({kCluster, a_.id, {}})).status, 410);
  base::Rope encoded;
  encode_framed(heartbeat(a_.id, b_.id, 9), encoded);
  EXPECT_EQ(ask(b_, "POST", "/raft", request_fields({kCluster, a_.id, {}}), encoded.flatten().substr(8)).status, 403);
  EXPECT_TRUE(b_.received.empty());
}

TEST_F(PeersTest, AMessageToAnotherMemberIsDropped) {
  introduce({&a_, &b_});
  base::Rope encoded;
  encode_framed(heartbeat(a_.id, MemberId(0xc), 9), encoded);
  EXPECT_EQ(ask(b_, "POST", "/raft", request_fields({kCluster, a_.id, {}}), encoded.flatten().substr(8)).status, 412);
  EXPECT_TRUE(b_.received.empty());
}

TEST_F(PeersTest, AUrlThatLeadsToAnotherMemberStopsNobody) {
  introduce({&a_, &b_});
  const MemberId c(0xc);
  auto with_c = std::make_shared<cluster::View>();
  with_c->members = {a_.member(), b_.member(), {.id = c, .name = "c", .peer_urls = {b_.url}}};
  a_.peers.members_changed(with_c);
  turn_until([&] {
    a_.peers.send({heartbeat(a_.id, c, 1)});
    return a_.unreachable > 0;
  });
  turn(20);
  EXPECT_EQ(a_.stops, 0);
  EXPECT_TRUE(b_.received.empty());
}

TEST_F(PeersTest, OnlyA403ThatSaysSoMeansThatThisMemberWasRemoved) {
  Network network(loop_, [](Network::Job job) { job(); }, rpc::kSecond);
  Shared shared{network, {}, {}, base::null_logger(), PeerMetrics(nullptr)};
  const auto outcome = [&](std::string_view text) { return post_outcome(shared, b_.id, 403, text).error().code; };
  EXPECT_EQ(outcome(R"({"message":"cannot process message from removed member"})"), Errc::kMemberNotFound);
  EXPECT_EQ(outcome(R"({"message":"cannot process message to mismatch member"})"), Errc::kInvalid);
}

TEST_F(PeersTest, ASnapshotThatIsNoneOrCannotBeKeptIsRefusedAndRaftHearsNothing) {
  introduce({&a_, &b_});
  const rpc::HttpFields fields = request_fields({kCluster, a_.id, {}});
  EXPECT_EQ(ask(b_, "POST", "/raft/snapshot", fields, "short").status, 400);
  base::Rope wrong;
  encode_framed(heartbeat(a_.id, b_.id, 1), wrong);
  EXPECT_EQ(ask(b_, "POST", "/raft/snapshot", fields, wrong.flatten()).body, "wrong raft message type\n");
  raft::Snapshot snapshot{{}, {raft::ConfState{{a_.id, b_.id}, {}, {}, {}, false}, LogIndex(20), Term(3)}};
  base::Rope good;
  encode_framed({a_.id, b_.id, Term(3), raft::InstallSnapshot{snapshot}}, good);
  EXPECT_EQ(ask(b_, "POST", "/raft/snapshot", fields, good.flatten() + "db").status, 500);
  EXPECT_TRUE(b_.received.empty());
}

TEST_F(PeersTest, ASnapshotsSenderMayCloseItsSideBeforeTheAnswer) {
  introduce({&a_, &b_});
  b_.disk_hangs = true;
  rpc::testing::SocketClient sender(b_.url.substr(std::string("http://").size()));
  sender.send(snapshot_request("db"));
  turn(20);
  const std::size_t jobs = b_.file_jobs.size();
  EXPECT_GT(jobs, 0U);
  sender.end_output();
  turn(20);
  EXPECT_EQ(b_.file_jobs.size(), jobs) << "what is finished twice is gone the second time";
  b_.disk_hangs = false;
  for (Peers::Job& job : b_.file_jobs) job();
  turn(20);
}

// Otherwise it would have to send everything again.
TEST_F(PeersTest, RaftHearsOfAWholeSnapshotWhoseSenderIsLostMeanwhile) {
  introduce({&a_, &b_});
  base::CrashFs disk;
  const bolt::Options small{.map_bytes = 16 << 20};
  ASSERT_TRUE(bolt::Db::open(disk, "/db", small) && disk.make_directory("/snap"));
  rpc::testing::SocketClient sender(b_.url.substr(std::string("http://").size()));
  b_.receiver = [&] {
    return node::SnapshotReceiver::begin(
        disk,
        {.snap_folder = "/snap",
         .db = small,
         .load = [](const bolt::ReadTx&) { return apply::StateMachine::StatePtr(); },
         .wanted =
             [&](LogIndex) {
               sender.break_off();
               turn(20);
               return true;
             }},
        {}, base::system_clock());
  };
  b_.disk_hangs = true;
  sender.send(snapshot_request(disk.contents("/db")));
  for (int i = 0; i < 10; ++i) {
    turn(20);
    for (Peers::Job& job : std::exchange(b_.file_jobs, {})) job();
  }
  EXPECT_FALSE(sender.is_open());
  EXPECT_EQ(b_.received.size(), 1U);
}

class PeersClock : public base::Clock {
 public:
  std::int64_t monotonic_ns() override { return now_ns; }
  std::int64_t wall_ns() override { return now_ns; }

  std::int64_t now_ns = rpc::kSecond;
};

// The system of a process that stands still goes on taking its connections, and bytes for them until its buffers are full.
TEST(PeersSnapshot, OneThatDoesNotGoOnIsGivenUpAfterAWhile) {
  PeersClock clock;
  rpc::Loop loop(clock), never_turned(clock);
  base::CrashFs disk;
  const auto db = bolt::Db::open(disk, "/db", {.map_bytes = 16 << 20});
  ASSERT_TRUE(db) << describe(db.error());
  Rig leader(loop, MemberId(0xa)), follower(never_turned, MemberId(0xb));
  auto view = std::make_shared<cluster::View>();
  view->members = {leader.member(), follower.member()};
  leader.peers.members_changed(view);
  const raft::Snapshot snapshot{{}, {raft::ConfState{{leader.id, follower.id}, {}, {}, {}, false}, LogIndex(20), Term(3)}};
  leader.peers.send_snapshot({.message = {leader.id, follower.id, Term(3), raft::InstallSnapshot{snapshot}}, .db = (*db)->begin_read()});
  const auto pass = [&](std::int64_t ns) {
    clock.now_ns += ns;
    for (int i = 0; i < 20; ++i) loop.run_once(1);
  };
  pass(0);
  pass(25 * rpc::kSecond);
  EXPECT_TRUE(leader.snapshots_sent.empty());
  pass(10 * rpc::kSecond);
  EXPECT_EQ(leader.snapshots_sent, std::vector{false});
}

// It was refused one before, which says nothing about its streams.
TEST(PeersSnapshot, HasTimeToBeSyncedWhileTheStreamsAreAlive) {
  PeersClock clock;
  rpc::Loop loop(clock);
  base::CrashFs disk;
  const auto db = bolt::Db::open(disk, "/db", {.map_bytes = 256 << 20});
  ASSERT_TRUE(db) << describe(db.error());
  auto tx = (*db)->begin_write();
  ASSERT_TRUE(tx);
  const auto bucket = tx->create_bucket_if_missing("b");
  ASSERT_TRUE(bucket && (*bucket)->put("k", std::string(96 << 20, 'x')) && tx->commit());
  Rig leader(loop, MemberId(0xa)), follower(loop, MemberId(0xb));
  auto view = std::make_shared<cluster::View>();
  view->members = {leader.member(), follower.member()};
  leader.peers.members_changed(view);
  follower.peers.members_changed(view);
  const auto pass = [&](int seconds) {
    for (int i = 0; i < 4 * seconds; ++i) {
      clock.now_ns += rpc::kSecond / 4;
      for (int turn = 0; turn < 10; ++turn) loop.run_once(1);
    }
  };
  const auto send = [&] {
    const raft::Snapshot snapshot{
        {}, {raft::ConfState{{leader.id, follower.id}, {}, {}, {}, false}, LogIndex(20), Term(3)}};
    leader.peers.send_snapshot(
        {.message = {leader.id, follower.id, Term(3), raft::InstallSnapshot{snapshot}},
         .db = (*db)->begin_read()});
  };
  pass(1);
  send();
  pass(3);
  ASSERT_EQ(leader.snapshots_sent, std::vector{false});
  follower.disk_hangs = true;
  send();
  for (int step = 0; step < 400; ++step) {  // The window opens, and the buffers fill.
    clock.now_ns += rpc::kSecond / 400;
    for (int turn = 0; turn < 4; ++turn) loop.run_once(1);
  }
  pass(35);
  EXPECT_EQ(leader.snapshots_sent.size(), 1U) << "96 MiB may take six seconds more than 30";
  pass(8);
  EXPECT_EQ(leader.snapshots_sent.size(), 2U);
  follower.disk_hangs = false;
  for (Peers::Job& job : follower.file_jobs) job();
  pass(1);
}

// Returns whether two members that were suspended together have closed a stream afterwards.
bool lose_streams_in_a_pause(PeersClock& host, base::Clock& clock) {
  rpc::Loop loop(clock);
  Rig a(loop, MemberId(0xa));
  Rig b(loop, MemberId(0xb));
  auto view = std::make_shared<cluster::View>();
  view->members = {a.member(), b.member()};
  a.peers.members_changed(view);
  b.peers.members_changed(view);
  const auto turn = [&] {
    for (int i = 0; i < 40; ++i, host.now_ns += 10'000'000) loop.run_once(1);
  };
  turn();
  EXPECT_TRUE(a.log.has("established TCP streaming connection"));
  host.now_ns += 60 * rpc::kSecond;
  turn();
  return a.log.has("lost TCP streaming connection") || b.log.has("lost TCP streaming connection");
}

TEST(PeersPause, KeepsStreamsThatWereSilentWhileTheProcessDidNotRun) {
  PeersClock host;
  EXPECT_TRUE(lose_streams_in_a_pause(host, host));
  base::RunningClock running(host);
  EXPECT_FALSE(lose_streams_in_a_pause(host, running));
}

TEST(PeersProbes, AProbeThatHasToConnectFirstMeasuresNoRoundTrip) {
  PeersClock clock;
  rpc::Loop loop(clock);
  Rig a(loop, MemberId(0xa)), b(loop, MemberId(0xb));
  auto view = std::make_shared<cluster::View>();
  view->members = {a.member(), b.member()};
  a.peers.members_changed(view);
  b.peers.members_changed(view);
  const auto pass = [&](std::int64_t ns) {
    clock.now_ns += ns;
    for (int i = 0; i < 50; ++i) loop.run_once(1);
  };
  pass(0);
  for (int probes = 0; probes < 3; ++probes) pass(4 * rpc::kSecond + 100'000'000);
  EXPECT_EQ(a.counted("etcd_network_peer_round_trip_time_seconds_count{To=\"b\"}"), 2);
}

TEST(PeersProbes, WarnOfClocksThatDiffer) {
  for (const std::int64_t drift_s : {0, 5, -5}) {
    PeersClock clock, other_clock;
    clock.now_ns = 100 * rpc::kSecond;
    other_clock.now_ns = clock.now_ns + drift_s * rpc::kSecond;
    rpc::Loop loop(clock), other_loop(other_clock);
    Rig a(loop, MemberId(0xa)), b(other_loop, MemberId(0xb));
    auto view = std::make_shared<cluster::View>();
    view->members = {a.member(), b.member()};
    a.peers.members_changed(view);
    for (int probes = 0; probes < 4; ++probes) {
      clock.now_ns += 4 * rpc::kSecond + 100'000'000;
      other_clock.now_ns += 4 * rpc::kSecond + 100'000'000;
      for (int i = 0; i < 50; ++i) {
        loop.run_once(1);
        other_loop.run_once(1);
      }
    }
    EXPECT_EQ(a.log.count("prober found high clock drift"), drift_s == 0 ? 0U : 1U) << drift_s;
  }
}

TEST_F(PeersTest, ProbesAreAnswered) {
  const Answer answer = ask(b_, "GET", "/raft/probing", {});
  EXPECT_EQ(answer.status, 200);
  EXPECT_TRUE(answer.body.starts_with("{\"OK\":true,\"Now\":\"20")) << answer.body;
}

}  // namespace
}  // namespace etcd::peer
