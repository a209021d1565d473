#include "base/metrics.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <mutex>
#include <variant>

#include "base/check.h"
#include "base/metrics_text.h"

namespace etcd::base {

struct Counter::Cell {
  std::atomic<double> value{0};
};

struct Gauge::Cell {
  std::atomic<double> value{0};
};

// A scrape may see an observation in its bucket and not yet in the sum.
struct Histogram::Cell {
  explicit Cell(const std::vector<double>& upper_bounds)
      : bounds(upper_bounds), buckets(bucket_texts(bounds)), counts(buckets.size()) {}

  std::vector<double> bounds;
  BucketTexts buckets;
  std::vector<std::atomic<std::uint64_t>> counts;  // not cumulative; the last one is for everything above
  std::atomic<double> sum{0};
};

void Counter::add(double amount) const {
  if (cell_ == nullptr || !(amount > 0)) return;
  cell_->value.fetch_add(amount, std::memory_order_relaxed);
}

void Gauge::set(double value) const {
  if (cell_ != nullptr) cell_->value.store(value, std::memory_order_relaxed);
}

void Gauge::add(double amount) const {
  if (cell_ != nullptr) cell_->value.fetch_add(amount, std::memory_order_relaxed);
}

void Histogram::observe(double value) const {
  if (cell_ == nullptr) return;
  const auto bucket = std::lower_bound(cell_->bounds.begin(), cell_->bounds.end(), value) - cell_->bounds.begin();
  cell_->counts[static_cast<std::size_t>(bucket)].fetch_add(1, std::memory_order_relaxed);
  cell_->sum.fetch_add(value, std::memory_order_relaxed);
}

std::vector<double> exponential_buckets(double start, double factor, std::size_t count) {
  std::vector<double> bounds;
  for (double bound = start; bounds.size() < count; bound *= factor) bounds.push_back(bound);
  return bounds;
}

namespace {

using ReadValue = std::function<double()>;
struct ReadHistogram {
  BucketTexts buckets;
  std::function<HistogramSample()> read;
};
using Series =
    std::variant<std::unique_ptr<Counter::Cell>, std::unique_ptr<Gauge::Cell>, std::unique_ptr<Histogram::Cell>, ReadValue, ReadHistogram>;

}  // namespace

struct Metrics::Registry {
  struct Labelled {
    std::string labels;  // as labels_text() makes them
    Series series;
  };
  struct Family {
    MetricKind kind;
    std::string help;
    std::map<Labels, Labelled> series;  // labels in order of their names
  };

  // The series, made by `make` if it is not there.
  template <typename Make>
  Series& series(MetricKind kind, const std::string& name, const std::string& help, Labels labels,
                 Make make) {
    std::sort(labels.begin(), labels.end());
    const std::lock_guard lock(mutex);
    Family& family = families.try_emplace(name, Family{kind, help, {}}).first->second;
    CHECK(family.kind == kind, name);
    const auto found = family.series.find(labels);
    if (found != family.series.end()) return found->second.series;
    Labelled made{labels_text(labels), make()};
    return family.series.emplace(std::move(labels), std::move(made)).first->second.series;
  }

  mutable std::mutex mutex;
  std::map<std::string, Family> families;
  mutable std::size_t text_bytes = 0;  // of the last scrape
};

namespace {

HistogramSample sample_of(const Histogram::Cell& cell) {
  HistogramSample sample;
  sample.counts.reserve(cell.counts.size());
  for (const auto& count : cell.counts) sample.counts.push_back(count.load(std::memory_order_relaxed));
  sample.sum = cell.sum.load(std::memory_order_relaxed);
  return sample;
}

// Appends the lines of one series.
struct AppendSeries {
  std::string& out;
  const std::string& name;
  const std::string& labels;

  void operator()(const std::unique_ptr<Counter::Cell>& cell) const { (*this)(cell->value); }
  void operator()(const std::unique_ptr<Gauge::Cell>& cell) const { (*this)(cell->value); }
  void operator()(const std::atomic<double>& value) const {
    append_value(out, name, labels, value.load(std::memory_order_relaxed));
  }
  void operator()(const std::unique_ptr<Histogram::Cell>& cell) const {
    append_histogram(out, name, labels, cell->buckets, sample_of(*cell));
  }
  void operator()(const ReadHistogram& histogram) const {
    append_histogram(out, name, labels, histogram.buckets, histogram.read());
  }
  void operator()(const ReadValue& read) const { append_value(out, name, labels, read()); }
};

}  // namespace

Metrics::Metrics() : registry_(std::make_unique<Registry>()) {}
Metrics::~Metrics() = default;

Counter Metrics::counter(const std::string& name, const std::string& help, const Labels& labels) {
  Series& series = registry_->series(MetricKind::kCounter, name, help, labels,
                                     [] { return Series(std::make_unique<Counter::Cell>()); });
  return Counter(std::get<std::unique_ptr<Counter::Cell>>(series).get());
}

Gauge Metrics::gauge(const std::string& name, const std::string& help, const Labels& labels) {
  Series& series = registry_->series(MetricKind::kGauge, name, help, labels,
                                     [] { return Series(std::make_unique<Gauge::Cell>()); });
  return Gauge(std::get<std::unique_ptr<Gauge::Cell>>(series).get());
}

Histogram Metrics::histogram(const std::string& name, const std::string& help, const std::vector<double>& bounds, const Labels& labels) {
  CHECK(std::is_sorted(bounds.begin(), bounds.end()), name);
  Series& series = registry_->series(MetricKind::kHistogram, name, help, labels,
                                     [&] { return Series(std::make_unique<Histogram::Cell>(bounds)); });
  return Histogram(std::get<std::unique_ptr<Histogram::Cell>>(series).get());
}

void Metrics::counter_function(const std::string& name, const std::string& help, std::function<double()> read, const Labels& labels) {
  registry_->series(MetricKind::kCounter, name, help, labels,
                    [&] { return Series(std::move(read)); });
}

void Metrics::gauge_function(const std::string& name, const std::string& help, std::function<double()> read, const Labels& labels) {
  registry_->series(MetricKind::kGauge, name, help, labels,
                    [&] { return Series(std::move(read)); });
}

void Metrics::histogram_function(const std::string& name, const std::string& help, const std::vector<double>& bounds,
                                 std::function<HistogramSample()> read, const Labels& labels) {
  CHECK(std::is_sorted(bounds.begin(), bounds.end()), name);
  registry_->series(MetricKind::kHistogram, name, help, labels,
                    [&] { return Series(ReadHistogram{bucket_texts(bounds), std::move(read)}); });
}

void Metrics::remove(const std::string& name, const Labels& labels) {
  Labels sorted = labels;
  std::sort(sorted.begin(), sorted.end());
  const std::lock_guard lock(registry_->mutex);
  const auto family = registry_->families.find(name);
  if (family == registry_->families.end()) return;
  family->second.series.erase(sorted);
}

std::string Metrics::text() const {
  std::string out;
  const std::lock_guard lock(registry_->mutex);
  out.reserve(registry_->text_bytes + registry_->text_bytes / 16);
  for (const auto& [name, family] : registry_->families) {
    if (family.series.empty()) continue;
    append_family_head(out, name, family.help, family.kind);
    for (const auto& [labels, one] : family.series) {
      std::visit(AppendSeries{out, name, one.labels}, one.series);
    }
  }
  registry_->text_bytes = out.size();
  return out;
}

}  // namespace etcd::base
