// MetricsPage: the series of a page in Prometheus' text format. Pure.
//
// Lines that are malformed, or whose value is not finite, are skipped.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace etcd::doctor {

class MetricsPage {
 public:
  struct Series {
    std::map<std::string, std::string, std::less<>> labels = {};
    double value = 0;

    // Returns an empty text if there is no such label.
    std::string label(std::string_view name) const;
  };

  static MetricsPage parse(std::string_view text);

  bool empty() const { return series_.empty(); }
  std::span<const Series> all(std::string_view name) const;
  // Returns the value of the first series of that name.
  std::optional<double> value(std::string_view name) const;

 private:
  std::map<std::string, std::vector<Series>, std::less<>> series_;
};

}  // namespace etcd::doctor
