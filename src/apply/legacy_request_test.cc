#include "apply/legacy_request.h"

#include <gtest/gtest.h>

#include "apply/request.h"
#include "base/wire.h"

namespace etcd::apply {
namespace {

// As etcd 3.5 writes it: all fields, whether they are set or not.
std::string legacy(std::string_view method, std::string_view path, std::string_view value = "{}") {
  std::string bytes;
  base::WireWriter writer(bytes);
  writer.varint(1, 7);
  writer.bytes(2, method);
  writer.bytes(3, path);
  writer.bytes(4, value);
  writer.varint(5, 0);
  writer.bytes(6, "");
  for (std::uint32_t field = 7; field <= 16; ++field) {
    if (field != 8) writer.varint(field, 0);
  }
  return bytes;
}

using LegacyKind = LegacyRequest::Kind;

LegacyKind kind_of_legacy(std::string_view method, std::string_view path) {
  return decode_legacy_request(legacy(method, path)).value().kind;
}

TEST(LegacyRequest, DescribesItselfAsEtcdDoes) {
  const std::string entry = legacy("PUT", "/0/members/8e9e05c52164694d/attributes");
  const LegacyRequest request = decode_legacy_request(entry).value();
  EXPECT_EQ(request.kind, LegacyKind::kAttributes);
  EXPECT_EQ(request.member, MemberId(0x8e9e05c52164694d));
  EXPECT_EQ(describe_legacy_request(request),
            R"(RequestV2{ID:7 Method:"PUT" Path:"/0/members/8e9e05c52164694d/attributes"})");
}

TEST(LegacyRequest, TakesOnlyExactPathsForTheClustersOwn) {
  EXPECT_EQ(kind_of_legacy("PUT", "/0/version"), LegacyKind::kVersion);
  EXPECT_EQ(kind_of_legacy("QGET", "/0/version"), LegacyKind::kNoWrite);
  EXPECT_EQ(kind_of_legacy("SYNC", ""), LegacyKind::kNoWrite);
  EXPECT_EQ(kind_of_legacy("DELETE", "/0/version"), LegacyKind::kWrite);
  for (const char* path : {"/1/app/version", "/1/members/1/attributes", "/0/members/attributes",
                           "/0/members/x/attributes", "/0/members/1/version"})
    EXPECT_EQ(kind_of_legacy("PUT", path), LegacyKind::kWrite) << path;
}

TEST(LegacyRequest, RejectsEverythingElse) {
  for (const std::string& bytes :
       {legacy("GET", "/0/version"), legacy("", ""), std::string(), std::string("\xff\xff"),
        encode_internal(1, RequestKind::kPut, "\x0a\x01k")}) {
    EXPECT_FALSE(decode_legacy_request(bytes)) << ::testing::PrintToString(bytes);
  }
  std::string wrong_type;
  base::WireWriter(wrong_type).varint(2, 1);
  EXPECT_FALSE(decode_legacy_request(wrong_type + legacy("PUT", "/0/version")));
}

TEST(LegacyRequest, IsNoRequestOfToday) {
  EXPECT_FALSE(decode_internal(legacy("PUT", "/0/version", "3.5.0")));
  EXPECT_FALSE(decode_internal(legacy("PUT", "/0/members/8e9e05c52164694d/attributes")));
}

}  // namespace
}  // namespace etcd::apply
