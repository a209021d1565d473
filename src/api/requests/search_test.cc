#include "api/requests/search.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "base/go_text.h"
#include "base/json_reader.h"
#include "base/rng.h"
#include "base/time_text.h"
#include "base/url.h"

namespace etcd::api {
namespace {

class RequestSearchTest : public ::testing::Test {
 protected:
  using List = RequestQuery::List;
  using Type = RecordedOperation::Type;
  using Revisions = std::vector<std::int64_t>;
  static constexpr std::int64_t kStarted = 1'000'000;

  // The time of a request follows from its revision.
  static std::int64_t wall_ns(std::int64_t revision) { return revision * 1000; }
  static RequestRecord put(std::int64_t revision, const std::string& key) {
    return {.wall_ns = wall_ns(revision),
            .host = "h",
            .method = "Put",
            .operations = {{Type::kPut, std::string(recorded_part(key))}},
            .revision = Revision(revision)};
  }
  // It deletes /e/100 and the next keys.
  static RequestRecord expiry(std::int64_t revision, int keys) {
    RequestRecord record{
        .wall_ns = wall_ns(revision), .method = "LeaseExpiry", .revision = Revision(revision)};
    for (int i = 0; i < keys; ++i) record.deleted.add("/e/" + std::to_string(100 + i));
    return record;
  }
  static std::string file_of(const std::vector<RequestRecord>& records) {
    std::string file;
    for (const RequestRecord& record : records) append_json_line(file, record);
    return file;
  }

  // The newest file comes first.
  Revisions find(const RequestQuery& query, const std::vector<std::string>& files) {
    RequestSearch search(query, memory_);
    for (const std::string& file : files) {
      for (const std::string_view line : base::split(file, '\n')) search.take_line(line);
      if (!search.end_file()) break;
    }
    page_ = search.page();
    Revisions found;
    for (const std::string_view line : base::split(base::trimmed(page_), '\n')) {
      EXPECT_TRUE(base::JsonReader::parse(line).value().read("revision", found.emplace_back()));
    }
    found.erase(found.begin());
    return found;
  }
  bool is_complete_since(std::int64_t revision) const {
    return page_.starts_with(R"({"complete_since":")" + base::utc_time(wall_ns(revision)));
  }

