#include <deque>
#include <memory>

#include "cli/quota_filter.h"
#include "cli/terminal.h"
#include "client/watch.h"
#include "ctl/commands.h"
#include "ctl/transfer/batch_writer.h"
#include "rpc/loop.h"

namespace etcd::ctl {

namespace {

// More changes than these wait at the source until they are written to the destination.
constexpr std::size_t kMostWaitingBytes = 8 * 1024 * 1024;

struct MirrorOptions {
  std::string prefix, dest_prefix;
  bool no_dest_prefix = false;
  std::int64_t rev = 0;
  std::uint64_t max_txn_ops = 128;
  std::string dest_cert, dest_key, dest_cacert, dest_user, dest_password;
  bool dest_insecure_transport = true;
};

std::vector<cli::Flag> flags_of(MirrorOptions& o) {
  return {
      {.name = "prefix", .value = &o.prefix, .help = "only copy keys with this prefix"},
      {.name = "rev",
       .value = &o.rev,
       .help = "only copy changes from this revision on; 0: all keys, then their changes"},
      {.name = "max-txn-ops",
       .value = &o.max_txn_ops,
       .help = "maximum number of changes in a transaction"},
      {.name = "dest-prefix",
       .value = &o.dest_prefix,
       .help = "replace --prefix by this in the copied keys"},
      {.name = "no-dest-prefix",
       .value = &o.no_dest_prefix,
       .help = "remove --prefix from the copied keys"},
      {.name = "dest-cert",
       .value = &o.dest_cert,
       .help = "client certificate for the destination; PEM file"},
      {.name = "dest-key", .value = &o.dest_key, .help = "private key of --dest-cert; PEM file"},
      {.name = "dest-cacert",
       .value = &o.dest_cacert,
       .help = "CA certificates to trust for the destination; PEM file"},
      {.name = "dest-insecure-transport",
       .value = &o.dest_insecure_transport,
       .help = "do not use TLS unless other flags require it"},
      {.name = "dest-user",
       .value = &o.dest_user,
       .help = "`name[:password]` at the destination; prompts for a missing password"},
      {.name = "dest-password",
       .value = &o.dest_password,
       .help = "password at the destination; --dest-user is then only the name"},
  };
}

// Fails if the server does not answer in time. Any answer will do, also a refusal.
cli::Outcome check_reachable(client::Client& client, base::Duration timeout) {
  const auto status = client.call(client::StatusRequest{}, {.timeout = timeout});
  if (status || status.error().code != client::Code::kDeadlineExceeded) return {};
  return fail(failure_of(status.error()));
}

Answer<std::unique_ptr<client::Client>> open_destination(Session& session,
                                                         const MirrorOptions& options,
                                                         const std::string& endpoint) {
  std::string user = options.dest_user, password = options.dest_password;
  if (const std::size_t colon = user.find(':'); password.empty() && colon != std::string::npos) {
    password = user.substr(colon + 1);
    user.resize(colon);
  } else if (password.empty() && !user.empty()) {
    auto asked = cli::ask_password("Destination Password: ");
    if (!asked) return cli::failed(cli::kExitError, asked.error().detail);
    password = std::move(*asked);
  }
  TRY_ASSIGN(auto client, session.client_for({}, [&](client::Options& at) {
    at.endpoints = {endpoint};
    at.tls = {.cert = options.dest_cert, .key = options.dest_key, .ca = options.dest_cacert};
    at.tls.is_wanted = !options.dest_insecure_transport;
    at.user = user;
    at.password = password;
    at.token.clear();
    // A mirror runs for months, so it waits for a destination that is away for a while.
    at.request_timeout = {};
    at.patience = std::chrono::nanoseconds::max();
  }));
  TRY(check_reachable(*client, session.options().command_timeout));
  return client;
}

// Copies all keys from one cluster to another, then their changes as they happen.
class Mirror {
 public:
  Mirror(Session& session, client::Client& from, client::Client& to, const MirrorOptions& options)
      : session_(session),
        from_(from),
        writer_(to, options.max_txn_ops,
                [this](const client::Error& error) { return has_waited_after(error); }),
        options_(options),
        report_([this] { print_total(); }) {}

  cli::Outcome run() {
    start_report();
    std::int64_t next_revision = options_.rev;
    if (next_revision <= 1) {
      TRY_ASSIGN(next_revision, copy_all());
    }
    return follow(next_revision);
  }

 private:
  client::RangeRequest range() const {
    client::RangeRequest request;
    request.key = options_.prefix.empty() ? client::kToTheEnd : options_.prefix;
    request.range_end = client::end_of_prefix(options_.prefix);
    return request;
  }

  // Returns the first revision whose changes are not copied yet.
  Answer<std::int64_t> copy_all() {
    std::int64_t revision = 0;
    std::vector<client::KeyValue> page;
    const auto write_page = [&]() -> cli::Outcome {
      for (client::KeyValue& kv : page) TRY(put(std::move(kv)));
      page.clear();
      return {};
    };
    const client::RangeReader::Options paging{
        .on_first = [&](const client::RangeResponse& first) { revision = first.header.revision; },
        .on_key = [&](const client::KeyValue& kv) { page.push_back(kv); },
        .pauses_after_each_page = true};
    TRY(session_.read_range(range(), paging, write_page));
    TRY(writer_.write());
    return revision + 1;
  }

