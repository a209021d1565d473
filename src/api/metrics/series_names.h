// SeriesNames: decides which values of a label, such as clients, have series of their own.
//
// A busy name takes a free place, or else the place of the name that has been idle longest. Each
// new name costs the monitoring system new series, so replacements are limited.
//
// Invariants: replacements in a time t ≤ kMaxBurst + t / kInterval; a name keeps its place for at
// least kInterval after it was last busy.
// Owner: ClientMetrics or SpaceMetrics. All times are monotonic.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace etcd::api {

// Whether the metrics name prefixes and clients. Without names, everything counts as `other`.
enum class Names : std::uint8_t { kHidden, kShown };

class SeriesNames {
 public:
  static constexpr std::chrono::seconds kInterval{10};
  static constexpr int kMaxBurst = 6;

  // `remove_series` is called for each name that loses its place.
  explicit SeriesNames(std::function<void(const std::string&)> remove_series)
      : remove_series_(std::move(remove_series)) {}

  // Records any activity, however small. Ignores a name without a place.
  void note_active(const std::string& name, std::chrono::nanoseconds now);
  // `busy` begins with the busiest name. A place is free while there are fewer than `max_names`.
  void admit(const std::vector<std::string>& busy, std::size_t max_names,
             std::chrono::nanoseconds now);

  std::set<std::string> all() const;

 private:
  struct Place {
    std::chrono::nanoseconds last_active;
    std::chrono::nanoseconds last_busy;

    auto operator<=>(const Place&) const = default;
  };

  bool evict_idlest(std::chrono::nanoseconds now);

  const std::function<void(const std::string&)> remove_series_;
  std::map<std::string, Place> places_;
  std::chrono::nanoseconds next_eviction_ = std::chrono::nanoseconds::min();
};

}  // namespace etcd::api
