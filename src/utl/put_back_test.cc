// Against a server that keeps a few keys in a map; tests/compat/run.sh s3 has a real one.
#include "utl/put_back.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>
#include <thread>

#include "client/testing/fake_etcd.h"
#include "kube/testing/objects.h"

namespace etcd::utl {
namespace {

using client::KeyValue;
using kube::testing::protobuf_object;

class PutBackTest : public ::testing::Test {
 protected:
  PutBackTest() {
    etcd_.on<client::TxnRequest>([this](const client::TxnRequest& request, const rpc::Metadata&) {
      EXPECT_LE(request.success.size(), 128u);
      if (answers_left_-- == 0) return client::testing::refuse(rpc::GrpcCode::kInternal, "broken");
      const client::TxnResponse response = execute(request);
      if (after_next_) std::exchange(after_next_, {})();
      return client::testing::answer_with(response);
    });
    etcd_.on<client::RangeRequest>([this](const client::RangeRequest& range, const rpc::Metadata&) {
      if (range_refusal_) return *range_refusal_;
      return client::testing::answer_with(range.keys_only ? read_page(range.key) : read(range.key));
    });
    client_ = *client::Client::open(loop_, {.endpoints = {etcd_.start()}});
  }

  client::RangeResponse read(const std::string& key) {
    client::RangeResponse response;
    if (const auto found = keys_.find(key); found != keys_.end()) response.kvs = {found->second};
    return response;
  }
  client::RangeResponse read_page(const std::string& from) {
    client::RangeResponse response;
    const auto found = keys_.lower_bound(from);
    response.more = found != keys_.end();
    if (response.more) response.kvs = {found->second};
    return response;
  }
  // As in etcd, all puts of a transaction get one revision.
  client::TxnResponse execute(const client::TxnRequest& request) {
    client::TxnResponse response;
    for (const client::Compare& compare : request.compare) {
      const auto kvs = read(compare.key).kvs;
      if ((kvs.empty() ? 0 : kvs.front().mod_revision) != compare.number) return response;
    }
    response.succeeded = true;
    const std::int64_t revision = revision_ + 1;
    for (const client::RequestOp& operation : request.success) {
      client::ResponseOp& result = response.responses.emplace_back();
      if (operation.request_range) result.response_range = read(operation.request_range->key);
      if (const auto& put = operation.request_put)
        keys_[put->key] = {
            .key = put->key, .mod_revision = revision_ = revision, .value = put->value};
    }
    return response;
  }
  void write(const std::string& key, const std::string& value) {
    keys_[key] = {.key = key, .mod_revision = ++revision_, .value = value};
  }

  PutBackCounts run(const std::vector<KeyValue>& past, const PutBackOptions& options) {
    differences_.clear();
    const auto counts = put_back(*client_, past, options, [&](const Difference& found) {
      differences_ +=
          (found.state == KeyState::kMissing ? "-" : "~") + std::string(found.key) + " ";
    });
    EXPECT_TRUE(counts);
    return counts.value_or(PutBackCounts{});
  }

