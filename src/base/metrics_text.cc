#include "base/metrics_text.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <string_view>

namespace etcd::base {

namespace {

std::string_view name_of(MetricKind kind) {
  switch (kind) {
    case MetricKind::kCounter: return "counter";
    case MetricKind::kGauge: return "gauge";
    case MetricKind::kHistogram: break;
  }
  return "histogram";
}

// Quotes are escaped in label values only.
void append_escaped(std::string& out, std::string_view text, bool with_quotes) {
  const auto is_special = [&](char c) {
    return c == '\\' || c == '\n' || (c == '"' && with_quotes);
  };
  for (;;) {
    const auto plain =
        static_cast<std::size_t>(std::ranges::find_if(text, is_special) - text.begin());
    out.append(text.substr(0, plain));
    if (plain == text.size()) return;
    out += '\\';
    out += text[plain] == '\n' ? 'n' : text[plain];
    text.remove_prefix(plain + 1);
  }
}

void end_line(std::string& out, double value) {
  out += prometheus_number(value);
  out += '\n';
}

}  // namespace

void append_family_head(std::string& out, std::string_view name, std::string_view help,
                        MetricKind kind) {
  out.append("# HELP ").append(name).append(" ");
  append_escaped(out, help, false);
  out.append("\n# TYPE ").append(name).append(" ").append(name_of(kind)).append("\n");
}

std::string labels_text(const Metrics::Labels& labels) {
  std::string out;
  for (const auto& [label, text] : labels) {
    out.append(out.empty() ? "{" : ",").append(label).append("=\"");
    append_escaped(out, text, true);
    out += '"';
  }
  return out;
}

BucketTexts bucket_texts(const std::vector<double>& bounds) {
  BucketTexts texts;
  for (const double bound : bounds) texts.push_back(prometheus_number(bound) + "\"} ");
  texts.emplace_back("+Inf\"} ");
  return texts;
}

void append_value(std::string& out, std::string_view name, std::string_view labels, double value) {
  out.append(name).append(labels).append(labels.empty() ? " " : "} ");
  end_line(out, value);
}

void append_histogram(std::string& out, std::string_view name, std::string_view labels,
                      const BucketTexts& buckets, const HistogramSample& sample) {
  const std::string family(name);
  std::string bucket = family + "_bucket";  // all of a line before its bound
  bucket.append(labels).append(labels.empty() ? "{le=\"" : ",le=\"");
  std::uint64_t count = 0;
  for (std::size_t i = 0; i < buckets.size(); ++i) {
    if (i < sample.counts.size()) count += sample.counts[i];
    out.append(bucket).append(buckets[i]);
    end_line(out, static_cast<double>(count));
  }
  append_value(out, family + "_sum", labels, sample.sum);
  append_value(out, family + "_count", labels, static_cast<double>(count));
}

std::string prometheus_number(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  // Most values are small counts.
  const bool is_count = !std::signbit(value) && value < 1e6 && value == std::floor(value);
  if (is_count) return std::to_string(static_cast<int>(value));
  char digits[64];
  auto end = std::to_chars(digits, digits + sizeof digits, value, std::chars_format::scientific).ptr;
  const std::string_view scientific(digits, static_cast<std::size_t>(end - digits));
  std::string_view exponent_text = scientific.substr(scientific.find('e') + 1);
  if (exponent_text.front() == '+') exponent_text.remove_prefix(1);
  int exponent = 0;
  std::from_chars(exponent_text.data(), exponent_text.data() + exponent_text.size(), exponent);
  constexpr int kSmallest = -4;  // Go writes 0.0001 and 999999, but 1e-05 and 1e+06
  constexpr int kLargest = 5;
  if (exponent < kSmallest || exponent > kLargest) return std::string(scientific);
  end = std::to_chars(digits, digits + sizeof digits, value, std::chars_format::fixed).ptr;
  return std::string(digits, end);
}

}  // namespace etcd::base
