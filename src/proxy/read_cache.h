// ReadCache: responses to serializable reads, kept until their keys are written through this proxy.
//
// The cache does not notice writes that bypass the proxy, so its entries expire after some seconds.
// Invariant: a response is not kept if its keys were written while the read was in flight.
//
// Pure: time is an input. It has one owner.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>

#include "base/bytes.h"
#include "mvcc/key_range.h"

namespace etcd::proxy {

class ReadCache {
 public:
  struct Limits {
    std::size_t answers = 2048;
    std::size_t bytes = 64 << 20;
    std::int64_t age_ns = 10'000'000'000;
  };
  explicit ReadCache(const Limits& limits) : limits_(limits) {}

  // Returns null if there is no entry for the encoded request. The result is valid until the cache
  // changes.
  const base::SharedBytes* find(std::string_view request, std::int64_t now_ns);

  // The caller takes a ticket when it starts a read, and passes it to add() with the response.
  struct Ticket {
    std::uint64_t change = 0;
    std::int64_t begun_ns = 0;
  };
  Ticket begin_read(std::int64_t now_ns) const { return {changes_made_, now_ns}; }
  // The response depends on `keys`. A read at a fixed revision has none, since no write changes it.
  void add(const Ticket& ticket, std::string request, const std::optional<mvcc::KeyRange>& keys,
           base::SharedBytes answer);
  // Invalidates the entries and the reads in flight that depend on the keys.
  void drop(const mvcc::KeyRange& keys);
  // Invalidates all entries and all reads in flight.
  void clear();

  std::size_t size() const { return answers_.size(); }
  std::size_t bytes() const { return bytes_; }

 private:
  // Unlike a KeyRange, this owns its bytes.
  struct Keys {
    explicit Keys(const mvcc::KeyRange& range)
        : begin(range.begin), end(range.end), kind(range.kind) {}
    mvcc::KeyRange view() const { return {begin, end, kind}; }
    std::size_t size() const { return begin.size() + end.size(); }

    std::string begin;
    std::string end;
    mvcc::KeyRange::Kind kind;
  };
  struct Answer {
    std::string request;
    std::optional<Keys> keys;
    base::SharedBytes bytes;
    std::int64_t expires_at_ns;
    std::size_t counted_bytes;
  };
  using Answers = std::list<Answer>;  // The most recently used entry is first.
  using Index = std::multimap<std::string, Answers::iterator, std::less<>>;

  void remember(const mvcc::KeyRange& change);
  bool has_changed_since(const Ticket& ticket, const mvcc::KeyRange& keys) const;
  void remove(Answers::iterator answer);
  Index& index_of(const Keys& keys) {
    return keys.kind == mvcc::KeyRange::Kind::kSingle ? single_ : ranges_;
  }

  const Limits limits_;
  Answers answers_;
  std::unordered_map<std::string_view, Answers::iterator> by_request_;
  // Both indexes are ordered by the first key of an entry.
  Index single_;
  Index ranges_;
  std::size_t bytes_ = 0;
  std::deque<Keys> changes_;  // Only the latest writes are remembered.
  std::size_t bytes_of_changes_ = 0;
  std::uint64_t changes_made_ = 0;
  std::uint64_t cleared_at_change_ = 0;
};

}  // namespace etcd::proxy
