#include "ctl/maintenance/server_memory.h"

#include <cstdlib>

#include "reach/pages.h"

namespace etcd::ctl {

namespace {

constexpr std::string_view kMetric = "\nprocess_resident_memory_bytes ";

}  // namespace

Answer<double> server_memory(Session& session, const std::string& endpoint) {
  const auto failed = [](const std::string& why) {
    return cli::failed(cli::kExitError, "fetch error: " + why);
  };
  const auto metrics =
      reach::get_page(session, endpoint, {.target = "/metrics", .is_public = true});
  if (!metrics) return failed(metrics.error().detail);
  const std::size_t at = metrics->body.find(kMetric);
  if (at == std::string::npos)
    return failed("process_resident_memory_bytes is missing in the metrics");
  return std::strtod(metrics->body.c_str() + at + kMetric.size(), nullptr);
}

}  // namespace etcd::ctl
