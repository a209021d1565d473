#include "rpc/accounts.h"

#include <algorithm>
#include <utility>

namespace etcd::rpc {

std::shared_ptr<Account> Accounts::enter(Client client, std::chrono::nanoseconds now,
                                         const std::optional<std::string>& common_name) {
  const std::lock_guard lock(mutex_);
  const auto [found, is_new] = entries_.try_emplace(client.id);
  Entry& entry = found->second;
  if (is_new) {
    entry.account = std::make_shared<Account>(std::move(client), methods_, budget_);
    entry.older = entry.newer = {{}, now};
  } else if (entry.connections == 0) {
    departed_.erase(entry.place);
  }
  if (common_name) entry.common_name = common_name;
  if (entry.connections++ == 0) ++connected_;
  return entry.account;
}

void Accounts::leave(const Account& account, std::chrono::nanoseconds now) {
  const std::lock_guard lock(mutex_);
  Entry& entry = entries_.at(account.client.id);
  if (--entry.connections > 0) return;
  if (--connected_ > 0) shared_until_ = now + 2 * kPeriod;
  entry.place = departed_.insert(departed_.end(), account.client.id);
  if (departed_.size() <= kMaxDeparted) return;
  const auto oldest = entries_.find(departed_.front());
  others_ += oldest->second.account->usage();
  entries_.erase(oldest);
  departed_.pop_front();
}

// If the loop was idle for a whole period, the old readings would dilute the next rates.
void Accounts::begin_period(std::chrono::nanoseconds now) {
  const bool was_idle = now >= std::exchange(next_period_, now + kPeriod) + kPeriod;
  const std::lock_guard lock(mutex_);
  for (auto& [id, entry] : entries_) {
    const Reading reading{entry.account->usage(), now};
    entry.older = was_idle ? reading : entry.newer;
    entry.newer = reading;
  }
}

void Accounts::add_to(ClientsUsage& sum, std::chrono::nanoseconds now) const {
  const std::lock_guard lock(mutex_);
  sum.others += others_;
  for (const auto& [id, entry] : entries_) {
    ClientUsage& to = sum.clients[id];
    to.client = entry.account->client;
    if (entry.common_name) to.common_name = entry.common_name;
    to.connections += entry.connections;
    Usage usage = entry.account->usage();
    to.total += usage;
    usage.combine(entry.older.usage, [](std::int64_t& all, std::int64_t old) { all -= old; });
    const double seconds =
        std::max(1.0, std::chrono::duration<double>(now - entry.older.at).count());
    to.rate.combine(usage, [&](double& rate, std::int64_t recent) {
      rate += static_cast<double>(std::max<std::int64_t>(recent, 0)) / seconds;
    });
    const std::vector<std::int64_t> by_method = entry.account->requests_by_method();
    to.requests_by_method.resize(methods_);
    for (std::size_t i = 0; i < methods_; ++i) to.requests_by_method[i] += by_method[i];
  }
}

}  // namespace etcd::rpc
