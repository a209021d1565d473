#include "policy/witness/witness.h"

#include <gtest/gtest.h>

#include "policy/testing/witness_rig.h"

namespace etcd::policy::witness_testing {
namespace {

TEST(Witness, AnswersOnlyItsPartner) {
  WitnessRig rig;
  Witness witness(rig.member, rig.retirement);
  rig.single->settle();
  const auto status_of = [&](const std::string& body) {
    int status = 0;
    witness.serve(body, [&](const node::PeerResponse& response) { status = response.status; });
    rig.single->settle();
    return status;
  };
  const ClusterId cluster = rig.member.cluster_id;
  EXPECT_EQ(status_of("{"), 400);
  EXPECT_EQ(status_of(witness_request_json({ClusterId(1), kPartner, rig.member.id})), 412);
  EXPECT_EQ(status_of(witness_request_json({cluster, kPartner, MemberId(1)})), 412);
  EXPECT_EQ(status_of(witness_request_json({cluster, MemberId(1), rig.member.id})), 412);
  EXPECT_EQ(status_of(witness_request_json({cluster, kPartner, rig.member.id})), 200);
}

TEST(Witness, DoesNotDenyThePairBeforeItsFirstStep) {
  WitnessRig rig;
  Witness witness(rig.member, rig.retirement);
  int status = 0;
  witness.serve(witness_request_json({rig.member.cluster_id, kPartner, rig.member.id}),
                [&](const node::PeerResponse& response) { status = response.status; });
  rig.single->settle();
  EXPECT_EQ(status, 503);
}

}  // namespace
}  // namespace etcd::policy::witness_testing
