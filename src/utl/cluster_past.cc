#include "utl/cluster_past.h"

#include <optional>
#include <utility>

#include "cli/output.h"
#include "cli/terminal.h"

namespace etcd::utl {

namespace {

constexpr std::int64_t kPastKeysPerPage = 100;

Result<client::RangeResponse> read_past(client::Client& cluster,
                                        const client::RangeRequest& request) {
  auto response = cluster.call(request);
  if (response) return std::move(*response);
  if (response.error().kind() != client::ErrorKind::kCompacted)
    return fail(Errc::kIo, response.error().text());
  return fail(Errc::kCompacted,
              "the cluster has compacted revision " + std::to_string(request.revision) +
                  "; to read it from an archive, give --archive; for a snapshot, give --from");
}

client::RangeRequest first_page_of(const std::string& prefix, Revision revision) {
  return {.key = prefix.empty() ? std::string(1, '\0') : prefix,
          .range_end = client::end_of_prefix(prefix),
          .limit = kPastKeysPerPage,
          .revision = revision.value};
}

class ClusterPast : public KeySource {
 public:
  ClusterPast(client::Client& cluster, Revision end) : cluster_(cluster), end_(end) {}

  Revision revision() const override { return end_; }

  Result<std::optional<client::KeyValue>> key_at(const std::string& key, Revision at) override {
    TRY_ASSIGN(auto found,
               read_past(cluster_, {.key = key, .range_end = {}, .revision = at.value}));
    if (found.kvs.empty()) return std::nullopt;
    return std::move(found.kvs.front());
  }

  Result<std::optional<Revision>> last_deletion(const std::string& key) override {
    return fail(Errc::kNotExist,
                key + " does not exist at revision " + std::to_string(end_.value) +
                    "; set --at to a revision before its deletion, or use --archive");
  }

 private:
  Result<std::vector<client::KeyValue>> keys_at(const KeySelection& selection,
                                                Revision at) override {
    std::vector<client::KeyValue> keys;
    for (const std::string& prefix : selection.prefixes) {
      TRY(read_past_prefix(cluster_, prefix, at, [&](client::KeyValue kv) {
        if (selection.contains(kv.key)) keys.push_back(std::move(kv));
      }));
      if (selection.kube_namespace.empty()) warn_of_deletion_at(at, prefix);
    }
    cli::note("This is the state at revision " + std::to_string(at.value) +
              " of the target's own history.");
    return keys;
  }

  // The operator may have taken the deletion's own revision, or one amid many deletions.
  void warn_of_deletion_at(Revision at, const std::string& prefix) {
    if (at <= Revision(1)) return;
    client::RangeRequest request = first_page_of(prefix, at);
    request.count_only = true;
    const auto after = cluster_.call(request);
    --request.revision;
    const auto before = cluster_.call(request);
    if (!before || !after || before->count <= after->count) return;
    cli::note("Warning: revision " + std::to_string(at.value) + " itself deleted keys below " +
              cli::listed_name(prefix) +
              ". To include those keys, set --at to an earlier revision.");
  }

  client::Client& cluster_;
  const Revision end_;
};

}  // namespace

Status read_past_prefix(client::Client& cluster, const std::string& prefix, Revision revision,
                        const std::function<void(client::KeyValue)>& take) {
  client::RangeRequest request = first_page_of(prefix, revision);
  for (;;) {
    TRY_ASSIGN(client::RangeResponse page, read_past(cluster, request));
    if (page.kvs.empty()) return {};
    request.key = page.kvs.back().key + '\0';
    for (client::KeyValue& kv : page.kvs) take(std::move(kv));
    if (!page.more) return {};
  }
}

std::unique_ptr<KeySource> open_cluster_past(client::Client& cluster, Revision end) {
  return std::make_unique<ClusterPast>(cluster, end);
}

}  // namespace etcd::utl