  // A destination that was killed, or that has no leader, comes back. Only Ctrl-C ends the wait.
  bool has_waited_after(const client::Error& error) {
    return error.code == client::Code::kUnavailable &&
           session_.loop().run_for(std::chrono::milliseconds(100));
  }

  bool leaves_out(const std::string& key) {
    return quotas_.leaves_out(key) || quotas_.leaves_out(renamed(key));
  }

  cli::Outcome put(client::KeyValue kv) {
    if (leaves_out(kv.key)) return {};
    client::PutRequest request;
    request.key = renamed(kv.key);
    request.value = std::move(kv.value);
    ++total_;
    return writer_.put(std::move(request));
  }

  cli::Outcome follow(std::int64_t revision) {
    const client::RangeRequest all = range();
    client::WatchCreateRequest request;
    request.key = all.key;
    request.range_end = all.range_end;
    request.start_revision = revision;
    std::optional<client::Error> failure;
    client::Watch watch(from_, std::move(request),
                        {.on_response =
                             [&](const client::WatchResponse& response) {
                               if (add_waiting(response.events) > kMostWaitingBytes)
                                 watch.hold(true);
                             },
                         .on_end = [&](const client::Error& error,
                                       const client::WatchResponse&) { failure = error; }});
    while (!failure) {
      if (!session_.loop().run_until([&] { return failure || !waiting_.empty(); })) break;
      TRY(write_waiting());
      watch.hold(false);
    }
    return fail(
        failure_of(failure.value_or(client::Error{client::Code::kCanceled, "context canceled"})));
  }

  // Returns the size of all changes that are not written yet.
  std::size_t add_waiting(const std::vector<client::Event>& events) {
    for (const client::Event& event : events) {
      waiting_bytes_ += size_of(event);
      waiting_.push_back(event);
    }
    return waiting_bytes_;
  }
  static std::size_t size_of(const client::Event& event) {
    return sizeof event + event.kv.key.size() + event.kv.value.size();
  }

  // Writes each revision of the source as one transaction, unless it is too large.
  cli::Outcome write_waiting() {
    std::int64_t revision = 0;
    while (!waiting_.empty()) {
      const client::Event event = std::move(waiting_.front());
      waiting_.pop_front();
      waiting_bytes_ -= size_of(event);
      if (event.kv.mod_revision != revision) TRY(writer_.write());
      revision = event.kv.mod_revision;
      if (event.type == client::EventType::kPut) {
        TRY(put(event.kv));
      } else if (!leaves_out(event.kv.key)) {
        TRY(writer_.del(renamed(event.kv.key)));
        ++total_;
      }
    }
    return writer_.write();
  }

  std::string renamed(const std::string& key) const {
    const bool keeps_prefix = !options_.no_dest_prefix && options_.dest_prefix.empty();
    return keeps_prefix ? key : options_.dest_prefix + key.substr(options_.prefix.size());
  }

  void start_report() {
    constexpr std::int64_t kEveryNs = 30'000'000'000;
    rpc::Loop& loop = session_.loop().inner();
    loop.timers().start(report_, loop.clock().monotonic_ns() + kEveryNs);
  }
  void print_total() {
    cli::print_line(std::to_string(total_));
    (void)cli::flush();
    start_report();
  }

  Session& session_;
  client::Client& from_;
  BatchWriter writer_;
  const MirrorOptions& options_;
  cli::QuotaFilter quotas_{std::vector{options_.prefix, options_.dest_prefix}};
  rpc::Timer report_;
  std::deque<client::Event> waiting_;
  std::size_t waiting_bytes_ = 0;
  std::int64_t total_ = 0;
};

cli::Outcome make_mirror(Session& session, const MirrorOptions& options,
                         const cli::Arguments& arguments) {
  if (arguments.count() != 1)
    return cli::bad_arguments("make-mirror takes one destination argument");
  if (options.no_dest_prefix && !options.dest_prefix.empty()) {
    return cli::bad_arguments(
        "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one");
  }
  TRY(session.begin(kAnyFormat));
  TRY_ASSIGN(const auto destination, open_destination(session, options, arguments[0]));
  TRY_ASSIGN(client::Client* const source, session.lasting_client());
  return Mirror(session, *source, *destination, options).run();
}

}  // namespace

cli::Command make_mirror_command(Session& session) {
  const auto options = std::make_shared<MirrorOptions>();
  return {.use = "make-mirror [options] <destination>",
          .counts_arguments = true,
          .summary = "Copies keys to another cluster, then their changes as they happen",
          .group = kOtherCommands,
          .flags = flags_of(*options),
          .run = [&session, options](const cli::Arguments& arguments) {
            return make_mirror(session, *options, arguments);
          }};
}

}  // namespace etcd::ctl
