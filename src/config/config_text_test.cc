#include "config/config_text.h"

#include <gtest/gtest.h>

namespace etcd::config {
namespace {

// Of characters up to U+FFFF.
std::string utf16(std::u16string_view text, bool big_endian) {
  std::string bytes;
  for (const char16_t unit : text) {
    const char high = static_cast<char>(unit >> 8), low = static_cast<char>(unit & 0xff);
    bytes += big_endian ? std::string{high, low} : std::string{low, high};
  }
  return bytes;
}

TEST(ConfigText, ReadsWhatEditorsWrite) {
  using namespace std::string_literals;
  const std::string plain = "# für\nname: 𝄞\n\nx: 1\n";
  EXPECT_EQ(*config_text(plain), plain);
  EXPECT_EQ(*config_text("\ufeff" + plain), plain);
  EXPECT_EQ(*config_text("\ufeff" + plain + "\ufeff" + plain), plain + plain);
  EXPECT_EQ(*config_text("\xff\xfe" + utf16(u"# für\nname: 𝄞\n\nx: 1\n", false)), plain);
  EXPECT_EQ(*config_text("\xfe\xff" + utf16(u"# für\nname: 𝄞\n\nx: 1\n", true)), plain);
  for (const std::string_view end : {"\r", "\r\n", "\u0085", "\u2028"}) {
    std::string text;
    for (const char c : plain) text += c == '\n' ? std::string(end) : std::string(1, c);
    EXPECT_EQ(*config_text(text), plain);
  }
}

TEST(ConfigText, RefusesWhatNobodyCouldSee) {
  using namespace std::string_literals;
  for (const std::string& text :
       {"a: 1\nb: \xfc"s, "\xff\xfe"s + "a\0\n\0b"s, "\xfe\xff\0a\0\n\xd8\0\0b"s, "a\n\xff"s}) {
    EXPECT_EQ(
        config_text(text).error().detail,
        "error converting YAML to JSON: yaml: line 2: invalid UTF-8: the file must be UTF-8, or "
        "UTF-16 with a byte-order mark");
  }
  for (const std::string& text : {"a: 1\nb: \ufeff2\n"s, "a\n\0"s, "a\r\x1b"s, "a\r\n\u0090"s}) {
    EXPECT_EQ(config_text(text).error().detail,
              "error converting YAML to JSON: yaml: line 2: control characters are not allowed");
  }
}

}  // namespace
}  // namespace etcd::config
