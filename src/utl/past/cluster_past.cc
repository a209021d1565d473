#include "utl/past/cluster_past.h"

#include <optional>
#include <utility>

#include "cli/output.h"
#include "cli/terminal.h"
#include "client/range_reader.h"

namespace etcd::utl {

namespace {

tl::unexpected<Error> failure_to_read(const client::Error& error, Revision revision) {
  if (error.kind() != client::ErrorKind::kCompacted) return fail(Errc::kIo, error.text());
  return fail(Errc::kCompacted,
              "the cluster has compacted revision " + std::to_string(revision.value) +
                  "; to read it from an archive, give --archive; for a snapshot, give --from");
}

class ClusterPast : public KeySource {
 public:
  ClusterPast(client::Client& cluster, Revision end) : cluster_(cluster), end_(end) {}

  Revision revision() const override { return end_; }

  Result<std::optional<client::KeyValue>> key_at(const std::string& key, Revision at) override {
    auto found =
        cluster_.call(client::RangeRequest{.key = key, .range_end = {}, .revision = at.value});
    if (!found) return failure_to_read(found.error(), at);
    if (found->kvs.empty()) return std::nullopt;
    return std::move(found->kvs.front());
  }

  Result<std::optional<Revision>> last_deletion(const std::string& key) override {
    return fail(Errc::kKeyNotFound,
                key + " does not exist at revision " + std::to_string(end_.value) +
                    "; set --at to a revision before its deletion, or use --archive");
  }

 private:
  Result<std::string> add_keys(const KeySelection& selection, Revision at,
                               PastKeys& keys) override {
    for (const std::string& prefix : selection.prefixes) {
      Status added;
      const auto read = client::read_range(cluster_, client::range_of_prefix(prefix, at.value),
                                           [&](const client::KeyValue& kv) {
                                             if (added && selection.contains(kv.key))
                                               added = keys.put(kv);
                                           });
      const bool is_hidden = !read && read.error().kind() == client::ErrorKind::kPermissionDenied;
      if (is_hidden && !selection.names.empty()) continue;
      if (!read) return failure_to_read(read.error(), at);
      TRY(added);
      if (selection.kube_namespace.empty() && selection.names.empty())
        warn_of_deletion_at(at, prefix);
    }
    return "This is the state at revision " + std::to_string(at.value) +
           " of the target's own history.";
  }

  // The operator may have taken the deletion's own revision, or one amid many deletions.
  void warn_of_deletion_at(Revision at, const std::string& prefix) {
    if (at <= Revision(1)) return;
    client::RangeRequest request = client::range_of_prefix(prefix, at.value);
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
  std::vector<client::KeyValue> page;
  client::RangeReader reader(cluster, client::range_of_prefix(prefix, revision.value),
                             {.on_key = [&](const client::KeyValue& kv) { page.push_back(kv); },
                              .pauses_after_each_page = true});
  while (!reader.is_done()) {
    if (const auto read = reader.read(); !read) return failure_to_read(read.error(), revision);
    for (client::KeyValue& kv : std::exchange(page, {})) take(std::move(kv));
  }
  return {};
}

std::unique_ptr<KeySource> open_cluster_past(client::Client& cluster, Revision end) {
  return std::make_unique<ClusterPast>(cluster, end);
}

}  // namespace etcd::utl
