#include <gtest/gtest.h>

#include <array>

#include "base/json_fields.h"
#include "base/proto_fields.h"
#include "base/rng.h"

namespace etcd::base::field_lists {

enum class Color : std::int32_t { kRed, kGreen };
constexpr std::array<std::string_view, 2> kColors = {"red", "green"};

struct Part {
  std::string name;
  std::int64_t size = 0;
  friend bool operator==(const Part&, const Part&) = default;
};

struct Whole {
  MemberId id;
  Color color = Color::kRed;
  std::optional<Part> main;
  std::vector<Part> parts;
  std::vector<std::string> tags;
  friend bool operator==(const Whole&, const Whole&) = default;
};

void each_field(Is<Part> auto& m, auto&& visit) {
  visit(1, "name", m.name);
  visit(2, "size", m.size);
}

void each_field(Is<Whole> auto& m, auto&& visit) {
  visit(1, "id", m.id);
  visit(2, "color", m.color);
  visit(3, "main", m.main);
  visit(4, "parts", m.parts);
  visit.bytes(5, "tags", m.tags);
}

void each_json_field(Is<Part> auto& m, auto&& visit) {
  visit("name", m.name);
  visit.if_set("size", m.size);
}

void each_json_field(Is<Whole> auto& m, auto&& visit) {
  visit_version(visit, 1);
  visit("id", m.id, kHexText);
  visit("color", m.color, one_of(kColors));
  visit("main", m.main);
  visit("parts", m.parts);
  visit.if_set("tags", m.tags);
}

namespace {

using namespace std::literals;

Part draw_part(Rng& rng) {
  return {std::string(rng.below(3), 'n'), static_cast<std::int64_t>(rng.below(2) * rng.next())};
}

TEST(FieldLists, ReadWhatTheyWrite) {
  Rng rng(1);
  for (int round = 0; round < 500; ++round) {
    Whole whole{MemberId(rng.below(2) * rng.next()), static_cast<Color>(rng.below(2)), {}, {}, {}};
    if (rng.below(2) == 0) whole.main = draw_part(rng);
    while (rng.below(2) == 0) whole.parts.push_back(draw_part(rng));
    while (rng.below(2) == 0) whole.tags.emplace_back(rng.below(3), 't');
    EXPECT_EQ(from_proto<Whole>(to_proto(whole)).value(), whole);
    EXPECT_EQ(from_json<Whole>(json_text(whole)).value(), whole);
  }
}

TEST(FieldLists, LeaveOutZerosButNotEmptyItems) {
  const Whole whole{MemberId(26), Color::kRed, Part(), {{"a", 1}}, {""}};
  EXPECT_EQ(to_proto(whole), "\x08\x1a\x1a\x00\x22\x05\x0a\x01\x61\x10\x01\x2a\x00"sv);
  EXPECT_EQ(json_text(whole), R"({"version":1,"id":"1a","color":"red","main":{"name":""},)"
                              R"("parts":[{"name":"a","size":1}],"tags":[""]})");
}

TEST(FieldLists, MergePartsAndSkipUnknownFields) {
  const auto whole = from_proto<Whole>("\x1a\x03\x0a\x01\x61\x1a\x02\x10\x07\x0a\x00\x30\x01"sv);
  EXPECT_EQ(whole.value(), (Whole{{}, {}, Part{"a", 7}, {}, {}}));
}

TEST(FieldLists, RejectMalformedPartsAndStringsThatAreNotUtf8) {
  EXPECT_FALSE(from_proto<Whole>("\x1a\x01\x0a"sv));
  EXPECT_FALSE(from_proto<Part>("\x0a\x01\xff\x0a\x01\x61"sv));
  EXPECT_TRUE(from_proto<Whole>("\x2a\x01\xff"sv));
}

TEST(FieldLists, NameTheJsonFieldThatIsNotValid) {
  const auto fault = [](const char* json) { return from_json<Whole>(json).error().detail; };
  EXPECT_EQ(fault(R"({"version":2,"id":"1","color":"red"})"), "version is not valid");
  EXPECT_EQ(fault(R"({"version":1,"color":"red"})"), "id is not valid");
  EXPECT_EQ(fault(R"({"version":1,"id":"1","color":"blue"})"), "color is not valid");
}

}  // namespace
}  // namespace etcd::base::field_lists
