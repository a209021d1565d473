#include "s3/bucket_tickets.h"

#include <chrono>
#include <functional>

#include "s3/testing/fixture.h"
#include "s3/testing/mock_bucket.h"

namespace etcd::s3::testing {
namespace {

class BucketTicketsTest : public Fixture {
 protected:
  static constexpr MemberId kFirst{0xa};
  static constexpr MemberId kSecond{0xb};

  BucketTicketsTest() { set_keys(); }

  Result<std::unique_ptr<ticket::Store>> open_at(const std::string& url) {
    return BucketTickets::open(parse_target("s3://bucket/etcd?region=here&endpoint=" + url).value(),
                               dependencies_);
  }
  void serve_tickets(RecordingServer::Handler handler, const std::string& options = {}) {
    tickets_.reset();
    storage_ = std::make_unique<RecordingServer>(std::move(handler));
    tickets_ = open_at(storage_->url() + options).value();
  }
  void serve_error(int status, const std::string& code) {
    serve_tickets([=](const rpc::HttpRequest&) { return error_response(status, code); });
  }

  static std::string etag_of(const std::string& content) {
    return '"' + base::to_hex(base::sha256(content)) + '"';
  }
  // A bucket with one object, which has an ETag.
  // `understand` turns the header If-Match into the ETag to compare. An empty ETag always passes.
  static RecordingServer::Handler one_object(
      const std::function<std::string(const std::string&)>& understand = std::identity()) {
    return [=, content = std::string(), won_by = std::string(),
            counter = std::string()](const rpc::HttpRequest& request) mutable {
      std::string condition(request.header("if-match"));
      if (!condition.empty()) condition = understand(condition);
      if (content.empty() && (request.method != "PUT" || !condition.empty()))
        return error_response(404, "NoSuchKey");
      if (!condition.empty() && condition != etag_of(content))
        return error_response(412, "PreconditionFailed");
      if (request.method != "GET") content = request.body.view();
      if (request.method != "GET") won_by = request.header("x-amz-meta-won-by");
      if (request.method != "GET") counter = request.header("x-amz-meta-counter");
      rpc::HttpResponse response = ok(request.method == "GET" ? content : "");
      response.headers.emplace_back("etag", etag_of(content));
      if (!won_by.empty()) response.headers.emplace_back("x-amz-meta-won-by", won_by);
      if (!counter.empty()) response.headers.emplace_back("x-amz-meta-counter", counter);
      return response;
    };
  }

