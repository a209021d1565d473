// Accounts: the accounts of one loop's clients, and what they have used lately.
//
// An account stays while its client has a connection. Of departed clients, the last kMaxDeparted
// are kept and the rest are added to "others".
// Owner: a Shard, on its loop. add_to() may be called from any thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "rpc/account.h"

namespace etcd::rpc {

struct ClientUsage {
  Client client;
  std::size_t connections = 0;
  std::optional<std::string> common_name = {};  // Of the certificate of a recent connection.
  Usage total = {};
  UsageRate rate = {};                                // over the last one or two periods
  std::vector<std::int64_t> requests_by_method = {};  // by Method::index
};

// The sum over the loops of a server.
struct ClientsUsage {
  std::unordered_map<std::uint64_t, ClientUsage> clients;  // by Client::id
  Usage others;
};

class Accounts {
 public:
  static constexpr std::size_t kMaxDeparted = 1024;
  static constexpr std::chrono::seconds kPeriod{5};

  // `methods` is the size of the server's ServiceTable. All times are monotonic.
  explicit Accounts(std::size_t methods, std::shared_ptr<base::MemoryBudget> budget =
                                             std::make_shared<base::MemoryBudget>())
      : methods_(methods), budget_(std::move(budget)) {}

  // Adds a connection to the client's account, which is created if necessary.
  std::shared_ptr<Account> enter(Client client, std::chrono::nanoseconds now,
                                 const std::optional<std::string>& common_name = {});
  void leave(const Account& account, std::chrono::nanoseconds now);
  // True if no two clients have been connected at the same time within the last two periods.
  bool has_one_client(std::chrono::nanoseconds now) const {
    return connected_ < 2 && now >= shared_until_;
  }

  // Begins a new period if that is due. The loop calls it after each pass.
  void tick(std::chrono::nanoseconds now) {
    if (now >= next_period_) begin_period(now);
  }
  void add_to(ClientsUsage& sum, std::chrono::nanoseconds now) const;

 private:
  struct Reading {
    Usage usage;
    std::chrono::nanoseconds at;
  };
  struct Entry {
    std::shared_ptr<Account> account;
    std::size_t connections = 0;
    std::optional<std::string> common_name;
    Reading older;  // Rates are measured from here.
    Reading newer;
    std::list<std::uint64_t>::iterator place = {};  // in departed_, if there is no connection
  };

  void begin_period(std::chrono::nanoseconds now);

  const std::size_t methods_;
  const std::shared_ptr<base::MemoryBudget> budget_;
  std::size_t connected_ = 0;  // clients
  std::chrono::nanoseconds shared_until_ = std::chrono::nanoseconds::min();
  std::chrono::nanoseconds next_period_ = std::chrono::nanoseconds::min();
  std::list<std::uint64_t> departed_;  // oldest first

  mutable std::mutex mutex_;  // guards what follows
  std::unordered_map<std::uint64_t, Entry> entries_;
  Usage others_;
};

}  // namespace etcd::rpc
