#include <memory>
#include <unordered_map>

#include "base/escaped_text.h"
#include "ctl/commands.h"
#include "ctl/exported_key.h"
#include "ctl/range_reader.h"

namespace etcd::ctl {

namespace {

// Prints keys page by page, with the TTL of their leases.
class Exporter {
 public:
  explicit Exporter(Session& session) : session_(session) {}

  cli::Outcome run(const std::string& prefix, std::int64_t revision) {
    client::RangeRequest request;
    request.key = prefix.empty() ? client::kToTheEnd : prefix;
    request.range_end = client::end_of_prefix(prefix);
    request.revision = revision;
    RangeReader reader(session_, request,
                       {.on_first = [](const client::RangeResponse&) {},
                        .on_key =
                            [this](const client::KeyValue& kv) {
                              page_.push_back({kv.key, kv.value, kv.lease});
                            },
                        .after_part = [this] { return print_page(); }});
    TRY(reader.read());
    if (revision != 0 && left_out_ > 0)
      cli::note("Keys whose leases have ended since were left out: " + std::to_string(left_out_));
    return {};
  }

 private:
  cli::Outcome print_page() {
    for (ExportedKey& key : page_) {
      if (key.lease != 0) {
        TRY_ASSIGN(key.ttl, ttl_of(key.lease));
      }
      // The lease has ended since that revision, so the key is deleted, too.
      if (key.ttl < 0) {
        ++left_out_;
        continue;
      }
      cli::print_line(base::escaped_json(to_json(key)));
    }
    page_.clear();
    return cli::flush();
  }

  Answer<std::int64_t> ttl_of(std::int64_t lease) {
    const auto known = ttls_.find(lease);
    if (known != ttls_.end()) return known->second;
    TRY_ASSIGN(const client::LeaseTimeToLiveResponse response,
               session_.call(client::LeaseTimeToLiveRequest{lease, false}));
    const std::int64_t ttl = response.TTL < 0 ? -1 : response.grantedTTL;
    ttls_[lease] = ttl;
    return ttl;
  }

  Session& session_;
  std::vector<ExportedKey> page_;
  std::size_t left_out_ = 0;
  std::unordered_map<std::int64_t, std::int64_t> ttls_;
};

cli::Outcome export_keys(Session& session, std::int64_t revision, const cli::Arguments& arguments) {
  if (arguments.count() > 1) return cli::bad_arguments("export command takes one prefix at most");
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
