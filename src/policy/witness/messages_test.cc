#include "policy/witness/messages.h"

#include <gtest/gtest.h>

namespace etcd::policy {
namespace witness_messages_test {

std::string name_from(char digit) {
  return std::string(32, digit);
}

TEST(WitnessMessages, KeepEachFieldOfARequest) {
  const WitnessRequest full{.cluster = ClusterId(0xfedcba9876543210),
                            .from = MemberId(0xa),
                            .to = MemberId(0xb),
                            .offer = name_from('1'),
                            .term = Term(3),
                            .barrier = LogIndex(40),
                            .word = name_from('2'),
                            .race = name_from('3'),
                            .version = "\"etag\""};
  for (const WitnessRequest& request : {full, WitnessRequest{}})
    EXPECT_EQ(parse_witness_request(witness_request_json(request)).value(), request);
}

TEST(WitnessMessages, KeepEachFieldOfAReply) {
  for (const auto flag :
       {&WitnessReply::is_ticket_open, &WitnessReply::has_note, &WitnessReply::is_storage_ready,
        &WitnessReply::is_storage_unfit, &WitnessReply::has_storage_error,
        &WitnessReply::is_unhealthy, &WitnessReply::delays_pairing, &WitnessReply::is_missing,
        &WitnessReply::is_accepted}) {
    WitnessReply reply{.word = name_from('1'),
                       .armed_ticket = name_from('2'),
                       .winner = MemberId(0xb),
                       .error = "no \"space\""};
    reply.*flag = true;
    const std::string json = witness_reply_json(reply);
    EXPECT_EQ(parse_witness_reply(json).value(), reply) << json;
  }
}

TEST(WitnessMessages, KeepEachFieldOfAReport) {
  for (const TicketReport& report :
       {TicketReport(), TicketReport{.is_cold = true},
        TicketReport{name_from('4'), LogIndex(5), LogIndex(6), false, true}}) {
    EXPECT_EQ(parse_witness_request(witness_request_json({.report = report}))->report, report);
    const WitnessReply reply{.word = name_from('1'), .report = report};
    EXPECT_EQ(parse_witness_reply(witness_reply_json(reply))->report, report);
  }
  EXPECT_FALSE(parse_witness_request(R"({"report":{"ticket":"../x"}})"));
}

TEST(WitnessMessages, SkipUnknownFields) {
  EXPECT_EQ(parse_witness_request(R"({"later":{"from":"c"},"from":"a"})").value(),
            WitnessRequest{.from = MemberId(0xa)});
  EXPECT_EQ(parse_witness_reply(R"({"later":[1],"word":")" + name_from('1') + "\"}").value(),
            WitnessReply{.word = name_from('1')});
}

TEST(WitnessMessages, RejectInvalidNamesIdsAndNumbers) {
  for (const char* json : {"", "[]", R"({"offer":"../x"})", R"({"race":"../x"})", R"({"word":"1"})",
                           R"({"from":"g"})", R"({"to":11})", R"({"term":"3"})"}) {
    EXPECT_FALSE(parse_witness_request(json)) << json;
  }
  EXPECT_FALSE(parse_witness_reply("{}")) << "a reply needs a word";
  EXPECT_FALSE(parse_witness_reply(witness_reply_json({.word = "1"})));
  EXPECT_FALSE(
      parse_witness_reply(witness_reply_json({.word = name_from('1'), .armed_ticket = "x"})));
}

}  // namespace witness_messages_test
}  // namespace etcd::policy
