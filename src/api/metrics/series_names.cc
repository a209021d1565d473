#include "api/metrics/series_names.h"

#include <algorithm>

namespace etcd::api {

void SeriesNames::note_active(const std::string& name, std::chrono::nanoseconds now) {
  if (const auto place = places_.find(name); place != places_.end())
    place->second.last_active = now;
}

void SeriesNames::admit(const std::vector<std::string>& busy, std::size_t max_names,
                        std::chrono::nanoseconds now) {
  // This comes first, so that no busy name is evicted below.
  for (const std::string& name : busy) {
    if (const auto place = places_.find(name); place != places_.end()) place->second = {now, now};
  }
  for (const std::string& name : busy) {
    if (places_.contains(name)) continue;
    if (places_.size() >= max_names && !evict_idlest(now)) return;
    places_[name] = {now, now};
  }
}

bool SeriesNames::evict_idlest(std::chrono::nanoseconds now) {
  if (now < next_eviction_) return false;
  auto idlest = places_.end();
  for (auto place = places_.begin(); place != places_.end(); ++place) {
    if (now - place->second.last_busy < kInterval) continue;
    if (idlest == places_.end() || place->second < idlest->second) idlest = place;
  }
  if (idlest == places_.end()) return false;
  next_eviction_ = std::max(next_eviction_, now - (kMaxBurst - 1) * kInterval) + kInterval;
  remove_series_(idlest->first);
  places_.erase(idlest);
  return true;
}

std::set<std::string> SeriesNames::all() const {
  std::set<std::string> names;
  for (const auto& [name, place] : places_) names.insert(name);
  return names;
}

}  // namespace etcd::api
