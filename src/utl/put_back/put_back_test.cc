// Against a server that keeps a few keys in a map; tests/e2e/archive has a real one.
#include "utl/put_back/put_back.h"

#include <gtest/gtest.h>

#include <map>
#include <optional>

#include "client/testing/fake_etcd.h"
#include "kube/testing/objects.h"

namespace etcd::utl {
namespace {

using client::KeyValue;
using kube::testing::protobuf_object;
using kube::testing::protobuf_volume;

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
      return client::testing::answer_with(read(range.key, range.range_end));
    });
    client_ = *client::Client::open(loop_, {.endpoints = {etcd_.start()}});
  }

  client::RangeResponse read(const std::string& key, const std::string& end = {}) {
    client::RangeResponse response;
    for (auto at = keys_.lower_bound(key); at != keys_.end(); ++at) {
      if (end.empty() ? at->first != key : end[0] != '\0' && at->first >= end) break;
      response.kvs.push_back(at->second);
    }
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
      if (const auto& range = operation.request_range)
        result.response_range = read(range->key, range->range_end);
      if (const auto& put = operation.request_put)
        keys_[put->key] = {
            .key = put->key, .mod_revision = revision_ = revision, .value = put->value};
      if (operation.request_put && after_put_) std::exchange(after_put_, {})();
    }
    return response;
  }
  void write(const std::string& key, const std::string& value) {
    keys_[key] = {.key = key, .mod_revision = ++revision_, .value = value};
  }

  static PastKeys keys_of(std::vector<KeyValue> all) {
    PastKeys keys;
    for (std::int64_t revision = 0; KeyValue & kv : all) {
      kv.create_revision = ++revision;
      EXPECT_TRUE(keys.put(kv));
    }
    return keys;
  }
  Result<PutBackCounts> attempt(const std::vector<KeyValue>& past, PutBackOptions options) {
    differences_.clear();
    reasons_.clear();
    advice_.clear();
    options.target.observation = {};
    const auto note = [&](const Difference& found) {
      differences_ +=
          (found.state == KeyState::kMissing ? "-" : "~") + std::string(found.key) + " ";
      if (found.skipped) reasons_[std::string(found.key)] = *found.skipped;
    };
    const auto advise = [&](const VolumeAdvice& one) { advice_ += one.name + ":" + one.policy; };
    const auto search = [&](const KeySelection&) { return keys_of(unselected_); };
    return put_back(*client_, {keys_of(past), {{""}}, search}, options, {note, advise});
  }
  PutBackCounts run(const std::vector<KeyValue>& past, const PutBackOptions& options) {
    const auto counts = attempt(past, options);
    EXPECT_TRUE(counts) << describe(counts.error());
    return counts.value_or(PutBackCounts{});
  }

  client::EventLoop loop_;
  client::testing::FakeEtcd etcd_{loop_};
  std::unique_ptr<client::Client> client_;
  std::map<std::string, KeyValue> keys_;
  std::int64_t revision_ = 0;
  int answers_left_ = -1;  // The transaction after so many answers fails.
  std::string differences_, advice_;
  std::map<std::string, std::string> reasons_;
  std::vector<KeyValue> unselected_;  // The source has these keys, too.
  std::function<void()> after_put_;   // It is called once.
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
constexpr const char* kTenant = "/registry/example.com/tenants/shop";
constexpr const char* kPod = "/registry/pods/team/a";
constexpr const char* kSet = "/registry/statefulsets/team/pg";
constexpr const char* kClaim = "/registry/persistentvolumeclaims/team/data";
constexpr const char* kDisk = "/registry/persistentvolumes/disk";
constexpr const char* kLease = "/registry/leases/kube-system/kube-controller-manager";
constexpr PutBackOptions kWrites{.writes = true};
constexpr PutBackOptions kOverwrites{.writes = true, .overwrites = true};

std::vector<KeyValue> past_namespace() {
  return {{.key = kDisk, .value = protobuf_volume("Delete", "claim")},
          {.key = kPod, .value = protobuf_object({"pod", {{"set", "pg", "StatefulSet"}}})},
          {.key = kSet, .value = protobuf_object({"set"})},
          {.key = kClaim, .value = protobuf_object({"claim"})},
          {.key = kTeam, .value = protobuf_object({"team", {{"tenant", "shop", "Tenant"}}})}};
}