  RecordList::Contents memory_{.complete_since_wall_ns = wall_ns(kStarted), .records = {}};
  std::string page_;
};

TEST_F(RequestSearchTest, MergesMemoryAndFilesWithoutDuplicates) {
  for (const int revision : {1, 2})
    memory_.records.push_back(std::make_shared<RequestRecord>(put(kStarted + revision, "k")));
  const std::string current = file_of({put(5, "k"), put(6, "kk"), put(kStarted + 1, "k")});
  const std::vector files = {current, current, file_of({put(2, "other"), put(3, "k")})};
  EXPECT_EQ(find({List::kChanged, {.key = "k"}}, files),
            (Revisions{kStarted + 2, kStarted + 1, 5, 3}));
  EXPECT_TRUE(is_complete_since(2)) << page_;
  EXPECT_EQ(find({List::kDeleted, {.key = "k"}}, files), Revisions());
}

TEST_F(RequestSearchTest, StopsAtTheLimitWithTheNewest) {
  const std::vector files = {file_of({put(5, "k"), put(6, "k"), put(7, "k"), put(8, "k")}),
                             file_of({put(1, "k")})};
  EXPECT_EQ(find({List::kChanged, {.key = "k"}, 2}, files), (Revisions{8, 7}));
  EXPECT_TRUE(is_complete_since(6) && page_.contains(R"("omitted":1)")) << page_;
}

TEST_F(RequestSearchTest, CoversNothingBeforeAGapOrADamagedLine) {
  const std::string older = file_of({put(1, "k")});
  const RequestQuery query{List::kChanged, {.key = "k"}};
  const std::string gap = "{\"dropped\":7}\n";
  EXPECT_EQ(find(query, {file_of({put(3, "k")}) + gap + file_of({put(9, "x")}), older}),
            (Revisions{3, 1}));
  EXPECT_TRUE(is_complete_since(9) && page_.contains("has dropped records")) << page_;
  find(query, {file_of({put(3, "k")}) + gap, older});
  EXPECT_TRUE(is_complete_since(kStarted)) << page_;
  std::string damaged = file_of({put(3, "x"), put(4, "k")});
  damaged[damaged.size() - 2] = '\0';
  EXPECT_EQ(find(query, {damaged, older}), Revisions{1});
  EXPECT_TRUE(is_complete_since(4) && page_.contains("a damaged line")) << page_;
}

TEST_F(RequestSearchTest, CoversNothingBeforeTheFirstRequestHasEnded) {
  RequestRecord waited = put(3, "lock");
  waited.phases.turn = std::chrono::microseconds(5000);
  find({List::kChanged, {.key = "k"}}, {file_of({waited})});
  EXPECT_TRUE(is_complete_since(5003)) << page_;
}

TEST_F(RequestSearchTest, MarksAMatchOfATruncatedKey) {
  const std::string stem(kMaxRecordedKeyBytes, 'l');
  const RequestQuery query{List::kChanged, {.key = stem + "b"}};
  EXPECT_EQ(find(query, {file_of({put(3, stem + "a")})}), Revisions{3});
  EXPECT_TRUE(page_.contains("key_unconfirmed"));
  memory_.records.push_back(std::make_shared<RequestRecord>(put(4, stem + "a")));
  EXPECT_EQ(find(query, {}), Revisions{4});
  EXPECT_TRUE(page_.contains("key_unconfirmed"));
}

TEST_F(RequestSearchTest, ReadsARecordAfterATornOne) {
  const std::string file = file_of({put(3, "k")}).substr(0, 50) + file_of({put(4, "k")});
  EXPECT_EQ(find({List::kChanged, {.key = "k"}}, {file}), Revisions{4});
}

TEST_F(RequestSearchTest, CoversOnlyTheCandidatesThatItHasKept) {
  std::string file = file_of({put(1, "\xff")});
  for (int revision = 2; file.size() < RequestSearch::kMaxCandidateBytes + 100'000; ++revision)
    append_json_line(file, put(revision, std::string(500, '\x01')));
  EXPECT_EQ(find({List::kChanged, {.key = "\xff"}}, {file}), Revisions());
  EXPECT_FALSE(is_complete_since(1) || is_complete_since(kStarted)) << page_;
  EXPECT_TRUE(page_.contains("too many requests")) << page_;
}

TEST_F(RequestSearchTest, MarksADeletionThatMayIncludeTheKey) {
  const std::vector files = {file_of({expiry(3, 100)})};
  for (const List list : {List::kDeleted, List::kChanged}) {
    EXPECT_EQ(find({list, {.key = "/e/100"}}, files), Revisions{3});
    EXPECT_FALSE(page_.contains("key_unconfirmed"));
    EXPECT_EQ(find({list, {.key = "/e/199"}}, files), Revisions{3});
    EXPECT_TRUE(page_.contains(R"("key_unconfirmed":true)"));
    EXPECT_EQ(find({list, {.key = "/e/19", .is_prefix = true}}, files), Revisions{3});
    EXPECT_EQ(find({list, {.key = "/e/200"}}, files), Revisions());
    EXPECT_EQ(find({list, {.client = "h", .key = "/e/199"}}, files), Revisions());
  }
  memory_.records.push_back(std::make_shared<RequestRecord>(expiry(3, 100)));
  EXPECT_EQ(find({List::kDeleted, {.key = "/e/1500"}}, files), Revisions());
}

TEST_F(RequestSearchTest, ListsOnlyDeletionsAndRemovalsAsDeleted) {
  const auto other = [](std::int64_t revision, const char* method, rpc::GrpcCode code) {
    return RequestRecord{.wall_ns = wall_ns(revision),
                         .host = "h",
                         .method = method,
                         .status = {code, ""},
                         .revision = Revision(revision)};
  };
  const std::string file =
      file_of({put(1, "k"), expiry(2, 1), other(3, "UserAdd", rpc::GrpcCode::kOk),
               other(4, "UserAdd", rpc::GrpcCode::kPermissionDenied),
               other(5, "LeaseGrant", rpc::GrpcCode::kOk)});
  EXPECT_EQ(find({List::kDeleted}, {file}), (Revisions{3, 2}));
}

TEST_F(RequestSearchTest, FindsInTheLogWhatItFindsInMemory) {
  const std::vector<std::string> pieces = {"a",
                                           "/",
                                           "\"",
                                           "\\",
                                           "\\x41",
                                           "<",
                                           "\n",
                                           "\xff",
                                           "é",
                                           "\xc3",
                                           "\u200b",
                                           "\U000e0001",
                                           std::string(1, '\0'),
                                           std::string(511, 'l')};
  base::Rng random(1);
  const auto any_key = [&] {
    std::string key;
    for (std::uint64_t left = 1 + random.below(2); left > 0; --left)
      key += pieces[random.below(pieces.size())];
    return key;
  };
  std::vector<RequestRecord> records;
  RecordList::Contents all;
  for (int revision = 1; revision <= 150; ++revision) {
    RequestRecord& record = records.emplace_back(put(revision, any_key()));
    record.client = any_key().substr(0, 3);
    if (random.below(3) == 0) {
      record.method = "DeleteRange";
      record.operations[0].type = Type::kDelete;
      record.operations[0].range_end = recorded_part(any_key());
      record.is_outcome_unknown = random.below(2) == 0;
      if (!record.is_outcome_unknown) record.deleted.add(record.operations[0].key);
    }
    all.records.push_back(std::make_shared<RequestRecord>(record));
  }
  const std::string file = file_of(records);
  std::size_t found = 0;
  for (int round = 0; round < 100; ++round) {
    RequestQuery query{round % 2 == 0 ? List::kChanged : List::kDeleted, {}, 1000};
    query.filter = {.key = std::string(recorded_part(any_key())), .is_prefix = round % 3 == 0};
    if (round % 5 == 0) query.filter.client = records[random.below(records.size())].client;
    memory_ = all;
    const Revisions expected = find(query, {});
    memory_ = {};
    ASSERT_EQ(find(query, {file}), expected) << base::go_quote(*query.filter.key);
    found += expected.size();
  }
  EXPECT_GT(found, 200U);
}

}  // namespace
}  // namespace etcd::api
