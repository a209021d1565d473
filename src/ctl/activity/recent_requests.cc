// `etcdctl requests`: slow requests, changes, deletions, or all requests as they end.
#include <algorithm>
#include <list>
#include <memory>

#include "base/log.h"
#include "base/url.h"
#include "cli/quoting.h"
#include "ctl/activity/request_lines.h"
#include "ctl/commands.h"
#include "reach/cluster.h"
#include "reach/pages.h"
#include "text/format.h"

namespace etcd::ctl {

namespace {

using reach::MemberPage;
using reach::MemberSample;

constexpr std::size_t kMaxRequestLineBytes = std::size_t{4} << 20;
constexpr base::Duration kMaxLogSearch = std::chrono::minutes(1);

constexpr std::string_view kRequestsHelp =
    R"(Shows slow requests, who changed or deleted a key, or all requests as they finish.
It asks all members; Go's etcd records nothing. With authentication it needs the role root.

--changed and --deleted also search the members' request logs, for half of --command-timeout.
Each list ends with a note of the time since which it is complete.

A line has the time, the member, the client, the request, its outcome, and how long it took:
  turn   it waited for its client's turn, or for that client's earlier writes
  raft   it waited for a majority to store it, or for the leader to confirm a read
  queue  it waited for other requests on the same thread
  work   it read or changed keys

Examples:
  etcdctl requests --slow
  etcdctl requests --changed /app/config
  etcdctl requests --deleted --prefix /app/
  etcdctl requests --follow --client 10.0.0.7)";

struct RequestsOptions {
  bool slow = false;
  bool changed = false;
  bool deleted = false;
  bool follow = false;
  bool prefix = false;
  std::string client;
  std::uint64_t limit = 50;
};

std::string requests_target(const RequestsOptions& options, const cli::Arguments& arguments,
                            base::Duration timeout) {
  const char* const list = options.slow      ? "slow"
                           : options.changed ? "changed"
                           : options.deleted ? "deleted"
                                             : "follow";
  const auto search_time = std::chrono::ceil<std::chrono::milliseconds>(
      timeout.count() > 0 ? std::min<base::Duration>(timeout / 2, kMaxLogSearch) : kMaxLogSearch);
  std::string target = text::format("/debug/requests?list={}&limit={}&search_ms={}", list,
                                    options.limit, search_time.count());
  if (arguments.count() > 0)
    target += (options.prefix ? "&prefix=" : "&key=") + cli::query_escaped(arguments[0]);
  if (!options.client.empty()) target += "&client=" + cli::query_escaped(options.client);
  return target;
}

std::string shown_request(const Session& session, const std::string& member, std::string_view json,
                          const RequestLine& line) {
  if (session.format() == cli::Format::kJson)
    return "{\"member\":" + base::json_string(member) + "," + std::string(json.substr(1));
  return line.time + "  " + cli::quoted_if_odd(member) + "  " + line.text;
}

void note_member(const std::string& member, const std::string& text) {
  cli::note(cli::quoted_if_odd(member) + ": " + cli::on_one_line(text));
}

// The lists of all members, merged by time.
struct MergedRequests {
  std::vector<std::pair<std::string, std::string>> lines_with_times;
  std::string complete_since;
  std::string forgetful_member;  // Its list is the shortest.
  std::string limited_by;        // That member says why.
  std::vector<std::string> members;
  std::uint64_t omitted = 0;

  Status add(const Session& session, const MemberPage& page) {
    for (const std::string_view json : base::split(base::trimmed(page.body), '\n')) {
      TRY_ASSIGN(const RequestLine line, parse_request_line(json));
      if (line.complete_since > complete_since) {
        complete_since = line.complete_since;
        forgetful_member = page.name;
        limited_by = line.limited_by;
      }
      omitted += line.omitted;
      if (!line.time.empty())
        lines_with_times.emplace_back(line.time, shown_request(session, page.name, json, line));
    }
    members.push_back(cli::quoted_if_odd(page.name));
    return {};
  }
};

// `hint` follows the note that nothing was found.
cli::Outcome list_requests(Session& session, std::vector<MemberPage> pages, std::uint64_t limit,
                           const std::string& hint) {
  MergedRequests merged;
  for (MemberPage& page : pages) {
    const Status added = page.error.empty() ? merged.add(session, page) : Status();
    if (!added) page.error = added.error().detail;
  }
  auto& lines = merged.lines_with_times;
  std::ranges::sort(lines);
  const std::size_t first = lines.size() - std::min<std::size_t>(lines.size(), limit);
  for (std::size_t i = first; i < lines.size(); ++i) cli::print_line(lines[i].second);
  if (first + merged.omitted > 0) {
    cli::note("Older requests are not shown; see --limit.");
    merged.complete_since =
        std::max(merged.complete_since, lines.empty() ? "" : lines[first].first);
  }
  if (!merged.complete_since.empty()) {
    const std::string period =
        "since " + merged.complete_since + " on " + base::join(merged.members, ", ") + ".";
    cli::note(lines.empty() ? "Found no such request " + period + hint
                            : "The list is complete " + period);
  }
  if (!merged.limited_by.empty() && first + merged.omitted == 0)
    note_member(merged.forgetful_member, "earlier requests may be missing: " + merged.limited_by);
  for (const MemberPage& page : pages) {
    if (!page.error.empty()) note_member(page.name, page.error);
  }
  const auto has_failed = [](const MemberPage& page) { return !page.error.empty() && !page.is_go; };
  if (merged.complete_since.empty())
    return cli::failed(cli::kExitError, "no member has shown its requests");
  if (std::ranges::any_of(pages, has_failed))
    return cli::failed(cli::kExitError, "some members have not shown their requests");
  return {};
}

// Prints the requests of one member until its response ends.
class FollowedMember {
 public:
  FollowedMember(Session& session, const MemberSample& member, const std::string& target)
      : session_(session), name_(member.name) {
    if (const Status has_pages = member.check_has_pages(); !has_pages) {
      end(has_pages.error().detail);
      return;
    }
    call_ = std::make_unique<reach::PageCall>(
        *member.client, reach::PageRequest{.target = target, .timeout = {}},
        rpc::ClientEvents{.on_head = [this](int status, const rpc::Metadata&) { status_ = status; },
                          .on_body = [this](const std::string& bytes) { take(bytes); },
                          .on_end = [this](const Status& outcome) { on_end(outcome); }});
  }

