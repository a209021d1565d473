#include "proxy/endpoint_choice.h"

#include <algorithm>

namespace etcd::proxy {

std::vector<std::size_t> EndpointChoice::best() const {
  std::vector<std::size_t> best;
  for (std::size_t i = 0; i < endpoints_.size(); ++i) {
    if (!endpoints_[i].is_active) continue;
    const std::uint16_t priority = endpoints_[i].priority;
    if (!best.empty() && endpoints_[best.front()].priority < priority) continue;
    if (!best.empty() && endpoints_[best.front()].priority > priority) best.clear();
    best.push_back(i);
  }
  return best;
}

std::optional<std::size_t> EndpointChoice::next() {
  constexpr std::uint64_t kUnweightedOneIn = 100;
  std::vector<std::size_t> best = this->best();
  if (best.empty()) return std::nullopt;
  const auto has_weight = [&](std::size_t endpoint) { return endpoints_[endpoint].weight > 0; };
  const auto unweighted = std::stable_partition(best.begin(), best.end(), has_weight);
  // Endpoints of weight 0 are rarely chosen if others have a weight.
  const bool picks_unweighted =
      unweighted == best.begin() || (unweighted != best.end() && rng_.one_in(kUnweightedOneIn));
  if (picks_unweighted)
    return unweighted[static_cast<std::ptrdiff_t>(
        round_robin_++ % static_cast<std::size_t>(best.end() - unweighted))];
  std::uint64_t sum = 0;
  for (auto at = best.begin(); at != unweighted; ++at) sum += endpoints_[*at].weight;
  std::uint64_t share = rng_.below(sum);
  auto at = best.begin();
  for (; share >= endpoints_[*at].weight; ++at) share -= endpoints_[*at].weight;
  return *at;
}

}  // namespace etcd::proxy
