#include "utl/cluster_past.h"

#include <optional>
#include <utility>

namespace etcd::utl {

namespace {

constexpr std::int64_t kPastKeysPerPage = 100;

Result<client::RangeResponse> read_past(client::Client& cluster,
                                        const client::RangeRequest& request) {
  auto response = cluster.call(request);
  if (response) return std::move(*response);
  if (response.error().kind() != client::ErrorKind::kCompacted)
    return fail(Errc::kIo, response.error().text());
  return fail(Errc::kCompacted, "the cluster has compacted revision " +
                                    std::to_string(request.revision) +
                                    "; to read it from an archive, give --archive");
}

}  // namespace

Status read_past_prefix(client::Client& cluster, const std::string& prefix, Revision revision,
                        const std::function<void(client::KeyValue)>& take) {
  client::RangeRequest request{.key = prefix.empty() ? std::string(1, '\0') : prefix,
                               .range_end = client::end_of_prefix(prefix),
                               .limit = kPastKeysPerPage,
                               .revision = revision.value};
  for (;;) {
    TRY_ASSIGN(client::RangeResponse page, read_past(cluster, request));
    if (page.kvs.empty()) return {};
    request.key = page.kvs.back().key + '\0';
    for (client::KeyValue& kv : page.kvs) take(std::move(kv));
    if (!page.more) return {};
  }
}

NamespaceHistory history_in_cluster(client::Client& cluster, const std::string& key, Revision end) {
  using Version = std::optional<NamespaceHistory::Version>;
  const auto version_at = [&cluster, key, end](std::optional<Revision> at) -> Result<Version> {
    const client::RangeRequest request{
        .key = key, .range_end = {}, .revision = at.value_or(end).value};
    TRY_ASSIGN(const client::RangeResponse found, read_past(cluster, request));
    if (found.kvs.empty()) return std::nullopt;
    return NamespaceHistory::Version{Revision(found.kvs[0].mod_revision), found.kvs[0].value};
  };
  const auto last_deletion = [key, end]() -> Result<std::optional<Revision>> {
    return fail(Errc::kNotExist, key + " does not exist at revision " + std::to_string(end.value) +
                                     "; give --at a revision before its deletion, or --archive");
  };
  return {version_at, last_deletion};
}

}  // namespace etcd::utl
