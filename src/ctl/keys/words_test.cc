#include "ctl/keys/words.h"

#include <gtest/gtest.h>

#include "cli/exported_key.h"
#include "ctl/keys/comparison.h"
#include "ctl/keys/watch_line.h"

namespace etcd::ctl {
namespace {

using cli::ExportedKey;
using cli::parse_exported_key;
using cli::to_json;

using Words = std::vector<std::string>;

TEST(Words, SplitsLinesLikeGosEtcdctl) {
  EXPECT_EQ(*split_words(R"(put  key1 "a \"b\"\n\x41\u00e4" 'as\n is' it's --x="y z")"),
            (Words{"put", "key1", "a \"b\"\nA\u00e4", "as\\n is", "it's", "--x=\"y", "z\""}));
  EXPECT_EQ(*split_words("  \t"), Words{});
  EXPECT_EQ(*split_words(R"("a"b 'c'd)"), (Words{"a", "b", "c", "d"}));
  EXPECT_EQ(*split_words(R"(put k "")"), (Words{"put", "k", ""}));
  EXPECT_FALSE(split_words(R"("\q")"));
}

TEST(Words, ParsesGoStringLiterals) {
  std::string_view rest = R"("\101\\" x)";
  EXPECT_EQ(take_quoted(rest), "A\\");
  EXPECT_EQ(rest, " x");
  rest = "`a\\n`";
  EXPECT_EQ(take_quoted(rest), "a\\n");
  for (const std::string_view bad :
       {"", "x", "\"open", "\"\\ud800\"", "\"\\400\"", "\"\\x4\"", "`open"}) {
    rest = bad;
    EXPECT_FALSE(take_quoted(rest)) << bad;
    EXPECT_EQ(rest, bad);
  }
}

TEST(Comparison, ReadsEachTarget) {
  const auto mod = parse_comparison(R"(mod("a b") > "3")");
  ASSERT_TRUE(mod);
  EXPECT_EQ(mod->key, "a b");
  EXPECT_EQ(mod->target, client::CompareTarget::kMod);
  EXPECT_EQ(mod->result, client::CompareResult::kGreater);
  EXPECT_EQ(mod->number, 3);
  EXPECT_EQ(parse_comparison(R"(val("k") != "v")")->value, "v");
  EXPECT_EQ(parse_comparison(R"(lease("k") = "1f")")->number, 31);
}

TEST(Comparison, TakesWhiteSpaceBeforeEachPart) {
  for (const char* line :
       {"val(\"k\")\t=\t\"v\"", "val( \"k\") =  \"v\"\t", "val(\t\"k\") = \"v\""}) {
    const auto compare = parse_comparison(line);
    ASSERT_TRUE(compare) << compare.error().detail;
    EXPECT_EQ(compare->key, "k");
    EXPECT_EQ(compare->value, "v");
  }
}

TEST(Comparison, TranslatesOrEqualToTheAdjacentNumber) {
  const auto least = parse_comparison(R"(ver("k") >= "5")");
  ASSERT_TRUE(least);
  EXPECT_EQ(least->result, client::CompareResult::kGreater);
  EXPECT_EQ(least->number, 4);
  EXPECT_EQ(parse_comparison(R"(ver("k") <= "5")")->number, 6);
}

TEST(Comparison, RejectsInvalidLinesWithEtcdsTexts) {
  const auto error_of = [](std::string_view line) {
    const auto compare = parse_comparison(line);
    return compare ? "" : compare.error().detail;
  };
  EXPECT_TRUE(error_of(R"(mod("a") = "1" && mod("b") = "2")").contains("text follows"));
  EXPECT_EQ(error_of("mod"), "malformed comparison: mod");
  EXPECT_EQ(error_of(R"(mod(k) = "1")"), R"(malformed comparison: mod(k) = "1"; got mod("")  "")");
  EXPECT_EQ(error_of(R"(foo("k") = "1")"),
            R"(malformed comparison: foo("k") = "1" (unknown target foo))");
  EXPECT_EQ(error_of(R"(mod("k") = "x")"), R"(invalid txn compare request: mod("k") = "x")");
  EXPECT_EQ(error_of(R"(val("k") >= "x")"),
            R"(malformed comparison: val("k") >= "x" (unknown operator >=))");
}

TEST(ExportedKey, SurvivesARoundTripThroughJson) {
  for (const ExportedKey& key :
       {ExportedKey{"a", "b"}, ExportedKey{std::string("\xff\0", 2), "\n\"<\u00e4", 0x694d, 60},
        ExportedKey{"k", std::string(1, '\0')}, ExportedKey{"empty", ""}}) {
    const std::string line = to_json(key);
    EXPECT_EQ(line.find('\n'), std::string::npos);
    const auto read = parse_exported_key(line);
    ASSERT_TRUE(read) << line;
    EXPECT_EQ(*read, key);
  }
  EXPECT_EQ(to_json({"a", "b", 31, 60}),
            R"({"key":"a","value":"b","lease":"000000000000001f","ttl":60})");
}

// Its fields have the same names, but the bytes are in base64.
TEST(ExportedKey, RejectsTheJsonOfGet) {
  const auto key = parse_exported_key(
      R"({"key":"YQ==","create_revision":2,"mod_revision":3,"version":2,"value":"eA=="})");
  ASSERT_FALSE(key);
  EXPECT_TRUE(key.error().detail.ends_with("use `etcdctl export`")) << key.error().detail;
}

TEST(ExportedKey, RejectsTheFormatsOfOtherTools) {
  const auto reason = [](std::string_view line) {
    const auto key = parse_exported_key(line);
    return key ? "" : key.error().detail.substr(0, key.error().detail.find(';'));
  };
  EXPECT_EQ(reason(R"({"key":"a","val":"x"})"), "the line has the unknown field \"val\"");
  EXPECT_EQ(reason(R"({"key":"a","flags":0,"value":"aGVsbG8="})"),
            "the line has the unknown field \"flags\"");
  EXPECT_EQ(reason(R"({"key":"a"})"), "the line has no value");
  EXPECT_EQ(reason(R"({"key":"a","value":null})"), "the line has no value");
  EXPECT_EQ(reason(R"({"key":"a","value":"b","value_base64":"Yw=="})"),
            "the line has more than one value");
  EXPECT_EQ(reason(R"({"key":"a","value":"b","ttl":5})"), "the ttl has no lease");
}

TEST(ExportedKey, RejectsInvalidLines) {
  for (const char* line :
       {"", "[]", "{}", R"({"value":"x"})", R"({"key":1,"value":""})",
        R"({"key_base64":"?","value":""})", R"({"key":"a","value":"","lease":"zz"})",
        R"({"key":"a","value":"","lease":"1"})"}) {
    EXPECT_FALSE(parse_exported_key(line)) << line;
  }
}

std::string error_of(const Answer<WatchOrder>& order) {
  return order ? "" : order.error().text;
}

TEST(WatchOrder, SeparatesTheRangeFromTheProgram) {
  const auto order = watch_order({.prefix = false}, {}, {{"a", "b", "echo", "--x"}, 2});
  ASSERT_TRUE(order);
  EXPECT_EQ(order->request.key, "a");
  EXPECT_EQ(order->request.range_end, "b");
  EXPECT_EQ(order->program, (Words{"echo", "--x"}));
  EXPECT_EQ(watch_order({.prefix = true}, {"k", ""}, {{"echo"}, 0})->request.range_end, "l");
}

TEST(WatchOrder, RejectsInvalidArgumentsWithEtcdsTexts) {
  EXPECT_EQ(error_of(watch_order({}, {}, {})), "bad number of arguments");
  EXPECT_EQ(error_of(watch_order({}, {}, {{"a"}, 1})),
            "bad number of arguments (found separator --, but no commands)");
  EXPECT_EQ(error_of(watch_order({}, {"k", ""}, {{"a"}, {}})),
            "bad number of arguments (found conflicting environment key)");
  EXPECT_EQ(error_of(watch_order({.prefix = true}, {}, {{"a", "b"}, {}})),
            "`range_end` and `--prefix` are mutually exclusive");
}

}  // namespace
}  // namespace etcd::ctl
