#include "cli/output.h"

#include <gtest/gtest.h>
#include <pty.h>
#include <unistd.h>

#include "base/json_writer.h"
#include "cli/terminal.h"

namespace etcd::cli {
namespace {

TEST(Output, DrawsTablesAsEtcdDoes) {
  EXPECT_EQ(table({"endpoint", "health", "took"}, {{"127.0.0.1:31200", "true", "4.7µs"}}),
            "┌─────────────────┬────────┬───────┐\n"
            "│    ENDPOINT     │ HEALTH │ TOOK  │\n"
            "├─────────────────┼────────┼───────┤\n"
            "│ 127.0.0.1:31200 │   true │ 4.7µs │\n"
            "└─────────────────┴────────┴───────┘\n");
}

TEST(Output, QuotesTextInFields) {
  EXPECT_EQ(quoted_field("Key", "a\"\x01"), "\"Key\" : \"a\\\"\\x01\"\n");
  EXPECT_EQ(number_field("Count", 3), "\"Count\" : 3\n");
}

TEST(JsonWriter, WritesTheSameBytesAsGo) {
  base::JsonWriter json;
  json.begin_object()
      .key("kvs")
      .begin_array()
      .number(1)
      .text("<a&\xff\u2028\b>")
      .begin_object()
      .end_object()
      .end_array();
  json.key("key").base64("foo").key("more").boolean(true).end_object();
  EXPECT_EQ(json.str(),
            R"({"kvs":[1,"\u003ca\u0026\ufffd\u2028\b\u003e",{}],"key":"Zm9v","more":true})");
}

TEST(Terminal, EscapesControlCharacters) {
  EXPECT_EQ(printable("a\tb\n\x1b[31m\x7f\xff\u00e4\u0085"),
            "a\tb\n\\x1b[31m\\x7f\\xff\u00e4\\xc2\\x85");
}

TEST(Terminal, ReadsAPasswordThatWasTypedBeforeThePrompt) {
  int user = -1;
  int terminal = -1;
  ASSERT_EQ(::openpty(&user, &terminal, nullptr, nullptr, nullptr), 0);
  const int stdin_before = ::dup(STDIN_FILENO);
  ::dup2(terminal, STDIN_FILENO);
  EXPECT_EQ(::write(user, "secret\n", 7), 7);
  const auto password = ask_password("");
  ::dup2(stdin_before, STDIN_FILENO);
  for (const int fd : {stdin_before, terminal, user}) ::close(fd);
  ASSERT_TRUE(password);
  EXPECT_EQ(*password, "secret");
}

}  // namespace
}  // namespace etcd::cli
