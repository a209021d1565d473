#include "doctor/metrics_page.h"

#include <charconv>
#include <cmath>
#include <utility>

#include "base/go_text.h"
#include "base/url.h"

namespace etcd::doctor {

namespace {

// `line` begins after the opening quote, and is advanced past the closing one.
std::optional<std::string> take_label_value(std::string_view& line) {
  std::string value;
  for (std::size_t i = 0; i < line.size(); ++i) {
    if (line[i] == '"') {
      line.remove_prefix(i + 1);
      return value;
    }
    const bool is_escape = line[i] == '\\' && i + 1 < line.size();
    if (is_escape) ++i;
    value += is_escape && line[i] == 'n' ? '\n' : line[i];
  }
  return std::nullopt;
}

// `line` begins after the name of the metric.
std::optional<MetricsPage::Series> parse_series(std::string_view line) {
  MetricsPage::Series series;
  if (line.starts_with('{')) {
    line.remove_prefix(1);
    while (!line.starts_with('}')) {
      const std::size_t equals = line.find("=\"");
      if (equals == std::string_view::npos) return std::nullopt;
      const std::string_view name = line.substr(0, equals);
      line.remove_prefix(equals + 2);
      auto value = take_label_value(line);
      if (!value) return std::nullopt;
      series.labels.emplace(name, std::move(*value));
      if (line.starts_with(',')) line.remove_prefix(1);
    }
    line.remove_prefix(1);
  }
  line = base::trimmed(line);
  const auto read = std::from_chars(line.data(), line.data() + line.size(), series.value);
  if (read.ec != std::errc() || !std::isfinite(series.value)) return std::nullopt;
  return series;
}

}  // namespace

std::string MetricsPage::Series::label(std::string_view name) const {
  const auto found = labels.find(name);
  return found == labels.end() ? std::string() : found->second;
}

MetricsPage MetricsPage::parse(std::string_view text) {
  MetricsPage page;
  for (const std::string_view line : base::split(text, '\n')) {
    const std::size_t name_end = line.find_first_of("{ ");
    if (line.starts_with('#') || name_end == std::string_view::npos) continue;
    if (auto series = parse_series(line.substr(name_end)))
      page.series_[std::string(line.substr(0, name_end))].push_back(std::move(*series));
  }
  return page;
}

std::span<const MetricsPage::Series> MetricsPage::all(std::string_view name) const {
  const auto found = series_.find(name);
  if (found == series_.end()) return {};
  return found->second;
}

std::optional<double> MetricsPage::value(std::string_view name) const {
  const auto series = all(name);
  return series.empty() ? std::nullopt : std::optional(series.front().value);
}

}  // namespace etcd::doctor
