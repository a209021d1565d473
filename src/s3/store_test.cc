// The store's operations, uploads and listings, against mocks of storages with different abilities.
#include "s3/store.h"

#include "base/rng.h"
#include "s3/testing/fixture.h"
#include "s3/testing/mock_bucket.h"

namespace etcd::s3::testing {
namespace {

class StoreTest : public Fixture {
 protected:
  StoreTest() { set_keys(); }

  // Serves a bucket that responds with `status` to every request with one of `headers`.
  void serve_without(const std::vector<std::string>& headers, int status,
                     const std::string& options = {}) {
    serve(
        [headers, status, bucket = MockBucket()](const rpc::HttpRequest& request) mutable {
          for (const std::string& header : headers) {
            if (!request.header(header).empty())
              return error_response(status, status == 501 ? "NotImplemented" : "InvalidArgument");
          }
          return bucket(request);
        },
        options);
  }

  // Serves a listing whose page `n` has the keys and the next token that `page(n)` returns.
  struct Page {
    std::vector<std::string> keys;
    std::string next;
  };
  void serve_pages(const std::function<Page(int)>& page) {
    serve([page, number = 0](const rpc::HttpRequest&) mutable {
      const auto [keys, next] = page(number++);
      std::string xml = "<ListBucketResult>";
      for (const std::string& key : keys) xml += "<Contents><Key>etcd/" + key + "</Key></Contents>";
      if (!next.empty()) xml += "<IsTruncated>true</IsTruncated>";
      return ok(xml + "<NextContinuationToken>" + next +
                "</NextContinuationToken></ListBucketResult>");
    });
  }

  // Serves a listing of versions whose page `n` is `page(n)`, and ends with an empty page.
  void serve_versions(const std::function<std::string(int)>& page) {
    serve(
        [page](const rpc::HttpRequest& request) {
          constexpr std::string_view kMarker = "key-marker=";
          const std::size_t at = request.query.find(kMarker);
          const int number =
              at == std::string::npos ? 0 : std::stoi(request.query.substr(at + kMarker.size()));
          std::string xml = page(number);
          if (!xml.empty()) {
            xml += "<IsTruncated>true</IsTruncated><NextKeyMarker>" + std::to_string(number + 1) +
                   "</NextKeyMarker>";
          }
          return ok("<ListVersionsResult>" + xml + "</ListVersionsResult>");
        },
        "&as-of=2027-03-05T00:00:00Z");
  }
  static std::string version(const std::string& kind, const std::string& name, int day) {
    return "<" + kind + "><Key>etcd/" + name + "</Key><VersionId>" + kind +
           "</VersionId><LastModified>2027-03-0" + std::to_string(day) +
           "T00:00:00.000Z</LastModified></" + kind + ">";
  }

