#include <memory>
#include <vector>

#include "base/check.h"
#include "cli/spool.h"
#include "client/encoding.h"
#include "ctl/commands.h"
#include "ctl/keys/range_printer.h"
#include "ctl/keys/requests.h"

namespace etcd::ctl {

namespace {

// For --stream. Only the last response of a RangeStream has the header and the count, which most
// formats print first. As in Go's etcdctl, a stream that fails prints nothing.
cli::Outcome print_stream(Session& session, const client::RangeRequest& range,
                          RangePrinter& printer) {
  TRY_ASSIGN(client::Client* const client, session.client());
  client::RangeStreamRequest request;
  static_cast<client::RangeRequest&>(request) = range;
  client::RangeResponse last;
  cli::Spool spool;
  std::vector<cli::Spool::Place> parts;
  Status stored;
  const auto done = client->read<client::RangeStreamRequest>(
      request,
      [&](client::RangeStreamResponse&& response) {
        last = std::move(response.range_response);
        stored = spool.store(client::encode(last), parts.emplace_back());
        return stored.has_value();
      },
      session.patient());
  if (!stored) return cli::failed(cli::kExitError, describe(stored.error()));
  if (!done) return fail(failure_of(done.error()));
  printer.begin(last);
  for (const cli::Spool::Place& place : parts) {
    const Result<std::string> bytes = spool.read(place);
    client::RangeResponse part;
    if (!bytes) return cli::failed(cli::kExitError, describe(bytes.error()));
    CHECK(client::decode(*bytes, part));
    for (const client::KeyValue& kv : part.kvs) printer.print(kv);
  }
  printer.end(last.more);
  return {};
}

cli::Outcome get(Session& session, const GetOptions& options, const cli::Arguments& arguments) {
  TRY_ASSIGN(const client::RangeRequest request, range_request(options, arguments));
  TRY(session.begin(kAllButTable));
  if (options.count_only && session.format() != cli::Format::kFields) {
    return cli::bad_arguments("--count-only is only for `--write-out=fields`");
  }
  if (options.print_value_only && session.format() != cli::Format::kSimple) {
    return cli::bad_arguments("print-value-only is only for `--write-out=simple`");
  }
  RangePrinter printer(session, options.print_value_only);
  // Go's members stream a sort target without an order with keys repeated and skipped.
  const bool has_implied_order =
      options.order.empty() && request.sort_order != client::SortOrder::kNone;
  if (options.stream && !has_implied_order) return print_stream(session, request, printer);
  const client::RangeReader::Options printing{
      .on_first = [&](const client::RangeResponse& first) { printer.begin(first); },
      .on_key = [&](const client::KeyValue& kv) { printer.print(kv); }};
  TRY_ASSIGN(const bool more, session.read_range(request, printing));
  printer.end(more);
  return {};
}

}  // namespace

cli::Command get_command(Session& session) {
  const auto options = std::make_shared<GetOptions>();
  return {.use = "get [options] <key> [range_end]",
          .summary = "Prints a key or a range of keys",
          .group = kKeyCommands,
          .flags = flags_of(*options),
          .run = [&session, options](const cli::Arguments& arguments) {
            return get(session, *options, arguments);
          }};
}

}  // namespace etcd::ctl
