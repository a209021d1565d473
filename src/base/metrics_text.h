// Metrics in Prometheus' text format as Go's client library writes it. Used by metrics.cc alone.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/metrics.h"

namespace etcd::base {

enum class MetricKind { kCounter, kGauge, kHistogram };

// The lines with help and kind, which stand before the series of a family.
void append_family_head(std::string& out, std::string_view name, std::string_view help,
                        MetricKind kind);

// A scrape has thousands of lines, so the parts of a line that never change are made once.
// The labels of a series from the opening brace on; it stays open. Empty without labels.
std::string labels_text(const Metrics::Labels& labels);
// For each bucket of a histogram, what its line has between `le="` and the count.
using BucketTexts = std::vector<std::string>;
BucketTexts bucket_texts(const std::vector<double>& bounds);

// The line of a counter or gauge.
void append_value(std::string& out, std::string_view name, std::string_view labels, double value);
// The lines of a histogram: cumulative buckets, sum and count. Counts that the sample lacks are 0.
void append_histogram(std::string& out, std::string_view name, std::string_view labels,
                      const BucketTexts& buckets, const HistogramSample& sample);
// A number as Go's strconv writes it with 'g' and the fewest digits: 0.001, 100000, 1e+06, +Inf, NaN.
std::string prometheus_number(double value);

}  // namespace etcd::base