  static std::string names_of(const std::vector<archive::StoredObject>& objects) {
    std::string names;
    for (const archive::StoredObject& object : objects) names += object.name + " ";
    return names;
  }
};

TEST_F(StoreTest, PutsGetsListsAndRemoves) {
  serve(MockBucket());
  const std::string large(9 << 20, 'x');
  ASSERT_TRUE(succeeds(store_->put("a/1", large)));
  for (const char* name : {"a/2", "b", "a/4", "a/3", "a/5", "a/6"})
    ASSERT_TRUE(store_->put(name, name));
  EXPECT_EQ(*store_->get("a/1"), large);
  EXPECT_TRUE(fails(store_->get("a/7"), Errc::kNotExist, "get s3://bucket/etcd/a/7: there is no"));
  EXPECT_TRUE(store_->remove("a/2"));
  EXPECT_TRUE(store_->remove("a/2"));
  const auto objects = store_->list("a/").value();
  EXPECT_EQ(names_of(objects), "a/1 a/3 a/4 a/5 a/6 ");
  EXPECT_EQ(objects.front().size, large.size());
  EXPECT_EQ(objects.front().time_ms, MockBucket::kStartMs + 1000);
}

TEST_F(StoreTest, GetsARangeWhollyOrFails) {
  // The object's name is the Content-Range of the response.
  serve([](const rpc::HttpRequest& request) {
    if (request.header("range").starts_with("bytes=9-")) return error_response(416, "InvalidRange");
    rpc::HttpResponse response = ok("234");
    response.status = 206;
    const std::string name = request.path.substr(std::string_view("/bucket/etcd/").size());
    response.headers.emplace_back("content-range", "bytes " + name);
    return response;
  });
  EXPECT_EQ(store_->get_range("2-4/9", {.offset = 2, .size = 3}), "234");
  EXPECT_EQ(store_->get_range("2-4/5", {.offset = 2, .size = 4}), "234");
  EXPECT_EQ(store_->get_range("2-4/9", {.offset = 9, .size = 3}), "");
  for (const archive::ByteRange other : {archive::ByteRange{2, 4}, {2, 2}, {1, 3}})
    EXPECT_TRUE(fails(store_->get_range("2-4/9", other), Errc::kIo, "requested range"));
}

TEST_F(StoreTest, GetsARangeFromAStorageThatIgnoresRanges) {
  serve(MockBucket());
  ASSERT_TRUE(store_->put("a", "012345"));
  EXPECT_EQ(store_->get_range("a", {.offset = 2, .size = 3}), "234");
  EXPECT_TRUE(fails(store_->get_range("b", {.offset = 2, .size = 3}), Errc::kNotExist, "etcd/b"));
}

TEST_F(StoreTest, DoesNotMistakeMissingCredentialsForAMissingObject) {
  serve(MockBucket());
  variables_.erase("AWS_ACCESS_KEY_ID");
  EXPECT_TRUE(fails(store_->get("x"), Errc::kPermissionDenied, "no AWS credentials"));
  EXPECT_TRUE(fails(store_->remove("x"), Errc::kPermissionDenied, "no AWS credentials"));
}

TEST_F(StoreTest, AcceptsTheSameContentAgainAndRejectsOtherContent) {
  serve(MockBucket());
  EXPECT_TRUE(succeeds(store_->put("x", "first")));
  EXPECT_TRUE(succeeds(store_->put("x", "first")));
  EXPECT_TRUE(fails(store_->put("x", "other"), Errc::kExists, "exists with other content"));
  EXPECT_EQ(*store_->get("x"), "first");
  EXPECT_TRUE(store_->remove("x"));
  EXPECT_TRUE(succeeds(store_->put("x", "other")));
}

TEST_F(StoreTest, SucceedsIfAFailedAttemptHasStoredTheObject) {
  serve([this, bucket = MockBucket()](const rpc::HttpRequest& request) mutable {
    if (storage_->count() == 2) return error_response(409, "ConditionalRequestConflict");
    rpc::HttpResponse response = bucket(request);
    return storage_->count() == 1 ? error_response(504, "") : std::move(response);
  });
  EXPECT_TRUE(succeeds(store_->put("x", "y")));
  EXPECT_EQ(storage_->last().method, "GET");
}

TEST_F(StoreTest, FailsIfTheExistingObjectCannotBeCompared) {
  for (const int status : {403, 404}) {
    serve([status](const rpc::HttpRequest& request) {
      if (request.method == "PUT") return error_response(412, "PreconditionFailed");
      return error_response(status, status == 403 ? "AccessDenied" : "NoSuchKey");
    });
    EXPECT_TRUE(fails(store_->put("x", "y"), status == 403 ? Errc::kPermissionDenied : Errc::kIo,
                      status == 403 ? "s3:GetObject" : "was removed"));
  }
}

TEST_F(StoreTest, DropsOnlyTheHeadersThatTheStorageRejects) {
  const std::string condition = "if-none-match", checksum = "x-amz-checksum-sha256";
  for (const int status : {400, 501}) {
    for (const auto& rejected :
         std::vector<std::vector<std::string>>{{condition}, {checksum}, {condition, checksum}}) {
      serve_without(rejected, status);
      EXPECT_TRUE(succeeds(store_->put("x", "y")));
      const std::size_t probes = storage_->count();
      EXPECT_TRUE(succeeds(store_->put("z", "y")));
      EXPECT_EQ(storage_->count(), probes + 1);
      EXPECT_EQ(storage_->last().header(condition), rejected.front() == condition ? "" : "*");
      EXPECT_EQ(storage_->last().header("content-md5"),
                rejected.back() == checksum ? "QVKQdpWURg4uSFkikE80XQ==" : "");
    }
  }
  EXPECT_EQ(log_.count("has rejected a header"), 6u);
}

TEST_F(StoreTest, KeepsItsHeadersIfTheyAreNotTheCauseOfARejection) {
  serve([](const rpc::HttpRequest& request) {
    return request.path.ends_with("bad") ? error_response(400, "InvalidArgument", "why") : ok();
  });
  EXPECT_TRUE(fails(store_->put("bad", "y"), Errc::kIo, "400 InvalidArgument: why"));
  EXPECT_TRUE(store_->put("good", "y"));
  EXPECT_EQ(storage_->last().header("if-none-match"), "*");
  EXPECT_NE(storage_->last().header("x-amz-checksum-sha256"), "");
}

TEST_F(StoreTest, KeepsAConditionThatHasWorked) {
  serve([](const rpc::HttpRequest& request) {
    const bool is_refused = request.path.ends_with("y") && request.header("if-none-match") == "*";
    return is_refused ? error_response(400, "") : ok();
  });
  EXPECT_TRUE(succeeds(store_->put("x", "1")));
  EXPECT_FALSE(store_->put("y", "2"));
  EXPECT_TRUE(succeeds(store_->put("z", "3")));
  EXPECT_EQ(storage_->last().header("if-none-match"), "*");
}

TEST_F(StoreTest, SendsTheHeadersThatTheTargetNames) {
  serve_without({"if-none-match"}, 501, "&conditional-writes=true");
  EXPECT_TRUE(fails(store_->put("x", "y"), Errc::kIo, "501 NotImplemented"));
  serve_without({"if-none-match", "x-amz-checksum-sha256", "content-md5"}, 403,
                "&conditional-writes=false&checksum=none");
  EXPECT_TRUE(succeeds(store_->put("x", "y")));
  EXPECT_TRUE(succeeds(store_->put("x", "other")));
}

TEST_F(StoreTest, AsksForEncryptionAndNeverDropsIt) {
  const std::string header = "x-amz-server-side-encryption";
  serve(MockBucket(), "&sse-kms-key-id=alias/etcd");
  EXPECT_TRUE(store_->put("x", "y") && store_->put("z", "y"));
  EXPECT_EQ(storage_->last().header(header), "aws:kms");
  EXPECT_EQ(storage_->last().header(header + "-aws-kms-key-id"), "alias/etcd");
  EXPECT_EQ(log_.count("does not confirm that it encrypts"), 1u);
  EXPECT_TRUE(store_->get("x"));
  EXPECT_EQ(storage_->last().header(header), "");  // AWS rejects it in a GET
  serve_without({header}, 501, "&sse=AES256");
  EXPECT_TRUE(fails(store_->put("x", "y"), Errc::kIo, "501 NotImplemented"));
}

TEST_F(StoreTest, ListsAfterANameAndStopsEarly) {
  serve(MockBucket());
  for (char c = 'a'; c <= 'z'; ++c) ASSERT_TRUE(store_->put(std::string("p/") + c, ""));
  const std::size_t before = storage_->count();
  const auto page = store_->list_after("p/", "p/m", 4).value();
  EXPECT_EQ(names_of(page.objects), "p/n p/o p/p p/q p/r p/s ");
  EXPECT_FALSE(page.is_last);
  EXPECT_EQ(storage_->count(), before + 2);
  EXPECT_TRUE(store_->list_after("p/", "p/w", 4)->is_last);
  EXPECT_EQ(names_of(store_->list_after("p/", "a", 0)->objects), "p/a p/b p/c ");
  EXPECT_EQ(names_of(store_->list_after("p/", "q", 1)->objects), "");
}

TEST_F(StoreTest, ListsToTheEndIfTheStorageIgnoresOrderAndStart) {
  const std::vector<Page> pages = {{{"a", "e", "d"}, "1"}, {{"d"}, "2"}, {{"c"}, ""}};
  serve_pages([&](int n) { return pages.at(static_cast<std::size_t>(n)); });
  const auto page = store_->list_after("", "b", 1).value();
  EXPECT_EQ(names_of(page.objects), "c d e ");
  EXPECT_TRUE(page.is_last);
}

TEST_F(StoreTest, ListsAnyNumberOfPagesThatMakeProgress) {
  limits_.list.max_pages_without_progress = 2;
  serve_pages([](int n) {
    return Page{n % 2 == 0 ? std::vector<std::string>() : std::vector{std::to_string(n)},
                n < 10'001 ? std::to_string(n) : ""};
  });
  EXPECT_EQ(store_->list("").value().size(), 5001u);
}

TEST_F(StoreTest, GivesUpOnAListingThatNeverEnds) {
  const auto numbered = [](int n) { return Page{{std::to_string(n)}, std::to_string(n)}; };
  limits_.list = {.max_pages_without_progress = 10, .max_bytes = 10'000};
  serve_pages([&](int n) { return numbered(n % 7); });
  EXPECT_TRUE(fails(store_->list(""), Errc::kUnsupported, "repeats a page"));
  EXPECT_EQ(storage_->count(), 8u);
  serve_pages([](int n) { return Page{{}, std::to_string(n)}; });
  EXPECT_TRUE(fails(store_->list(""), Errc::kUnsupported, "without new objects"));
  serve_pages([](int n) { return Page{{"same"}, std::to_string(n)}; });
  EXPECT_TRUE(fails(store_->list(""), Errc::kUnsupported, "without new objects"));
  serve_pages(numbered);
  EXPECT_TRUE(fails(store_->list(""), Errc::kUnsupported, "too many objects"));
  limits_.list.timeout = 0s;
  serve_pages(numbered);
  EXPECT_TRUE(fails(store_->list(""), Errc::kUnsupported, "takes too long"));
}

// Each file was joined, either before the wanted time or after it.
TEST_F(StoreTest, ListsAnyNumberOfOldVersionsAndShowsItsProgress) {
  limits_.list = {.max_bytes = 2'000, .timeout = 0s};
  const auto page = [&](int n) -> std::string {
    clock_.monotonic_offset_ns += 1'000'000'000;
    const std::string name = std::to_string(1000 + n);
    if (n >= 200) return n == 200 ? version("Version", name, 1) : "";
    const int day = n < 100 ? 1 : 7;
    return version("DeleteMarker", name, day + 1) + version("Version", name, day);
  };
  serve_versions(page);
  EXPECT_EQ(names_of(store_->list("").value()), "1200 ");
  EXPECT_GE(log_.count("listing the versions"), 40u);
  EXPECT_LT(log_.count("listing the versions"), 200u);
  dependencies_.may_continue = []() -> Status { return fail(Errc::kCanceled, "interrupted"); };
  serve_versions(page);
  EXPECT_TRUE(fails(store_->list(""), Errc::kCanceled, "interrupted"));
}

TEST_F(StoreTest, HidesADeletedObjectIfVersionsComeOutOfOrder) {
  const std::vector<std::string> pages = {
      version("DeleteMarker", "a", 2) + version("Version", "b", 1), version("Version", "a", 1), ""};
  serve_versions([&](int n) { return pages.at(static_cast<std::size_t>(n)); });
  EXPECT_EQ(names_of(store_->list("").value()), "b ");
}

TEST_F(StoreTest, ShowsEveryEarlierStateOfAVersionedBucket) {
  serve(MockBucket(), "&conditional-writes=false");
  base::Rng random(1);
  const std::vector<std::string> names = {"a", "a/1", "ab", "b", "c"};
  std::vector<std::map<std::string, std::string>> states(1);
  for (int i = 0; i < 30; ++i) {
    const std::string& name = names[random.below(names.size())];
    auto& state = states.emplace_back(std::map(states.back()));
    if (random.one_in(3)) {
      state.erase(name);
      ASSERT_TRUE(store_->remove(name));
    } else {
      ASSERT_TRUE(store_->put(name, state[name] = std::to_string(i)));
    }
  }
  std::int64_t time_ms = MockBucket::kStartMs;
  for (const auto& state : states) {
    open(storage_->url(), "&as-of=" + base::utc_time(time_ms * 1'000'000));
    time_ms += 1000;
    std::map<std::string, std::string> found;
    for (archive::ListingPage page{{}, false}; !page.is_last;) {
      page = store_->list_after("", found.empty() ? "" : found.rbegin()->first, 1).value();
      for (const auto& object : page.objects) found[object.name] = store_->get(object.name).value();
    }
    EXPECT_EQ(found, state);
    for (const std::string& name : names)
      EXPECT_EQ(store_->get(name).has_value(), state.contains(name)) << name;
  }
  EXPECT_TRUE(fails(store_->put("a", ""), Errc::kInvalid, "read-only"));
  EXPECT_TRUE(fails(store_->remove("a"), Errc::kInvalid, "read-only"));
}

}  // namespace
}  // namespace etcd::s3::testing
