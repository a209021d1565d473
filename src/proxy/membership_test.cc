#include "proxy/membership.h"

#include <gtest/gtest.h>

namespace etcd::proxy {
namespace {

TEST(Registration, UsesTheFormatOfGosProxies) {
  const std::string json = R"({"Op":0,"Addr":"127.0.0.1:23790","Metadata":"{\"name\":\"vm\"}"})";
  EXPECT_EQ(registration_json({"127.0.0.1:23790", "vm"}), json);
  const auto read = parse_registration(json);
  ASSERT_TRUE(read);
  EXPECT_EQ(read->address, "127.0.0.1:23790");
  EXPECT_EQ(read->name, "vm");
}

TEST(Registration, RejectsOtherValues) {
  for (const char* value : {"", "x", "[]", "{}", R"({"Addr":"a"})", R"({"Addr":"a","Metadata":5})",
                            R"({"Addr":"a","Metadata":"x"})"}) {
    EXPECT_FALSE(parse_registration(value)) << value;
  }
}

}  // namespace
}  // namespace etcd::proxy
