#include "cli/quoting.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdio>

namespace etcd::cli {
namespace {

TEST(Quoting, GivesAShellTheSameWords) {
  std::vector<std::string> words = {"",      "plain", "a b",  "$(echo x)", "`echo x`", "it's",
                                    "a\nb7", "\\",    "!x\t", "*",         "~",        "'\n'"};
  for (int byte = 1; byte < 256; ++byte) words.push_back({'a', static_cast<char>(byte), '1'});
  const std::string line = shell_line(words);
  EXPECT_TRUE(std::ranges::all_of(line, [](char c) { return c >= ' ' && c <= '~'; }));

  // NOLINTNEXTLINE(bugprone-command-processor): the shell is the judge of this test.
  FILE* const shell = ::popen(shell_line({"bash", "-c", "printf '%s\\0' " + line}).c_str(), "r");
  ASSERT_NE(shell, nullptr);
  std::vector<std::string> received(1);
  for (int c = std::fgetc(shell); c != EOF; c = std::fgetc(shell))
    c == 0 ? (void)received.emplace_back() : received.back().push_back(static_cast<char>(c));
  EXPECT_EQ(::pclose(shell), 0);
  received.pop_back();
  EXPECT_EQ(received, words);
}

TEST(Quoting, KeepsNamesAndSentencesOnOneLine) {
  EXPECT_EQ(quoted_if_odd("/registry/pods/a"), "/registry/pods/a");
  EXPECT_EQ(quoted_if_odd(""), R"("")");
  EXPECT_EQ(quoted_if_odd("a b"), R"("a b")");
  EXPECT_EQ(quoted_if_odd("a\n\x1b[2J\xff"), R"("a\n\x1b[2J\xff")");
  EXPECT_EQ(on_one_line("a\nb\x1b"), R"(a b\x1b)");
}

}  // namespace
}  // namespace etcd::cli
