#include "node/proposer.h"

#include <gtest/gtest.h>

#include <optional>

namespace etcd::node {
namespace {

// Why a Put of these bytes does not enter, where the limit is so high; nothing: it does.
std::optional<Errc> refusal(const std::string& request, const auth::Identity& who, std::size_t max_request_bytes) {
  const ProposalLimits limits{.max_request_bytes = max_request_bytes};
  RequestIds ids(MemberId(0xa1), 1'700'000'000'000'000'000);
  Waiters waiters;
  Board board;
  Wakeup wakeup;
  Inbox<ReplicaInput> replica(wakeup);
  RaftProposer proposer({limits, ids, waiters, board, replica, base::system_clock()});
  std::optional<Errc> refused;
  proposer.propose({.kind = RequestKind::kPut,
                    .request = base::SharedBytes(request),
                    .done = [&](const Result<base::Rope>& response) { refused = response.error().code; },
                    .who = who});
  return refused;
}

TEST(RaftProposer, TheLimitOfARequestIsThatOfItsEntryWithWhoAsksForIt) {
  const std::string request = "\x12\xe8\x07" + std::string(1000, 'x');  // a value
  const auth::Identity alice{"alice", 12};
  const std::uint64_t id = RequestIds(MemberId(0xa1), 1'700'000'000'000'000'000).next();
  const std::size_t bytes = apply::encode_internal(id, alice, RequestKind::kPut, request).size();
  ASSERT_GT(bytes, request.size() + alice.name.size());
  EXPECT_EQ(refusal(request, alice, bytes), std::nullopt);
  EXPECT_EQ(refusal(request, alice, bytes - 1), Errc::kRequestTooLarge);
  EXPECT_EQ(refusal(request, {}, bytes - 1), std::nullopt) << "nobody's is shorter";
}

TEST(RaftProposer, ProposesTheCanonicalEncoding) {
  const ProposalLimits limits;
  RequestIds ids(MemberId(0xa1), 0);
  Waiters waiters;
  Board board;
  Wakeup wakeup;
  Inbox<ReplicaInput> replica(wakeup);
  RaftProposer proposer({limits, ids, waiters, board, replica, base::system_clock()});
  const std::string key = "\x0a\x01k";
  const std::string empty_range_end("\x12\x00", 2);
  proposer.propose({.kind = RequestKind::kDeleteRange,
                    .request = base::SharedBytes(key + empty_range_end),
                    .done = {}});
  proposer.submit();
  std::vector<ReplicaInput> inputs;
  replica.drain(inputs);
  const Proposed& proposed = std::get<ProposedBatch>(inputs.at(0)).entries.at(0);
  EXPECT_EQ(proposed.entry.view(),
            apply::encode_internal(proposed.id, RequestKind::kDeleteRange, key));
}

TEST(RaftProposer, RefusesAMalformedRequest) {
  EXPECT_EQ(refusal("\x0a\x05k", {}, 1000), Errc::kInvalid);
}

}  // namespace
}  // namespace etcd::node
