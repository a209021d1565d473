#include "ctl/activity/request_lines.h"

#include <gtest/gtest.h>

namespace etcd::ctl {
namespace {

TEST(RequestLines, DescribesADeletion) {
  const auto line = parse_request_line(
      R"({"time":"T","client":"a b","host":"::1","port":5,"method":"Txn","code":"OK",)"
      R"("operations":[{"type":"delete","key":"a","range_end":"z"}],"revision":9,"deleted":40,)"
      R"("deleted_keys":["a","b c","d","e"],"took_us":250300,"raft_us":250000,"work_us":300})");
  ASSERT_TRUE(line);
  EXPECT_EQ(line->text,
            R"("a b"@[::1]:5  Txn (else) delete a up to z  )"
            R"(deleted a, "b c", d and 37 more at revision 9  took 250ms (raft 250ms))");
}

TEST(RequestLines, EscapesWhatAServerDidNot) {
  const auto line = parse_request_line(R"({"time":"\u001b","host":"h","method":"a\n\u001b[2J"})");
  ASSERT_TRUE(line);
  EXPECT_EQ(line->time + line->text, R"(\x1bh  a \x1b[2J  OK  took 0s)");
  for (const char* json : {"", "null", "{}", R"({"time":"T","operations":1})"})
    EXPECT_FALSE(parse_request_line(json)) << json;
}

}  // namespace
}  // namespace etcd::ctl