  const ticket::Name name_{std::string(32, '7'), {kFirst, kSecond}};
  std::unique_ptr<ticket::Store> tickets_;
};

TEST_F(BucketTicketsTest, SwapsWithTheEtagOfItsRead) {
  serve_tickets(one_object(), "&sse=AES256");
  ASSERT_TRUE(succeeds(tickets_->create(name_)));
  EXPECT_EQ(storage_->last().path, "/bucket/etcd/" + name_.text);
  EXPECT_EQ(storage_->last().body.view(), name_.text + " open\n");
  EXPECT_EQ(storage_->last().header("if-none-match"), "*");
  const ticket::Ticket open = tickets_->read(name_).value();
  ASSERT_TRUE(open.is_open());
  EXPECT_TRUE(succeeds(tickets_->swap(name_, open.version, kSecond)));
  EXPECT_EQ(storage_->last().header("if-match"), etag_of(name_.text + " open\n"));
  EXPECT_EQ(storage_->last().header("x-amz-server-side-encryption"), "AES256");
  EXPECT_EQ(storage_->last().body.view(), name_.text + " b\n");
  EXPECT_TRUE(fails(tickets_->swap(name_, open.version, kFirst), Errc::kExists, ""));
  EXPECT_TRUE(tickets_->read(name_).value().is_won_by(kSecond));
}

TEST_F(BucketTicketsTest, KeepsTheWinningMemberWhenARecoveryTakesTheTicket) {
  const auto swap = [&](MemberId id) {
    return tickets_->swap(name_, tickets_->read(name_)->version, id);
  };
  for (const MemberId winner : {MemberId(), kFirst, kSecond}) {
    serve_tickets(one_object());
    ASSERT_TRUE(tickets_->create(name_));
    ASSERT_TRUE(winner == MemberId() || swap(winner));
    ASSERT_TRUE(swap(ticket::kRecovery));
    EXPECT_EQ(storage_->last().body.view(), name_.text + " ffffffffffffffff\n");
    EXPECT_TRUE(tickets_->read(name_)->is_won_by(ticket::kRecovery));
    EXPECT_EQ(tickets_->read(name_)->winning_member(), winner);
  }
}

TEST_F(BucketTicketsTest, AdvancesTheCounterOnlyWhileTheWinnerStays) {
  serve_tickets(one_object());
  ASSERT_TRUE(tickets_->create(name_));
  ASSERT_TRUE(tickets_->swap(name_, tickets_->read(name_)->version, kFirst));
  const ticket::Ticket won = tickets_->read(name_).value();
  EXPECT_TRUE(succeeds(tickets_->advance(name_, won, 12)));
  EXPECT_EQ(storage_->last().body.view(), name_.text + " a\n");
  EXPECT_EQ(storage_->last().header("x-amz-meta-counter"), "12");
  EXPECT_EQ(tickets_->read(name_)->counter, 12U);
  ASSERT_TRUE(tickets_->swap(name_, won.version, ticket::kRecovery));
  EXPECT_TRUE(fails(tickets_->advance(name_, won, 13), Errc::kExists, ""));
  EXPECT_TRUE(tickets_->read(name_)->is_won_by(ticket::kRecovery));
  EXPECT_EQ(tickets_->read(name_)->counter, 12U);
  ASSERT_TRUE(tickets_->remove(name_));
  EXPECT_TRUE(fails(tickets_->advance(name_, won, 13), Errc::kExists, ""));
  EXPECT_EQ(tickets_->read(name_)->state, ticket::Ticket::State::kMissing);
}

TEST_F(BucketTicketsTest, TakesATicketWithinASecondOfTheLastWrite) {
  using SteadyClock = std::chrono::steady_clock;
  serve_tickets([bucket = one_object(),
                 free_at = SteadyClock::time_point()](const rpc::HttpRequest& request) mutable {
    if (request.method != "PUT") return bucket(request);
    if (SteadyClock::now() < free_at) return error_response(429, "TooManyRequests");
    free_at = SteadyClock::now() + std::chrono::seconds(1);
    return bucket(request);
  });
  ASSERT_TRUE(tickets_->create(name_));
  EXPECT_TRUE(succeeds(tickets_->swap(name_, tickets_->read(name_)->version, ticket::kRecovery)));
}

TEST_F(BucketTicketsTest, DistinguishesAMissingTicketFromAMissingBucket) {
  serve_error(404, "NoSuchKey");
  EXPECT_EQ(tickets_->read(name_).value().state, ticket::Ticket::State::kMissing);
  EXPECT_TRUE(fails(tickets_->swap(name_, "\"1\"", kFirst), Errc::kExists, ""));
  EXPECT_TRUE(succeeds(tickets_->remove(name_)));
  serve_error(404, "NoSuchBucket");
  EXPECT_FALSE(tickets_->read(name_));
  EXPECT_FALSE(tickets_->remove(name_));
}

TEST_F(BucketTicketsTest, RetriesAConflictWithTheSameCondition) {
  serve_tickets([this](const rpc::HttpRequest&) {
    return storage_->count() == 1 ? error_response(409, "ConditionalRequestConflict") : ok();
  });
  EXPECT_TRUE(succeeds(tickets_->swap(name_, "\"1\"", kFirst)));
  EXPECT_EQ(storage_->request(1).header("if-match"), "\"1\"");
}

TEST_F(BucketTicketsTest, NeverDropsARejectedCondition) {
  serve_error(501, "NotImplemented");
  EXPECT_TRUE(
      fails(tickets_->swap(name_, "\"1\"", kFirst), Errc::kUnsupported, "no conditional writes"));
  EXPECT_EQ(storage_->last().header("if-match"), "\"1\"");
}

TEST_F(BucketTicketsTest, SendsACreationOnceIfItIsRejected) {
  for (const auto& [status, code] :
       {std::pair{503, "SlowDown"}, {504, ""}, {409, "ConditionalRequestConflict"}}) {
    serve_error(status, code);
    EXPECT_FALSE(tickets_->create(name_));
    EXPECT_EQ(storage_->count(), 1u) << status;
  }
}

TEST_F(BucketTicketsTest, SendsACreationOnceIfItsReplyIsLost) {
  std::atomic<int> requests = 0;
  std::vector<rpc::HttpResponder> unanswered;
  const MockServer silent([&](const rpc::HttpRequest& request, rpc::HttpResponder responder) {
    ++requests;
    if (request.method == "PUT") return unanswered.push_back(std::move(responder));
    unanswered.clear();
    std::move(responder).respond(ok());
  });
  const auto tickets = open_at("http://" + silent.address()).value();
  EXPECT_FALSE(tickets->create(name_));
  EXPECT_LE(requests, 1);
  EXPECT_TRUE(succeeds(tickets->remove(name_)));  // The server drops the responders on its thread.
}

TEST_F(BucketTicketsTest, RejectsAVersionThatWouldMatchAnyObject) {
  serve_tickets(one_object());
  for (const char* version : {"", "*", "\"*\"", "\"1\"\r\n"})
    EXPECT_TRUE(fails(tickets_->swap(name_, version, kFirst), Errc::kInvalid, "not a valid ETag"));
  EXPECT_EQ(storage_->count(), 0u);
}

TEST_F(BucketTicketsTest, RejectsATicketThatAStrangerHasWon) {
  serve_tickets(one_object());
  ASSERT_TRUE(succeeds(tickets_->create(name_)));
  ASSERT_TRUE(succeeds(tickets_->swap(name_, tickets_->read(name_).value().version, MemberId(9))));
  EXPECT_TRUE(fails(tickets_->read(name_), Errc::kCorrupt, "is not a valid ticket"));
}

TEST_F(BucketTicketsTest, PassesTheTestOfTheStorageOnlyWithEtagsAndIfMatch) {
  serve_tickets(one_object());
  EXPECT_TRUE(succeeds(ticket::check_conditions(*tickets_, name_)));
  serve_tickets(one_object([](const std::string&) { return ""; }));
  EXPECT_TRUE(fails(ticket::check_conditions(*tickets_, name_), Errc::kUnsupported, "If-Match"));
  serve_tickets(MockBucket());
  EXPECT_TRUE(fails(ticket::check_conditions(*tickets_, name_), Errc::kUnsupported, "no ETag"));
}

TEST_F(BucketTicketsTest, OmitsTheQuotesOfTheEtagForCeph) {
  serve_tickets(one_object([](const std::string& etag) { return '"' + etag + '"'; }));
  EXPECT_TRUE(succeeds(ticket::check_conditions(*tickets_, name_)));
  EXPECT_TRUE(fails(tickets_->swap(name_, "\"1\"", kFirst), Errc::kExists, ""));
  EXPECT_EQ(storage_->last().header("if-match"), "1");
}

TEST_F(BucketTicketsTest, KeepsTheQuotesAfterALostRace) {
  serve_tickets(one_object([](const std::string& etag) { return etag[0] == '"' ? etag : ""; }));
  EXPECT_TRUE(succeeds(ticket::check_conditions(*tickets_, name_)));
  ASSERT_TRUE(succeeds(tickets_->create(name_)));
  const std::string version = tickets_->read(name_).value().version;
  ASSERT_TRUE(succeeds(tickets_->swap(name_, version, kFirst)));
  const auto restarted = open_at(storage_->url()).value();
  EXPECT_TRUE(fails(restarted->swap(name_, version, kSecond), Errc::kExists, ""));
  EXPECT_TRUE(tickets_->read(name_).value().is_won_by(kFirst));
}

TEST_F(BucketTicketsTest, RefusesAStorageThatObeysNeitherFormOfTheEtag) {
  serve_tickets(one_object([](const std::string& etag) { return etag[0] == '"' ? "other" : ""; }));
  EXPECT_TRUE(fails(ticket::check_conditions(*tickets_, name_), Errc::kUnsupported, "ignores"));
  serve_tickets(one_object([](const std::string&) { return "other"; }));
  EXPECT_TRUE(
      fails(ticket::check_conditions(*tickets_, name_), Errc::kUnsupported, "swap rejected"));
}

TEST_F(BucketTicketsTest, SendsTheChecksumThatObjectLockNeeds) {
  for (const char* header : {"x-amz-checksum-sha256", "content-md5"}) {
    serve_tickets([header, bucket = one_object()](const rpc::HttpRequest& request) {
      if (request.method != "PUT") return bucket(request);
      EXPECT_NE(request.header("if-match").empty(), request.header("if-none-match").empty());
      return request.header(header).empty() ? error_response(400, "InvalidRequest")
                                            : bucket(request);
    });
    EXPECT_TRUE(succeeds(ticket::check_conditions(*tickets_, name_))) << header;
  }
}

TEST_F(BucketTicketsTest, ObeysTheChecksumOfTheTarget) {
  for (const std::string checksum : {"sha256", "md5", "none"}) {
    serve_tickets(one_object(), "&checksum=" + checksum);
    ASSERT_TRUE(succeeds(tickets_->create(name_)));
    EXPECT_EQ(storage_->last().header("x-amz-checksum-sha256").empty(), checksum != "sha256");
    EXPECT_EQ(storage_->last().header("content-md5").empty(), checksum != "md5");
  }
}

TEST_F(BucketTicketsTest, TakesThePageOfAProxyForAnOutage) {
  struct Page {
    int status;
    rpc::HttpFields headers = {};
  };
  const rpc::HttpFields of_a_file = {{"etag", "\"1\""}, {"content-type", "text/html"}};
  for (const Page& page : {Page{200}, Page{200, of_a_file}, Page{501}}) {
    serve_tickets([page](const rpc::HttpRequest&) {
      return rpc::HttpResponse{page.status, page.headers, ok("<html>Back soon</html>").body};
    });
    EXPECT_TRUE(fails(tickets_->read(name_), page.status == 200 ? Errc::kCorrupt : Errc::kIo, ""));
    EXPECT_TRUE(fails(tickets_->create(name_), Errc::kIo, ""));
    EXPECT_TRUE(fails(tickets_->swap(name_, "\"1\"", kFirst), Errc::kIo, ""));
    EXPECT_TRUE(fails(tickets_->remove(name_), Errc::kIo, ""));
  }
}

TEST_F(BucketTicketsTest, RejectsATargetWithoutConditionalWrites) {
  serve_tickets(one_object());
  EXPECT_TRUE(fails(open_at(storage_->url() + "&conditional-writes=false"), Errc::kInvalid,
                    "a witness allows neither"));
}

}  // namespace
}  // namespace etcd::s3::testing
