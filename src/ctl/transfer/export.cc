#include <memory>
#include <unordered_map>
#include <utility>

#include "cli/exported_key.h"
#include "cli/quota_filter.h"
#include "ctl/commands.h"

namespace etcd::ctl {

namespace {

constexpr std::size_t kMaxWaitingBytes = std::size_t{4} << 20;

// Prints keys with the TTL of their leases. From a lease that is not known yet on, the keys wait
// for a pause of the stream.
class Exporter {
 public:
  explicit Exporter(Session& session) : session_(session) {}

  cli::Outcome run(const std::string& prefix, std::int64_t revision) {
    cli::QuotaFilter quotas(std::vector{prefix});
    const client::RangeReader::Options options{
        .on_key =
            [&](const client::KeyValue& kv) {
              if (!quotas.leaves_out(kv.key)) take({kv.key, kv.value, kv.lease});
            },
        .wants_pause = [this] { return waiting_bytes_ >= kMaxWaitingBytes || !cli::flush(); },
        .first_keys = client::RangeReader::kFewKeys};
    TRY(session_.read_range(client::range_of_prefix(prefix, revision), options,
                            [this] { return print_waiting(); }));
    if (revision != 0 && left_out_ > 0)
      cli::note("Keys whose leases have ended since were left out: " + std::to_string(left_out_));
    return {};
  }

 private:
  void take(cli::ExportedKey key) {
    if (waiting_.empty() && ttls_.contains(key.lease)) return print(std::move(key));
    waiting_bytes_ += sizeof key + key.key.size() + key.value.size();
    waiting_.push_back(std::move(key));
  }

  // If the lease has ended since that revision, the key is deleted, too.
  void print(cli::ExportedKey key) {
    key.ttl = ttls_.at(key.lease);
    if (key.ttl < 0) {
      ++left_out_;
    } else {
      cli::print_exported(key);
    }
  }

  cli::Outcome print_waiting() {
    for (cli::ExportedKey& key : std::exchange(waiting_, {})) {
      TRY(learn_ttl_of(key.lease));
      print(std::move(key));
    }
    waiting_bytes_ = 0;
    return cli::flush();
  }

  cli::Outcome learn_ttl_of(std::int64_t lease) {
    if (ttls_.contains(lease)) return {};
    TRY_ASSIGN(const client::LeaseTimeToLiveResponse response,
               session_.call(client::LeaseTimeToLiveRequest{lease, false}));
    ttls_[lease] = response.TTL < 0 ? -1 : response.grantedTTL;
    return {};
  }

  Session& session_;
  std::vector<cli::ExportedKey> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::size_t left_out_ = 0;
  std::unordered_map<std::int64_t, std::int64_t> ttls_ = {{0, 0}};
};

cli::Outcome export_keys(Session& session, std::int64_t revision, const cli::Arguments& arguments) {
  TRY(session.begin(kAnyFormat));
  return Exporter(session).run(arguments.count() == 0 ? "" : arguments[0], revision);
}

}  // namespace

cli::Command export_command(Session& session) {
  const auto revision = std::make_shared<std::int64_t>(0);
  return {.use = "export [options] [prefix]",
          .summary = "Writes all keys with a prefix to stdout, as lines of JSON",
          .description =
              "Writes all keys with a prefix to stdout, as one line of JSON per key. All keys "
              "are\nread at the same revision. `etcdctl import` reads this format.",
          .group = kKeyCommands,
          .flags = {{.name = "rev",
                     .value = revision.get(),
                     .help = "export the keys as they were at this revision"}},
          .run = [&session, revision](const cli::Arguments& arguments) {
            return export_keys(session, *revision, arguments);
          }};
}

}  // namespace etcd::ctl
