#include "s3/responses.h"

#include <gtest/gtest.h>

#include "base/rng.h"

namespace etcd::s3 {
namespace {

const std::string kPage =
    R"(<?xml version="1.0" encoding="UTF-8"?>
<ListBucketResult xmlns="http://s3.amazonaws.com/doc/2006-03-01/"><Name>b</Name>
  <IsTruncated>true</IsTruncated><NextContinuationToken>1/a+b=</NextContinuationToken>
  <Contents><Key>x/a&amp;b &#233;&#x20ac;&#128512;</Key>
    <LastModified>2027-01-31T10:14:59.123Z</LastModified>
    <Owner><ID>1</ID></Owner><Size>12</Size></Contents>
  <Contents><Key>x/c</Key><LastModified>2027-01-31T10:15:00Z</LastModified><Size>0</Size>
  </Contents><CommonPrefixes/></ListBucketResult>
)";

TEST(Responses, ParsesAPageOfAListing) {
  const auto page = parse_list_page(kPage);
  ASSERT_TRUE(page) << page.error().detail;
  EXPECT_EQ(page->next, "1/a+b=");
  ASSERT_EQ(page->entries.size(), 2u);
  EXPECT_EQ(page->entries[0].key, "x/a&b é€😀");
  EXPECT_EQ(page->entries[0].size, 12u);
  EXPECT_EQ(page->entries[0].time_ms, 1'801'390'499'123);
  EXPECT_EQ(page->entries[1].key, "x/c");
}

TEST(Responses, RejectsAnythingButAList) {
  const auto in_list = [](const std::string& inner) {
    return "<ListBucketResult>" + inner + "</ListBucketResult>";
  };
  EXPECT_TRUE(parse_list_page(in_list("")));
  for (const std::string& text :
       {std::string(), std::string("<html></html>"), std::string("<ListBucketResult>"),
        in_list("") + "x", in_list("") + in_list(""), in_list("<a>"), in_list("</a>"),
        in_list("<a></b>"), in_list("<a b=\"></a>"), in_list("<IsTruncated>true</IsTruncated>"),
        in_list("<Contents><Key>a</Key><Size>-1</Size></Contents>"),
        in_list("<Contents><Key>a</Key><Size>99999999999999999999</Size></Contents>"),
        in_list("<Contents><LastModified>yesterday</LastModified></Contents>")}) {
    EXPECT_FALSE(parse_list_page(text)) << text;
  }
}

TEST(Responses, KeepsOddKeysAndExpandsNoEntity) {
  const auto key_of = [](const std::string& key) {
    const auto page =
        parse_list_page("<!DOCTYPE x [<!ENTITY a \"b\">]><ListBucketResult><Contents><Key>" + key +
                        "</Key></Contents></ListBucketResult>");
    return page.value().entries.at(0).key;
  };
  for (const char* key : {" ", " a\r\n", "&a;", "\xff"}) EXPECT_EQ(key_of(key), key);
  EXPECT_EQ(key_of("&#1;"), "\x01");
}

TEST(Responses, SurvivesDeeplyNestedElements) {
  std::string deep;
  for (int i = 0; i < 100'000; ++i) deep += "<a>";
  EXPECT_FALSE(parse_list_page(deep));
}

TEST(Responses, SurvivesTruncationAndRandomBytes) {
  for (std::size_t size = 0; size + 2 < kPage.size(); ++size)
    EXPECT_FALSE(parse_list_page(std::string_view(kPage).substr(0, size))) << size;
  base::Rng random(1);
  for (int i = 0; i < 20'000; ++i) {
    std::string text = kPage;
    for (std::uint64_t n = 1 + random.below(3); n > 0; --n)
      text[random.below(text.size())] = "<>/&;\"'=! \0a"[random.below(12)];
    const auto page = parse_list_page(text);
    EXPECT_TRUE(!page || page->entries.size() <= 2);
  }
}

TEST(Responses, RejectsMalformedCredentials) {
  for (const char* json : {"", "[]", R"({"Version":2})", R"({"Token":1})", R"({"Expiration":"x"})"})
    EXPECT_FALSE(parse_json_credentials(json)) << json;
  EXPECT_FALSE(parse_sts_credentials("<Credentials><Expiration>x</Expiration></Credentials>"));
  EXPECT_FALSE(validated(*parse_json_credentials(R"({"Code":"AssumeRoleUnauthorizedAccess"})")));
  EXPECT_FALSE(validated(*parse_sts_credentials("<html/>")));
}

Error explained(int status, const std::string& code, const std::string& more = {}) {
  const ErrorResponse error = parse_error(
      status, "<Error><Code>" + code + "</Code><Message>no\nway</Message>" + more + "</Error>");
  return explain(error, {.permission = "s3:PutObject",
                         .host = "h",
                         .region = "here",
                         .access_key = "KEY",
                         .credential_source = "file"});
}

TEST(Responses, ExplainsWhatToDo) {
  const std::string denied =
      "the access key KEY (from file) lacks the permission "
      "s3:PutObject (403 AccessDenied: no\\nway)";
  EXPECT_EQ(explained(403, "AccessDenied").detail, denied);
  const auto says = [](const Error& error, Errc code, const std::string& text) {
    EXPECT_EQ(error.code, code) << error.detail;
    EXPECT_NE(error.detail.find(text), std::string::npos) << error.detail;
  };
  says(explained(403, "InvalidAccessKeyId"), Errc::kPermissionDenied, "does not know the access");
  says(explained(404, "XAdminUserNotFound"), Errc::kPermissionDenied, "does not know the access");
  says(explained(403, "SignatureDoesNotMatch"), Errc::kPermissionDenied, "secret key does not");
  says(explained(400, "ExpiredToken"), Errc::kPermissionDenied, "renew it");
  says(explained(403, "RequestTimeTooSkewed"), Errc::kPermissionDenied, "set the clocks");
  says(explained(404, "NoSuchBucket"), Errc::kInvalid, "create it");
  says(explained(404, "NoSuchKey"), Errc::kNotExist, "no such object");
  says(explained(400, "AuthorizationHeaderMalformed", "<Region>eu-west-3</Region>"), Errc::kInvalid,
       "write region=eu-west-3");
  says(explained(404, "NoSuchKey", "<Region>there</Region>"), Errc::kNotExist, "no such object");
  says(explained(403, "AccessDenied", "<Region>here</Region>"), Errc::kPermissionDenied, "lacks");
  says(explained(301, "PermanentRedirect"), Errc::kInvalid, "region or endpoint");
  says(explained(507, "XMinioStorageFull"), Errc::kNoSpace, "full");
  says(explained(500, "InternalError"), Errc::kIo, "500 InternalError");
}

}  // namespace
}  // namespace etcd::s3
