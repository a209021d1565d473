#include "base/escaped_text.h"

#include <gtest/gtest.h>

namespace etcd::base {
namespace {

TEST(EscapedJson, EscapesWhatATerminalWouldObey) {
  const std::string json = std::string("[\"\xc2\x9b") + "\xe2\x80\xae\x7f\xf3\xa0\x80\x81\"]";
  EXPECT_EQ(escaped_json(json), R"(["\u009b\u202e\u007f\udb40\udc01"])");
}

TEST(EscapedJson, KeepsTextAndEscapes) {
  const std::string json = "{\"ä€😀\":\"\\n\\\"\"}\n";
  EXPECT_EQ(escaped_json(json), json);
}

}  // namespace
}  // namespace etcd::base
