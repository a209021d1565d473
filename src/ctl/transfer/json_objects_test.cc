#include "ctl/transfer/json_objects.h"

#include <gtest/gtest.h>

#include "cli/exported_key.h"

namespace etcd::ctl {
namespace {

// Returns each object, and the error if there is one, after the number of its line.
std::string split_json(std::string_view text, std::size_t piece_bytes = 1000) {
  JsonObjects objects(40);
  std::string out;
  const auto add = [&](const std::string& found) {
    return out += std::to_string(objects.line()) + ":" + found + " ";
  };
  for (; !text.empty(); text.remove_prefix(std::min(piece_bytes, text.size()))) {
    for (std::string_view piece = text.substr(0, piece_bytes); !piece.empty();) {
      const auto object = objects.next(piece);
      if (!object && object.error().code == Errc::kUnsupported) return add("too large");
      if (!object) return add(object.error().detail);
      if (*object) add(**object);
    }
  }
  const Status whole = objects.finish();
  return whole ? out : add(whole.error().detail);
}

TEST(JsonObjects, AcceptsAnyLineEndsAndArraysInPiecesOfAnySize) {
  for (const std::size_t piece : {1, 2, 3, 1000}) {
    EXPECT_EQ(split_json("{}\n{}\r\n{}\r{}{}\n\n{}", piece), "1:{} 2:{} 3:{} 4:{} 4:{} 6:{} ");
    EXPECT_EQ(split_json("\xef\xbb\xbf[\n {\"a\":\n1},\n {}\n]\n[]", piece), "2:{\"a\":\n1} 4:{} ");
    EXPECT_EQ(split_json(R"({"}\"{":"\\"}{})", piece), R"(1:{"}\"{":"\\"} 1:{} )");
  }
}

TEST(JsonObjects, NamesWhatItFindsInstead) {
  const std::string found = "1:expected a JSON object, but found ";
  EXPECT_EQ(split_json("key\nvalue\n"), found + "\"key\" ");
  EXPECT_EQ(split_json("[[{}]]"), found + "\"[{}]]\" ");
  EXPECT_EQ(split_json("\xff\xfe{"), found + "text in UTF-16; convert it to UTF-8 ");
  EXPECT_EQ(split_json("\x1f\x8b\x08"), found + "gzip data; unpack it with gunzip ");
  EXPECT_EQ(split_json(std::string(16, '\0') + "\xed\xda\x0c\xed"),
            found + "a snapshot; use `etcdutl snapshot restore` ");
}

TEST(JsonObjects, RejectsNestingAndManyFieldsAtOnce) {
  for (const char* text : {R"({"key":"a","x":[)", R"({"x" : {)", "{:["})
    EXPECT_TRUE(split_json(text).starts_with("1:the object contains an array or object")) << text;
  for (const char* text : {R"({"header":{)", R"({ "kvs": [)"})
    EXPECT_EQ(split_json(text), std::string("1:") + cli::kComesFromGet + " ");
  EXPECT_EQ(split_json("{" + std::string(33, ':')), "1:the object has too many fields ");
}

TEST(JsonObjects, RejectsTruncatedAndOversizedInput) {
  EXPECT_EQ(split_json("[{},\n"), "1:{} 2:the input ends within an array ");
  EXPECT_EQ(split_json("\n{\"a\":1\n{}\n"), "2:the object has no closing brace ");
  EXPECT_EQ(split_json("{\"a\":\"b\n{}"), "1:the line ends within a string ");
  EXPECT_EQ(split_json("{" + std::string(39, ' ') + "}"), "1:too large ");
  const std::string gap(40, ' ');
  EXPECT_EQ(split_json(gap + "{}" + gap + "{}" + gap + " "), "1:{} 1:{} 1:too large ");
}

}  // namespace
}  // namespace etcd::ctl
