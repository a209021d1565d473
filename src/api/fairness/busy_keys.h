// BusyKeys: the prefixes and keys that one loop's calls have used most in the last 10 to 20 s.
//
// It keeps three Space-Saving tables (Metwally, Agrawal and El Abbadi, 2005): a new row replaces
// the row with the lowest score and inherits that score. So memory is constant, and a row with more
// than 1/kRows of all scores is never lost. Small calls are sampled; large ones always enter.
//
// Owner: a Lane. note() runs on its loop; add_to() may be called from any thread. Pure: all times
// are given, and are monotonic.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <mutex>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "apply/request.h"
#include "base/rng.h"
#include "rpc/call.h"

namespace etcd::mvcc {
class GroupNames;
}

namespace etcd::api {

struct KeyUse {
  std::string_view key;   // the first key of a range
  std::int64_t keys = 1;  // read or written
  std::size_t bytes = 0;  // of the request and the response, as far as they are known
};

// A Txn counts for one key: that of its first put, delete, range or compare, in this order.
std::string_view first_key_of(const apply::TxnRequest& request);

// These are estimates. They leave out the calls before the row entered its table.
struct KeyLoad {
  std::int64_t calls = 0;
  std::int64_t keys = 0;
  std::int64_t bytes = 0;

  KeyLoad& operator+=(const KeyLoad& other);
  // A hundred keys, and 16 KiB, each count as much as a call.
  std::int64_t score() const;
};

// The sum over the loops.
struct BusyKeysReport {
  struct Prefix {
    std::string client;  // as rpc::Client::text()
    std::string method;
    std::string prefix;
    auto operator<=>(const Prefix&) const = default;
  };
  std::map<Prefix, KeyLoad> groups;      // by mvcc::group_of()
  std::map<Prefix, KeyLoad> top_groups;  // the same calls, by mvcc::top_group_of()
  std::map<std::string, KeyLoad> keys;

  // Returns each call once, under the prefix that `space` lists for its key.
  std::map<Prefix, KeyLoad> prefixes(const mvcc::GroupNames& names) const;
};

class BusyKeys {
 public:
  static constexpr std::size_t kRows = 256;
  static constexpr std::size_t kMaxKeyBytes = 200;  // Longer keys and prefixes are truncated.
  static constexpr std::int64_t kSampleEvery = 32;
  static constexpr std::int64_t kMaxSampledKeys = 100;
  static constexpr std::size_t kMaxSampledBytes = 16 << 10;
  static constexpr std::chrono::seconds kPeriod{10};

  explicit BusyKeys(std::uint64_t seed) : rng_(seed) {}

  void note(const rpc::CallInfo& call, const KeyUse& use, std::chrono::nanoseconds now) {
    if (use.keys > kMaxSampledKeys || use.bytes > kMaxSampledBytes) return enter(call, use, 1, now);
    if (--until_sample_ > 0) return;
    until_sample_ = 1 + static_cast<std::int64_t>(rng_.below(2 * kSampleEvery - 1));
    enter(call, use, kSampleEvery, now);
  }
  void add_to(BusyKeysReport& sum, std::chrono::nanoseconds now) const;
  // Returns the time that a report made at `now` covers.
  static std::chrono::nanoseconds span(std::chrono::nanoseconds now) {
    return kPeriod + now % kPeriod;
  }

 private:
  template <typename Name>
  class Table {
   public:
    // `make_name` is called only if the table has no row with that hash.
    template <typename MakeName>
    void add(std::uint64_t hash, const KeyLoad& load, MakeName make_name);
    void add_to(std::map<Name, KeyLoad>& sum) const;

   private:
    struct Rank {
      std::uint64_t hash;
      std::int64_t score;  // includes the inherited score
    };
    std::vector<Rank> ranks_;  // It is separate from rows_, so that a search reads little memory.
    std::vector<std::pair<Name, KeyLoad>> rows_;
  };
  struct Tables {
    std::int64_t period = -1;  // the time divided by kPeriod
    Table<BusyKeysReport::Prefix> groups = {};
    Table<BusyKeysReport::Prefix> top_groups = {};
    Table<std::string> keys = {};
  };

  void enter(const rpc::CallInfo& call, const KeyUse& use, std::int64_t weight,
             std::chrono::nanoseconds now);

  base::Rng rng_;
  std::int64_t until_sample_ = kSampleEvery;
  mutable std::mutex mutex_;  // guards what follows
  Tables current_;
  Tables previous_;
};

}  // namespace etcd::api
