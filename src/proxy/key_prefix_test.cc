#include "proxy/key_prefix.h"

#include <gtest/gtest.h>

#include "client/encoding.h"
#include "client/messages.h"

namespace etcd::proxy {
namespace {

using namespace client;

const KeyPrefix kPrefix("app/");

template <typename Request>
Request sent(const Request& request) {
  const auto bytes = kPrefix.add_to(encode(request), shape_of(Request::kMethod.path).request);
  EXPECT_TRUE(bytes) << describe(bytes.error());
  Request sent;
  EXPECT_TRUE(decode(*bytes, sent));
  return sent;
}

RangeRequest range(std::string key, std::string end) {
  RangeRequest request;
  request.key = std::move(key);
  request.range_end = std::move(end);
  return request;
}

TEST(KeyPrefix, ConfinesRangesToThePrefix) {
  const std::string to_the_end(1, '\0');
  EXPECT_EQ(sent(range("a", "")).key, "app/a");
  EXPECT_EQ(sent(range("a", "")).range_end, "");
  EXPECT_EQ(sent(range("a", "b")).range_end, "app/b");
  EXPECT_EQ(sent(range("a", to_the_end)).range_end, "app0");
  const KeyPrefix last("\xff\xff");
  const auto bytes =
      last.add_to(encode(range("a", to_the_end)), shape_of(RangeRequest::kMethod.path).request);
  RangeRequest request;
  ASSERT_TRUE(bytes && decode(*bytes, request));
  EXPECT_EQ(request.range_end, to_the_end);
}

TEST(KeyPrefix, OmitsAnEmptyRangeEnd) {
  const std::string empty_end("\x12\x00", 2);
  for (const std::string& request : {encode(range("a", "")), encode(range("a", "b"))}) {
    const auto bytes =
        kPrefix.add_to(request + empty_end, shape_of(RangeRequest::kMethod.path).request);
    ASSERT_TRUE(bytes);
    EXPECT_EQ(*bytes, encode(range("app/a", "")));
  }
}

TEST(KeyPrefix, PrefixesEachKeyOfATransaction) {
  TxnRequest inner;
  RequestOp put;
  put.request_put.emplace();
  put.request_put->key = "c";
  inner.failure.push_back(put);
  TxnRequest txn;
  Compare compare;
  compare.key = "a";
  compare.range_end = "b";
  txn.compare.push_back(compare);
  RequestOp nested;
  nested.request_txn.push_back(inner);
  txn.success.push_back(nested);
  const TxnRequest changed = sent(txn);
  EXPECT_EQ(changed.compare[0].key, "app/a");
  EXPECT_EQ(changed.compare[0].range_end, "app/b");
  EXPECT_EQ(changed.success[0].request_txn[0].failure[0].request_put->key, "app/c");
}

TEST(KeyPrefix, RejectsRequestsWithoutAKey) {
  EXPECT_EQ(
      kPrefix.add_to(encode(PutRequest()), shape_of(PutRequest::kMethod.path).request).error().code,
      Errc::kEmptyKey);
  TxnRequest txn;
  txn.success.emplace_back().request_put.emplace();
  EXPECT_EQ(kPrefix.add_to(encode(txn), shape_of(TxnRequest::kMethod.path).request).error().code,
            Errc::kEmptyKey);
}

TEST(KeyPrefix, ConfinesAWatchWithoutAKey) {
  WatchRequest watch;
  watch.create_request.emplace();
  const auto bytes = kPrefix.add_to(encode(watch), shape_of("/etcdserverpb.Watch/Watch").request);
  WatchRequest changed;
  ASSERT_TRUE(bytes && decode(*bytes, changed));
  EXPECT_EQ(changed.create_request->key, "app/");
}

TEST(KeyPrefix, StripsThePrefixFromResponses) {
  TxnResponse response;
  response.header.revision = 7;
  ResponseOp op;
  op.response_range.emplace();
  op.response_range->kvs.emplace_back().key = "app/a";
  op.response_range->kvs.back().value = "app/ stays in a value";
  response.responses.push_back(op);
  const auto bytes =
      kPrefix.strip_from(encode(response), shape_of(TxnRequest::kMethod.path).response);
  TxnResponse changed;
  ASSERT_TRUE(bytes && decode(*bytes, changed));
  EXPECT_EQ(changed.header.revision, 7);
  EXPECT_EQ(changed.responses[0].response_range->kvs[0].key, "a");
  EXPECT_EQ(changed.responses[0].response_range->kvs[0].value, "app/ stays in a value");
}

TEST(KeyPrefix, HidesTheKeysOfALeaseThatAreInOtherNamespaces) {
  LeaseTimeToLiveResponse response;
  response.TTL = 7;
  response.keys = {"other/secret", "app/a", "app", "application/b", "app/c"};
  const auto bytes =
      kPrefix.strip_from(encode(response), shape_of(LeaseTimeToLiveRequest::kMethod.path).response);
  LeaseTimeToLiveResponse changed;
  ASSERT_TRUE(bytes && decode(*bytes, changed));
  EXPECT_EQ(changed.TTL, 7);
  EXPECT_EQ(changed.keys, (std::vector<std::string>{"a", "c"}));
}

TEST(KeyPrefix, RejectsDeepNesting) {
  TxnRequest txn;
  for (int depth = 0; depth < 200; ++depth) {
    TxnRequest outer;
    outer.success.emplace_back().request_txn.push_back(std::move(txn));
    txn = std::move(outer);
  }
  EXPECT_EQ(kPrefix.add_to(encode(txn), shape_of(TxnRequest::kMethod.path).request).error().code,
            Errc::kInvalid);
}

TEST(KeyPrefix, RefusesKeysThatThePrefixMakesTooLarge) {
  TxnRequest txn;
  txn.compare.resize(100);
  for (Compare& compare : txn.compare) compare.key = "k";
  const MessageShape* const shape = shape_of(TxnRequest::kMethod.path).request;
  EXPECT_TRUE(kPrefix.add_to(encode(txn), shape, 500));
  EXPECT_EQ(kPrefix.add_to(encode(txn), shape, 499).error().code, Errc::kRequestTooLarge);
}

TEST(KeyPrefix, WidensALengthThatOutgrowsItsBytes) {
  for (std::size_t size = 100; size < 130; ++size) {
    TxnRequest txn;
    txn.success.emplace_back().request_put.emplace().key = std::string(size, 'k');
    EXPECT_EQ(sent(txn).success.at(0).request_put->key, "app/" + std::string(size, 'k'));
  }
}

}  // namespace
}  // namespace etcd::proxy
