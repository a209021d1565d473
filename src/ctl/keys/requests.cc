#include "ctl/keys/requests.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <chrono>
#include <thread>
#include <utility>

#include "base/go_text.h"
#include "cli/numbers.h"

namespace etcd::ctl {

namespace {

using client::SortOrder;
using client::SortTarget;

cli::Outcome check_range_flags(bool prefix, bool from_key, const cli::Arguments& arguments) {
  if (prefix && from_key) {
    return cli::bad_arguments(
        "`--prefix` and `--from-key` cannot be set at the same time, choose one");
  }
  if (arguments.count() > 1 && (prefix || from_key)) {
    return cli::bad_arguments(
        "too many arguments, only accept one argument when `--prefix` or `--from-key` is set");
  }
  return {};
}

// Sets key and range_end from flags and arguments.
template <typename Request>
void set_range(Request& request, bool prefix, bool from_key, const cli::Arguments& arguments) {
  request.key = arguments[0];
  if (arguments.count() > 1) request.range_end = arguments[1];
  if (prefix) request.range_end = client::end_of_prefix(request.key);
  if (from_key) request.range_end = client::kToTheEnd;
  if (request.key.empty() && (prefix || from_key)) request.key = std::string(1, '\0');
}

std::string upper_case(std::string text) {
  for (char& c : text) {
    if (c >= 'a' && c <= 'z') c = static_cast<char>(c - 'a' + 'A');
  }
  return text;
}

cli::Outcome set_order(const GetOptions& options, client::RangeRequest& request) {
  const std::string order = upper_case(options.order);
  if (order == "ASCEND") request.sort_order = SortOrder::kAscend;
  if (order == "DESCEND") request.sort_order = SortOrder::kDescend;
  if (!order.empty() && request.sort_order == SortOrder::kNone) {
    return cli::failed(cli::kExitBadFeature, "bad sort order " + options.order);
  }
  constexpr std::array<std::pair<std::string_view, SortTarget>, 6> kTargets = {
      {{"", SortTarget::kKey},
       {"KEY", SortTarget::kKey},
       {"CREATE", SortTarget::kCreate},
       {"MODIFY", SortTarget::kMod},
       {"VALUE", SortTarget::kValue},
       {"VERSION", SortTarget::kVersion}}};
  for (const auto& [name, target] : kTargets) {
    if (upper_case(options.sort_by) != name) continue;
    request.sort_target = target;
    // This is the order of unsorted ranges, which need no sorting on the server.
    if (target == SortTarget::kKey && request.sort_order == SortOrder::kAscend)
      request.sort_order = SortOrder::kNone;
    // Without an order, Go's members apply the limit before they sort.
    if (target != SortTarget::kKey && request.sort_order == SortOrder::kNone)
      request.sort_order = SortOrder::kAscend;
    return {};
  }
  return cli::failed(cli::kExitBadFeature, "bad sort target " + options.sort_by);
}

cli::Outcome check_bounds(const char* name, std::int64_t least, std::int64_t most) {
  if (most <= 0 || least <= most) return {};
  return cli::failed(cli::kExitBadFeature, "getMin" + std::string(name) +
                                               "(=" + std::to_string(least) + ") > getMax" + name +
                                               "(=" + std::to_string(most) + ")");
}

// Returns an empty text if reading fails.
Answer<std::string> read_value(std::size_t limit) {
  std::string all;
  std::array<char, 64 * 1024> buffer;
  for (;;) {
    const ssize_t got = ::read(STDIN_FILENO, buffer.data(), buffer.size());
    if (got < 0 && errno == EINTR) continue;
    if (got <= 0) return got < 0 ? std::string() : all;
    if (all.size() + static_cast<std::size_t>(got) > limit)
      return cli::failed(cli::kExitError, too_large("the value", limit));
    all.append(buffer.data(), static_cast<std::size_t>(got));
  }
}

}  // namespace

Answer<bool> is_serializable(const std::string& consistency) {
  if (consistency == "s") return true;
  if (consistency == "l") return false;
  return cli::failed(cli::kExitBadFeature,
                     "unknown consistency flag " + base::go_quote(consistency));
}

std::vector<cli::Flag> flags_of(GetOptions& o) {
  return {
      {.name = "consistency",
       .value = &o.consistency,
       .help = "`l` for linearizable reads, s for serializable ones",
       .choices = {"l", "s"}},
      {.name = "order",
       .value = &o.order,
       .help = "ASCEND or DESCEND",
       .choices = {"ASCEND", "DESCEND"}},
      {.name = "sort-by",
       .value = &o.sort_by,
       .help = "CREATE, KEY, MODIFY, VALUE or VERSION",
       .choices = {"CREATE", "KEY", "MODIFY", "VALUE", "VERSION"}},
      {.name = "limit", .value = &o.limit, .help = "maximum number of keys"},
      {.name = "prefix", .value = &o.prefix, .help = "get all keys with this prefix"},
      {.name = "from-key",
       .value = &o.from_key,
       .help = "get all keys from this one on, in byte order"},
      {.name = "rev", .value = &o.rev, .help = "get the state at this revision"},
      {.name = "keys-only", .value = &o.keys_only, .help = "get only the keys"},
      {.name = "count-only",
       .value = &o.count_only,
       .help = "get only the number of keys; needs --write-out=fields"},
      {.name = "print-value-only",
       .value = &o.print_value_only,
       .help = "print only the values; needs --write-out=simple"},
      {.name = "min-create-rev",
       .value = &o.min_create_rev,
       .help = "only keys created at this revision or later"},
      {.name = "max-create-rev",
       .value = &o.max_create_rev,
       .help = "only keys created at this revision or earlier"},
      {.name = "min-mod-rev",
       .value = &o.min_mod_rev,
       .help = "only keys last changed at this revision or later"},
      {.name = "max-mod-rev",
       .value = &o.max_mod_rev,
       .help = "only keys last changed at this revision or earlier"},
      {.name = "stream", .value = &o.stream, .help = "request the whole range as a stream"},
  };
}

Answer<client::RangeRequest> range_request(const GetOptions& options,
                                           const cli::Arguments& arguments) {
  if (arguments.count() == 0) {
    return cli::bad_arguments(
        "get command needs one argument as key and an optional argument as range_end");
  }
  if (options.keys_only && options.count_only) {
    return cli::bad_arguments(
        "`--keys-only` and `--count-only` cannot be set at the same time, choose one");
  }
  TRY(check_range_flags(options.prefix, options.from_key, arguments));
  client::RangeRequest request;
  TRY_ASSIGN(request.serializable, is_serializable(options.consistency));
  set_range(request, options.prefix, options.from_key, arguments);
  TRY(set_order(options, request));
  TRY(check_bounds("CreateRev", options.min_create_rev, options.max_create_rev));
  TRY(check_bounds("ModRev", options.min_mod_rev, options.max_mod_rev));
  request.limit = options.limit;
  request.revision = std::max<std::int64_t>(options.rev, 0);
  request.keys_only = options.keys_only;
  request.count_only = options.count_only;
  request.min_create_revision = std::max<std::int64_t>(options.min_create_rev, 0);
  request.max_create_revision = std::max<std::int64_t>(options.max_create_rev, 0);
  request.min_mod_revision = std::max<std::int64_t>(options.min_mod_rev, 0);
  request.max_mod_revision = std::max<std::int64_t>(options.max_mod_rev, 0);
  return request;
}

std::vector<cli::Flag> flags_of(PutOptions& o) {
  return {
      {.name = "lease",
       .value = &o.lease,
       .help = "`id`, in hex, of the lease to attach the key to"},
      {.name = "prev-kv", .value = &o.prev_kv, .help = "print the key's previous value"},
      {.name = "ignore-value", .value = &o.ignore_value, .help = "keep the key's value"},
      {.name = "ignore-lease", .value = &o.ignore_lease, .help = "keep the key's lease"},
  };
}

Answer<client::PutRequest> put_request(const PutOptions& options, const cli::Arguments& arguments,
                                       std::size_t input_limit) {
  const auto incomplete = [] {
    return cli::bad_arguments("put command needs 1 argument and input from stdin or 2 arguments");
  };
  if (arguments.count() == 0) return incomplete();
  if (options.ignore_value && arguments.count() > 1) {
    return cli::bad_arguments("put command needs only 1 argument when 'ignore-value' is set");
  }
  client::PutRequest request;
  request.key = arguments[0];
  if (arguments.count() > 1) request.value = arguments[1];
  if (arguments.count() == 1 && !options.ignore_value) {
    TRY_ASSIGN(request.value, read_value(input_limit));
    if (request.value.empty()) return incomplete();
  }
  const auto lease = cli::parse_lease(options.lease);
  if (!lease)
    return cli::bad_arguments("bad lease ID (" + lease.error().detail + "), expecting ID in Hex");
  request.lease = *lease;
  request.prev_kv = options.prev_kv;
  request.ignore_value = options.ignore_value;
  request.ignore_lease = options.ignore_lease;
  return request;
}

std::vector<cli::Flag> flags_of(DelOptions& o) {
  return {
      {.name = "prefix", .value = &o.prefix, .help = "delete all keys with this prefix"},
      {.name = "prev-kv", .value = &o.prev_kv, .help = "print the deleted keys and values"},
      {.name = "from-key",
       .value = &o.from_key,
       .help = "delete all keys from this one on, in byte order"},
      {.name = "range",
       .value = &o.range,
       .help = "delete a range without the pause of two seconds to cancel"},
  };
}

Answer<client::DeleteRangeRequest> delete_request(const DelOptions& options,
                                                  const cli::Arguments& arguments) {
  if (arguments.count() == 0 || arguments.count() > 2) {
    return cli::bad_arguments(
        "del command needs one argument as key and an optional argument as range_end");
  }
  TRY(check_range_flags(options.prefix, options.from_key, arguments));
  if (arguments.count() == 2 && !options.range) {
    cli::note("Warning: Keys between " + base::go_quote(arguments[0]) + " and " +
              base::go_quote(arguments[1]) +
              " will be deleted. Please interrupt the command within next 2 seconds to cancel. You "
              "can provide `--range` "
              "flag to avoid the delay.");
    std::this_thread::sleep_for(std::chrono::seconds(2));
  }
  client::DeleteRangeRequest request;
  set_range(request, options.prefix, options.from_key, arguments);
  request.prev_kv = options.prev_kv;
  return request;
}

}  // namespace etcd::ctl