  bool has_ended() const { return has_ended_; }

 private:
  void take(const std::string& bytes) {
    unread_ += bytes;
    std::size_t begin = 0;
    for (std::size_t end = 0;
         status_ == 200 && (end = unread_.find('\n', begin)) != std::string::npos;
         begin = end + 1) {
      print(std::string_view(unread_).substr(begin, end - begin));
    }
    unread_.erase(0, begin);
    if (unread_.size() > kMaxRequestLineBytes) end("a line of the response is too long");
  }

  void print(std::string_view json) {
    const auto line = parse_request_line(json);
    if (!line) return note_member(name_, line.error().detail);
    if (line->dropped > 0 && session_.format() != cli::Format::kJson)
      return note_member(name_, std::to_string(line->dropped) + " requests were left out");
    cli::print_line(shown_request(session_, name_, json, *line));
  }

  void on_end(const Status& outcome) {
    if (!outcome) return end(outcome.error().detail);
    end(status_ == 200 ? "the member stops, or the login has expired"
                       : reach::with_login_hint(std::string(base::trimmed(unread_))));
  }

  void end(const std::string& reason) {
    note_member(name_, reason);
    has_ended_ = true;
    call_.reset();
  }

  Session& session_;
  const std::string name_;
  int status_ = 0;
  std::string unread_;
  bool has_ended_ = false;
  std::unique_ptr<reach::PageCall> call_;
};

cli::Outcome follow_requests(Session& session, const std::vector<MemberSample>& samples,
                             const std::string& target) {
  std::list<FollowedMember> members;
  for (const MemberSample& sample : samples) members.emplace_back(session, sample, target);
  cli::Outcome printed;
  (void)session.loop().run_until([&] {
    printed = cli::flush();
    return !printed || std::ranges::all_of(members, &FollowedMember::has_ended);
  });
  TRY(printed);
  return cli::failed(cli::kExitInterrupted, "no member shows its requests");
}

cli::Outcome show_requests(Session& session, const RequestsOptions& options,
                           const cli::Arguments& arguments) {
  if (options.slow + options.changed + options.deleted + options.follow != 1)
    return cli::bad_arguments(
        "requests command needs one of --slow, --changed, --deleted and --follow");
  if (options.prefix && arguments.count() == 0) return cli::bad_arguments("--prefix needs a key");
  if (options.limit == 0) return cli::bad_arguments("--limit must be above 0");
  TRY(session.begin({cli::Format::kSimple, cli::Format::kJson}));
  reach::Cluster cluster(session);
  TRY(cluster.list_members());
  const base::Duration timeout = session.options().command_timeout;
  cluster.sample(timeout);
  const std::string target = requests_target(options, arguments, timeout);
  if (options.follow) return follow_requests(session, cluster.samples(), target);
  const bool is_one_key = arguments.count() > 0 && !options.prefix;
  return list_requests(session, cluster.read_pages(target, timeout), options.limit,
                       is_one_key ? " For all keys that begin like this one, add --prefix." : "");
}

}  // namespace

cli::Command requests_command(Session& session) {
  const auto options = std::make_shared<RequestsOptions>();
  return {
      .use = "requests (--slow | --changed | --deleted | --follow) [options] [key]",
      .summary =
          "Shows slow requests, who changed or deleted a key, or all requests as they finish",
      .description = kRequestsHelp,
      .group = kClusterCommands,
      .flags =
          {{.name = "slow",
            .value = &options->slow,
            .help = "list requests that took over 100ms, and where the time went"},
           {.name = "changed", .value = &options->changed, .help = "list writes and deletions"},
           {.name = "deleted",
            .value = &options->deleted,
            .help = "list deletions, ended leases, compactions, and changes to users and members"},
           {.name = "follow", .value = &options->follow, .help = "print requests as they finish"},
           {.name = "prefix", .value = &options->prefix, .help = "take the key as a prefix"},
           {.name = "client",
            .value = &options->client,
            .help = "only the requests of this `name`, IP address or name@address"},
           {.name = "limit",
            .value = &options->limit,
            .help = "number of requests in a list; the newest are shown"}},
      .run = [&session, options](const cli::Arguments& arguments) {
        return show_requests(session, *options, arguments);
      }};
}

}  // namespace etcd::ctl