TEST_F(PutBackTest, WritesOwnersAndTheNamespaceFirstAndVolumesLast) {
  write(kTenant, protobuf_object({"tenant"}));
  EXPECT_EQ(run(past_namespace(), kWrites).written, 5u);
  for (std::int64_t revision = 1; const char* key : {kTeam, kSet, kClaim, kPod, kDisk})
    EXPECT_EQ(keys_[key].mod_revision, ++revision) << key;
  EXPECT_EQ(keys_[kDisk].value, protobuf_volume("Retain", "claim"));
  EXPECT_EQ(advice_, "disk:Delete");
  EXPECT_EQ(run(past_namespace(), kOverwrites).changed, 0u);
}

TEST_F(PutBackTest, SkipsAllThatHangsOnAnOwnerThatIsGone) {
  unselected_ = {{.key = kTenant, .value = protobuf_object({"tenant"})}};
  const std::string subject = std::string("the owner ") + kTenant;
  for (const auto& [live, problem] :
       {std::pair(std::string(), " is missing"),
        std::pair(protobuf_object({"new"}), " has another UID"),
        std::pair(protobuf_object({"tenant", {}, true}), " is still terminating"),
        std::pair(std::string("k8s:enc:"), " is unreadable")}) {
    keys_.clear();
    if (!live.empty()) write(kTenant, live);
    EXPECT_EQ(run(past_namespace(), kWrites).skipped, 4u);
    EXPECT_EQ(reasons_[kTeam], subject + problem);
    EXPECT_EQ(advice_, "disk:") << "the old policy would erase the disk";
  }
  EXPECT_EQ(run(past_namespace(), {.writes = true, .allows_unreadable = true}).written, 4u);
}

TEST_F(PutBackTest, WritesObjectsThatOwnEachOther) {
  const std::vector<KeyValue> past = {
      {.key = kPod, .value = protobuf_object({"pod", {{"set", "pg"}}})},
      {.key = kSet, .value = protobuf_object({"set", {{"pod", "a"}}})}};
  EXPECT_EQ(run({past[0]}, kWrites).skipped, 1u);
  EXPECT_EQ(run(past, kWrites).written, 2u);
}

TEST_F(PutBackTest, NeedsANamespaceOnlyIfTheSourceHasIt) {
  const std::vector<KeyValue> past = {{.key = kSet, .value = protobuf_object({"set"})}};
  EXPECT_EQ(run(past, {}).skipped, 0u);
  unselected_ = {{.key = kTeam, .value = protobuf_object({"team"})}};
  EXPECT_EQ(run(past, {}).skipped, 1u);
  write(kTeam, protobuf_object({"recreated"}));
  EXPECT_EQ(run(past, {}).skipped, 0u);
}

TEST_F(PutBackTest, FindsATerminatingNamespaceBelowAnotherRoot) {
  const std::string team = protobuf_object({"team"}), pod = protobuf_object({"pod"});
  for (const std::string root : {"/one/", "/two/levels/"})
    write(root + "namespaces/team", protobuf_object({"team", {}, true}));
  const std::vector<KeyValue> past = {{.key = "/one/pods/team/a", .value = pod},
                                      {.key = "/two/levels/pods/team/a", .value = pod},
                                      {.key = "/two/levels/namespaces/team", .value = team}};
  EXPECT_EQ(run(past, kOverwrites).skipped, 3u);
  EXPECT_EQ(revision_, 2);
}

TEST_F(PutBackTest, SkipsATerminatingVersionAndARecreatedObject) {
  write(kClaim, protobuf_object({"new"}));
  const std::vector<KeyValue> past = {{.key = kTeam, .value = protobuf_object({"team", {}, true})},
                                      {.key = kClaim, .value = protobuf_object({"old"})}};
  for (const PutBackOptions& options : {kWrites, kOverwrites})
    EXPECT_EQ(run(past, options).skipped, 2u);
}

