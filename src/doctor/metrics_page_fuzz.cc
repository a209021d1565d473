// A server's metrics must never crash the doctor, whatever they say.
#include <cstdint>
#include <string_view>

#include "doctor/diagnosis.h"
#include "doctor/readings.h"
#include "doctor/report.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::doctor;
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  const MetricsPage before = MetricsPage::parse(text.substr(0, size / 2));
  const MetricsPage after = MetricsPage::parse(text.substr(size / 2));
  const Facts facts{.members = {{.state = state_of(after),
                                 .earlier_state = state_of(before),
                                 .metrics = metrics_of({.before = before, .after = after})}}};
  (void)report_json(facts, diagnose(facts));
  return 0;
}
