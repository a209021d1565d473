#include "utl/service/variables_file.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace etcd::utl {
namespace {

// The value of A, or the error.
std::string value_of_a(std::string_view text, VariablesSyntax syntax) {
  Variables variables;
  const Status read = read_variables(text, syntax, variables);
  return read ? variables["A"] : read.error().detail;
}

TEST(VariablesFile, ReadsQuotesCommentsAndContinuedLines) {
  for (const auto syntax : {VariablesSyntax::kShell, VariablesSyntax::kSystemd}) {
    for (const char* text :
         {"A=b,c", "A=b,c\n", "  A = b,c \t\n\n", "A=\"b,c\"", "A='b,c' ", "A=b,\\\nc\n",
          "A=\"b,\\\nc\"", "A=x\nA=b,c\n#A=y\n; A=z\n", "# it's\nB=\nA=b,c"})
      EXPECT_EQ(value_of_a(text, syntax), "b,c") << text;
    EXPECT_EQ(value_of_a("A=s3://b?x=1&y=2#3 4", syntax), "s3://b?x=1&y=2#3 4");
    EXPECT_EQ(value_of_a("B=1\nA=\"b\n", syntax), "line 2: a quote is not closed");
  }
}

TEST(VariablesFile, FollowsEachSyntaxWhereTheyDiffer) {
  struct Case {
    const char *text, *shell, *systemd;
  };
  for (const Case& one :
       {Case{"export A=b", "b", ""}, Case{"A=b # c", "b", "b # c"}, Case{"A=b'c'", "bc", "b'c'"},
        Case{"B=b\nA=${B}/$B/$C'$B'", "b/b/$C$B", "${B}/$B/$C'$B'"},
        Case{"A=b\nif true; then", "line 2: expected NAME=value", "b"}}) {
    EXPECT_EQ(value_of_a(one.text, VariablesSyntax::kShell), one.shell);
    EXPECT_EQ(value_of_a(one.text, VariablesSyntax::kSystemd), one.systemd);
  }
}

TEST(VariablesFile, ReadsBackAnyQuotedValue) {
  constexpr std::string_view kCharacters = "aB \t\n#;=$'\"\\{}`";
  base::Rng random(1);
  for (int round = 0; round < 2000; ++round) {
    std::string value, quoted;
    while (random.next() % 12 > 0) {
      const char c = kCharacters[random.next() % kCharacters.size()];
      value += c;
      if (std::string_view("$\"\\`").find(c) != std::string_view::npos) quoted += '\\';
      quoted += c;
    }
    for (const auto syntax : {VariablesSyntax::kShell, VariablesSyntax::kSystemd})
      ASSERT_EQ(value_of_a("B=x\nA=\"" + quoted + "\"\nC=y\n", syntax), value);
  }
}

}  // namespace
}  // namespace etcd::utl
