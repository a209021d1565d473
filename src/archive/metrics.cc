#include "archive/metrics.h"

namespace etcd::archive {

Metrics make_metrics(base::Metrics& registry) {
  return {
      .active = registry.gauge("etcdpp_archive_active", "Whether this member writes the archive."),
      .revision = registry.gauge("etcdpp_archive_revision",
                                 "The newest revision that this member has stored."),
      .bytes = registry.counter("etcdpp_archive_bytes_total", "Bytes stored in the archive."),
      .failures = registry.counter("etcdpp_archive_failures_total",
                                   "Calls to the archive's storage that have failed."),
      .new_chains = registry.counter("etcdpp_archive_new_chains_total",
                                     "Times that the archive could not be continued."),
      .base_time = registry.gauge("etcdpp_archive_base_time_seconds",
                                  "When the newest copy of the db was made, since 1970."),
      .checked_time =
          registry.gauge("etcdpp_archive_checked_time_seconds",
                         "When the archive was last checked by restoring it, since 1970."),
      .restorable_time = registry.gauge(
          "etcdpp_archive_restorable_time_seconds",
          "The newest time that can be restored, since 1970; 0 if this member does not write."),
      .foreign_histories = registry.gauge(
          "etcdpp_archive_foreign_histories",
          "Histories in the archive that have this cluster's id but are not its own."),
      .damaged = registry.counter("etcdpp_archive_damage_found_total",
                                  "Times that objects of the archive were damaged or missing."),
      .damaged_time = registry.gauge(
          "etcdpp_archive_damage_found_time_seconds",
          "When objects of the archive were last found damaged or missing, since 1970.")};
}

}  // namespace etcd::archive
