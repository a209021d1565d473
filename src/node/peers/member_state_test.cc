#include "node/peers/member_state.h"

#include <gtest/gtest.h>

namespace etcd::node {
namespace {

TEST(MemberStatePage, CarriesTheWitnessAndTheLimitOfLearners) {
  for (const auto& [state, field] :
       {std::pair{MemberState{.has_witness = true}, R"("hasWitness":true)"},
        {MemberState{.is_alone = true}, R"("isAlone":true)"},
        {MemberState{.lacks_usable_ticket = true}, R"("lacksUsableTicket":true)"},
        {MemberState{.is_rolled_back = true}, R"("isRolledBack":true)"},
        {MemberState{.max_learners = 3}, R"("maxLearners":3)"}}) {
    const std::string json = member_state_json(state);
    EXPECT_TRUE(json.ends_with(std::string(R"("digests":"",)") + field + "}")) << json;
    EXPECT_EQ(parse_member_state(json).value(), state) << json;
  }
}

TEST(MemberStatePage, AssumesNoWitnessAndNoLimitForAnOlderRelease) {
  EXPECT_EQ(parse_member_state(R"({"condition":"sound"})").value(), MemberState{});
  EXPECT_FALSE(parse_member_state(R"({"condition":"sound","isAlone":"true"})"));
}

}  // namespace
}  // namespace etcd::node