  client::EventLoop loop_;
  client::testing::FakeEtcd etcd_{loop_};
  std::unique_ptr<client::Client> client_;
  std::map<std::string, KeyValue> keys_;
  std::int64_t revision_ = 0;
  int answers_left_ = -1;  // The transaction after so many answers fails.
  std::string differences_;
  std::optional<client::testing::UnaryAnswer> range_refusal_;
  std::function<void()> after_next_;  // called once, after the next transaction
};

const std::vector<KeyValue> kPast = {
    {.key = "b", .value = "1"}, {.key = "a", .value = "1"}, {.key = "c", .value = "1"}};

TEST_F(PutBackTest, OnlyComparesUnlessItIsToldToWrite) {
  write("a", "1");
  write("c", "2");
  const PutBackCounts counts = run(kPast, {});
  EXPECT_EQ(differences_, "-b ~c ");
  EXPECT_EQ(counts.missing, 1u);
  EXPECT_EQ(counts.changed, 1u);
  EXPECT_EQ(counts.written, 0u);
  EXPECT_EQ(revision_, 2);
}

TEST_F(PutBackTest, WritesMissingKeysAndOnRequestChangedOnes) {
  write("c", "2");
  EXPECT_EQ(run(kPast, {.writes = true}).written, 2u);
  EXPECT_LT(keys_["b"].mod_revision, keys_["a"].mod_revision) << "not in the order of the past";
  EXPECT_EQ(keys_["c"].value, "2");
  EXPECT_EQ(run(kPast, {.writes = true, .overwrites = true}).written, 1u);
  EXPECT_EQ(keys_["c"].value, "1");
  EXPECT_EQ(run(kPast, {.writes = true, .overwrites = true}).written, 0u);
}

TEST_F(PutBackTest, LeavesKeysAloneThatOthersWriteMeanwhile) {
  write("c", "2");
  after_next_ = [this] {
    write("a", "new");
    write("c", "new");
  };
  const PutBackCounts counts = run(kPast, {.writes = true, .overwrites = true});
  EXPECT_EQ(counts.written, 1u);
  EXPECT_EQ(counts.overtaken, 2u);
  EXPECT_EQ(keys_["a"].value + keys_["c"].value, "newnew");
}

TEST_F(PutBackTest, GivesEachOfManyAndLargeKeysARevisionOfItsOwn) {
  std::vector<KeyValue> past;
  for (int i = 0; i < 1200; ++i) past.push_back({.key = std::to_string(i), .value = "x"});
  for (int i = 0; i < 4; ++i)
    past.push_back({.key = "large" + std::to_string(i), .value = std::string(600'000, 'x')});
  EXPECT_EQ(run(past, {.writes = true}).written, past.size());
  EXPECT_EQ(keys_.size(), past.size());
  EXPECT_EQ(static_cast<std::size_t>(revision_), past.size());
}

constexpr const char* kTeam = "/registry/namespaces/team";
constexpr const char* kPod = "/registry/pods/team/a";
constexpr const char* kSet = "/registry/statefulsets/team/pg";
constexpr const char* kClaim = "/registry/persistentvolumeclaims/team/data";
constexpr const char* kDisk = "/registry/persistentvolumes/disk";

std::vector<KeyValue> past_namespace() {
  return {{.key = kTeam, .value = protobuf_object({"team"})},
          {.key = kPod, .value = protobuf_object({"pod", {{.uid = "set"}}})},
          {.key = kSet, .value = protobuf_object({"set"})}};
}

TEST_F(PutBackTest, WritesOwnersFirstAndTheNamespaceLast) {
  EXPECT_EQ(run(past_namespace(), {.writes = true, .cache_pause = {}}).written, 3u);
  EXPECT_EQ(keys_[kSet].mod_revision, 1);
  EXPECT_EQ(keys_[kPod].mod_revision, 2);
  EXPECT_EQ(keys_[kTeam].mod_revision, 3);
}

TEST_F(PutBackTest, WritesNoNamespaceAfterAnInterruptedPause) {
  std::thread user([this] {
    std::this_thread::sleep_for(std::chrono::milliseconds(200));
    loop_.interrupt();
  });
  const PutBackOptions options{.writes = true, .cache_pause = std::chrono::minutes(1)};
  EXPECT_FALSE(put_back(*client_, past_namespace(), options, [](const Difference&) {}));
  user.join();
  EXPECT_FALSE(keys_.contains(kTeam));
}

TEST_F(PutBackTest, RefusesWhileTheNamespaceTerminates) {
  write(kTeam, protobuf_object({"team", {}, true}));
  EXPECT_EQ(run(past_namespace(), {.writes = true, .overwrites = true, .cache_pause = {}}).skipped,
            3u);
  EXPECT_EQ(revision_, 1);
  EXPECT_EQ(run(past_namespace(), {}).missing, 2u);
}

std::vector<KeyValue> past_volume() {
  return {
      {.key = kDisk, .value = kube::testing::protobuf_volume({"Delete", "team", "data", "claim"})},
      {.key = kClaim, .value = protobuf_object({"claim", {{"set", "pg"}}})}};
}

TEST_F(PutBackTest, FindsTheOwnerOfAClaimOutsideOfTheSelection) {
  write("/registry/services/specs/team/pg", protobuf_object({"service"}));
  write(kSet, protobuf_object({"recreated"}));
  EXPECT_EQ(run(past_volume(), {}).skipped, 1u);
  write(kSet, protobuf_object({"set"}));
  EXPECT_EQ(run(past_volume(), {}).skipped, 0u);
  EXPECT_EQ(run(past_volume(), {.writes = true, .cache_pause = {}}).written, 2u);
  EXPECT_LT(keys_[kClaim].mod_revision, keys_[kDisk].mod_revision);
}

TEST_F(PutBackTest, WritesNoVolumeWhoseClaimItCannotRead) {
  write(kSet, protobuf_object({"set"}));
  const PutBackOptions options{.writes = true, .cache_pause = {}};
  range_refusal_ =
      client::testing::refuse(rpc::GrpcCode::kPermissionDenied, "etcdserver: permission denied");
  EXPECT_EQ(run(past_volume(), options).skipped, 1u);
  range_refusal_ = client::testing::refuse(rpc::GrpcCode::kInternal, "broken");
  EXPECT_FALSE(put_back(*client_, past_volume(), options, [](const Difference&) {}));
  EXPECT_FALSE(keys_.contains(kDisk));
}

TEST_F(PutBackTest, FindsATerminatingNamespaceBelowAnotherRoot) {
  const std::string team = protobuf_object({"team"}), pod = protobuf_object({"pod"});
  for (const std::string root : {"/one/", "/two/levels/"})
    write(root + "namespaces/team", protobuf_object({"team", {}, true}));
  const std::vector<KeyValue> past = {{.key = "/one/pods/team/a", .value = pod},
                                      {.key = "/two/levels/pods/team/a", .value = pod},
                                      {.key = "/two/levels/namespaces/team", .value = team}};
  EXPECT_EQ(run(past, {.writes = true, .overwrites = true, .cache_pause = {}}).skipped, 3u);
  EXPECT_EQ(revision_, 2);
}

TEST_F(PutBackTest, SkipsAVolumeWhoseClaimIsRecreatedMeanwhile) {
  write(kSet, protobuf_object({"set"}));
  after_next_ = [this] { write(kClaim, protobuf_object({"recreated"})); };
  EXPECT_EQ(run(past_volume(), {.writes = true, .cache_pause = {}}).skipped, 1u);
  EXPECT_FALSE(keys_.contains(kDisk));
}

TEST_F(PutBackTest, FailsIfAComparisonOrAWriteFails) {
  for (const int answers : {0, 1}) {
    answers_left_ = answers;
    EXPECT_FALSE(put_back(*client_, {kPast[0]}, {.writes = true}, [](const Difference&) {}));
    EXPECT_TRUE(keys_.empty());
  }
}

}  // namespace
}  // namespace etcd::utl