TEST_F(PutBackTest, WritesOnlyHarmlessUnreadableObjectsWithoutConsent) {
  std::vector<KeyValue> past;
  for (const char* key : {kDisk, kClaim, kTeam, kSet, "/registry/secrets/other/a"})
    past.push_back({.key = key, .value = "k8s:enc:old"});
  write(kSet, "k8s:enc:new");
  EXPECT_EQ(run(past, kOverwrites).written, 1u);
  EXPECT_EQ(run(past, {.writes = true, .overwrites = true, .allows_unreadable = true}).written, 2u);
  EXPECT_FALSE(keys_.contains(kDisk));
  EXPECT_EQ(keys_[kSet].value, "k8s:enc:new");
}

TEST_F(PutBackTest, LeavesAVolumeToItsNewClaim) {
  write(kDisk, protobuf_volume("Retain", "new"));
  EXPECT_EQ(run({past_namespace().front()}, kOverwrites).skipped, 1u);
}

TEST_F(PutBackTest, NamesALiveVolumeThatItsClaimDoesNotProtect) {
  const std::vector<KeyValue> past = {{.key = kSet, .value = protobuf_object({"set"})}};
  write(kDisk, protobuf_volume("Delete", "claim"));
  for (const auto& [claim, advice] :
       {std::pair(std::string(), "disk:Retain"), std::pair(protobuf_object({"new"}), "disk:Retain"),
        std::pair(protobuf_object({"claim", {}, true}), "disk:Retain"),
        std::pair(protobuf_object({"claim"}), "")}) {
    if (!claim.empty()) write(kClaim, claim);
    run(past, {});
    EXPECT_EQ(advice_, advice);
  }
}

TEST_F(PutBackTest, NamesALiveVolumeWhoseUnreadableClaimOrNamespaceHasChanged) {
  const std::vector<KeyValue> past = {{.key = kTeam, .value = "k8s:enc:old"},
                                      {.key = kClaim, .value = "k8s:enc:old"},
                                      {.key = kSet, .value = protobuf_object({"set"})}};
  for (const std::string& volume : {protobuf_volume("Delete", "claim"), std::string("k8s:enc:")}) {
    for (const std::string_view changed : {"", kTeam, kClaim}) {
      write(kDisk, volume);
      for (const char* key : {kTeam, kClaim})
        write(key, key == changed ? "k8s:enc:new" : "k8s:enc:old");
      run(past, {});
      EXPECT_EQ(advice_, changed.empty() ? "" : "disk:Retain") << changed;
    }
  }
}

TEST_F(PutBackTest, StopsWhenAControllerStarts) {
  for (const bool has_lease : {false, true}) {
    keys_.clear();
    write(kTenant, protobuf_object({"tenant"}));
    if (has_lease) write(kLease, "k8s:enc:");
    after_put_ = [this] { write(kLease, "k8s:enc:"); };
    const auto counts = attempt(past_namespace(), kWrites);
    ASSERT_FALSE(counts);
    EXPECT_TRUE(counts.error().detail.starts_with("interrupted: kube-controller-manager"));
    EXPECT_EQ(keys_.size(), 3u);
  }
}

TEST_F(PutBackTest, WritesNoDependentOfAnOwnerThatIsRecreatedMeanwhile) {
  write(kTenant, protobuf_object({"tenant"}));
  after_put_ = [this] { write(kSet, protobuf_object({"recreated"})); };
  EXPECT_FALSE(attempt(past_namespace(), kWrites));
  EXPECT_FALSE(keys_.contains(kPod));
}

TEST_F(PutBackTest, TakesAnOwnerThatItMayNotReadForMissing) {
  write(kTenant, protobuf_object({"tenant"}));
  range_refusal_ =
      client::testing::refuse(rpc::GrpcCode::kPermissionDenied, "etcdserver: permission denied");
  EXPECT_EQ(run(past_namespace(), {}).skipped, 4u);
  range_refusal_ = client::testing::refuse(rpc::GrpcCode::kInternal, "broken");
  EXPECT_FALSE(attempt(past_namespace(), {}));
}

TEST_F(PutBackTest, FailsIfAComparisonOrAWriteFails) {
  for (const int answers : {0, 1}) {
    answers_left_ = answers;
    EXPECT_FALSE(attempt({kPast[0]}, kWrites));
    EXPECT_TRUE(keys_.empty());
  }
}

}  // namespace
}  // namespace etcd::utl
