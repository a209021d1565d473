// etcdctl quota: sets, lists and removes the quotas of prefixes (base/quota_keys.h).
#include <algorithm>
#include <memory>

#include "base/byte_size.h"
#include "base/escaped_text.h"
#include "base/json_reader.h"
#include "base/json_writer.h"
#include "base/quota_keys.h"
#include "cli/quoting.h"
#include "ctl/commands.h"
#include "doctor/readings.h"
#include "reach/cluster.h"
#include "reach/pages.h"
#include "text/format.h"

namespace etcd::ctl {

namespace {

constexpr std::string_view kQuotaHelp =
    R"(Limits the space of the keys below a prefix. With authentication it needs the role root.

A prefix uses the bytes of all its revisions that are not compacted. Once it has reached its quota,
puts below it fail. Reads, deletions and all other prefixes keep working.

Examples:
  etcdctl quota set /registry/events/ 500MB
  etcdctl quota list
  etcdctl quota remove /registry/events/)";

std::string size_in_words(std::int64_t bytes) {
  return base::human_bytes(static_cast<std::uint64_t>(bytes));
}

cli::Outcome with_status(const Status& status) {
  return status ? cli::Outcome() : cli::failed(cli::kExitError, status.error().detail);
}

// One member that enforces quotas, and has applied all earlier writes.
class QuotaMember {
 public:
  explicit QuotaMember(Session& session) : session_(session), cluster_(session) {}

  // It fails without such a member, and warns of all others.
  cli::Outcome find() {
    TRY(cluster_.list_members());
    const base::Duration timeout = session_.options().command_timeout;
    const std::vector<reach::MemberSample>& samples = cluster_.sample(timeout);
    const auto pages = cluster_.read_pages(target_for(base::kQuotaKeys), timeout);
    std::vector<std::string> reasons;
    for (std::size_t i = 0; i < pages.size(); ++i) {
      const bool is_older = pages[i].is_go || pages[i].error.contains("format is not");
      if (pages[i].error.empty() && (client_ == nullptr || !samples[i].status->isLearner))
        client_ = samples[i].client;
      if (pages[i].error.empty()) continue;
      reasons.push_back(cli::quoted_if_odd(pages[i].name) +
                        (is_older ? " does not enforce quotas" : ": " + pages[i].error));
    }
    if (client_ == nullptr) return cli::failed(cli::kExitError, base::join(reasons, "; "));
    for (const std::string& reason : reasons) cli::note("Warning: " + cli::on_one_line(reason));
    TRY_ASSIGN(is_of_kubernetes_, has_key(base::kCompactRevKey));
    return {};
  }

  template <typename Request>
  Answer<typename Request::Response> call(const Request& request) {
    auto response = client_->call(request);
    if (!response) return fail(failure_of(response.error()));
    return std::move(*response);
  }

  Answer<std::string> read(std::string_view prefix) { return page(target_for(prefix)); }

  Answer<bool> is_compacted() {
    TRY_ASSIGN(const std::string body, page("/metrics"));
    const auto metrics = doctor::MetricsPage::parse(body);
    return is_of_kubernetes_ || doctor::metrics_of({metrics, metrics}).compacts_by_itself == true;
  }

 private:
  static std::string target_for(std::string_view prefix) {
    return "/debug/space?format=quotas&prefix=" + cli::query_escaped(prefix);
  }

  Answer<std::string> page(const std::string& target) {
    auto body =
        reach::body_of(reach::get_page(*client_, {target, session_.options().command_timeout}));
    if (!body) return cli::failed(cli::kExitError, body.error().detail);
    return std::move(*body);
  }

  // The read is linearizable, so the member catches up.
  Answer<bool> has_key(std::string_view key) {
    client::RangeRequest request;
    request.key = key;
    request.count_only = true;
    TRY_ASSIGN(const auto response, call(request));
    return response.count > 0;
  }

  Session& session_;
  reach::Cluster cluster_;
  client::Client* client_ = nullptr;
  bool is_of_kubernetes_ = false;
};

struct PrefixState {
  std::int64_t used_bytes = 0;
  bool covers_kubernetes = false;

  Status read(std::string_view body) {
    TRY_ASSIGN(const auto page, base::JsonReader::parse(body));
    TRY(page.read("used_bytes", used_bytes));
    return page.read("covers_kubernetes", covers_kubernetes);
  }
};

Answer<std::int64_t> read_quota_arguments(const cli::Arguments& arguments) {
  if (arguments.count() != 2) return cli::bad_arguments("quota set requires a prefix and a size");
  if (base::is_quota_key(arguments[0]))
    return cli::bad_arguments("no quota applies to the keys of the quotas");
  if (arguments[0].size() > base::kMaxQuotaPrefixBytes) {
    return cli::bad_arguments(
        text::format("the prefix is longer than {} bytes", base::kMaxQuotaPrefixBytes));
  }
  const auto bytes = base::parse_byte_size(arguments[1]);
  if (bytes && *bytes > 0 && *bytes <= INT64_MAX) return static_cast<std::int64_t>(*bytes);
  return cli::bad_arguments(base::go_quote(arguments[1]) +
                            " is not a size above 0, such as 500MB or 1GiB");
}

cli::Outcome set_quota(Session& session, bool is_forced, const cli::Arguments& arguments) {
  TRY_ASSIGN(const std::int64_t limit, read_quota_arguments(arguments));
  TRY(session.begin(kAnyFormat));
  const std::string& prefix = arguments[0];
  const std::string shown = cli::quoted_if_odd(prefix);
  QuotaMember member(session);
  TRY(member.find());
  TRY_ASSIGN(const std::string body, member.read(prefix));
  PrefixState state;
  TRY(with_status(state.read(body)));
  if (limit < state.used_bytes && !is_forced) {
    return cli::failed(
        cli::kExitError,
        text::format("{} uses {} already, so all puts below it would fail; add --force to do that",
                     shown, size_in_words(state.used_bytes)));
  }
  TRY_ASSIGN(const bool is_compacted, member.is_compacted());
  client::PutRequest request;
  request.key = std::string(base::kQuotaKeys) + prefix;
  request.value = std::to_string(limit);
  TRY(member.call(request));
  cli::print_line(text::format("The quota of {} is {}, and {} are used.", shown,
                               size_in_words(limit), size_in_words(state.used_bytes)));
  if (state.covers_kubernetes) {
    cli::note(
        "Warning: the prefix has Kubernetes' leases, nodes or pods. The cluster stops working "
        "when it is full.");
  }
  if (!is_compacted) {
    cli::note(
        "Warning: nothing seems to compact this cluster, and only a compaction frees space. Set "
        "--auto-compaction-retention on all members.");
  }
  return {};
}

void print_quotas_as_json(const std::vector<doctor::PrefixQuota>& quotas) {
  base::JsonWriter json;
  json.begin_object().key("quotas").begin_array();
  for (const doctor::PrefixQuota& quota : quotas) {
    json.begin_object().field("prefix", quota.prefix).field("limit_bytes", quota.limit_bytes);
    json.field("used_bytes", quota.used_bytes).field("newest_bytes", quota.newest_bytes);
    json.field_if("error", quota.error).end_object();
  }
  cli::print_line(json.end_array().end_object().take());
}

std::vector<std::string> cells_of_quota(const doctor::PrefixQuota& quota) {
  const std::string prefix = quota.prefix.empty() ? R"("")" : cli::on_one_line(quota.prefix);
  if (!quota.error.empty())
    return {prefix, "", "", "", "invalid: " + cli::on_one_line(quota.error)};
  return {prefix, size_in_words(quota.used_bytes), size_in_words(quota.newest_bytes),
          size_in_words(quota.limit_bytes),
          quota.is_full() ? "full" : text::format("{}%", quota.percent())};
}

cli::Outcome list_quotas(Session& session) {
  TRY(session.begin({cli::Format::kSimple, cli::Format::kJson, cli::Format::kTable}));
  QuotaMember member(session);
  TRY(member.find());
  TRY_ASSIGN(const std::string body, member.read(""));
  const auto quotas = doctor::quotas_in(body);
  if (!quotas) return cli::failed(cli::kExitError, quotas.error().detail);
  std::vector<std::vector<std::string>> rows;
  for (const doctor::PrefixQuota& quota : *quotas) rows.push_back(cells_of_quota(quota));
  if (session.format() == cli::Format::kJson) {
    print_quotas_as_json(*quotas);
  } else if (!rows.empty()) {
    cli::print(cli::table({"prefix", "used", "newest", "quota", "state"}, rows));
  }
  return {};
}

// It also works without a member that enforces quotas, so it checks for root by itself.
cli::Outcome remove_quota(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 1) return cli::bad_arguments("quota remove requires a prefix");
  TRY(session.begin(kAnyFormat));
  TRY(session.call(client::AuthUserListRequest{}));
  client::DeleteRangeRequest request;
  request.key = std::string(base::kQuotaKeys) + arguments[0];
  TRY_ASSIGN(const auto response, session.call(request));
  const std::string shown = cli::quoted_if_odd(arguments[0]);
  if (response.deleted == 0) return cli::failed(cli::kExitError, shown + " has no quota");
  cli::print_line(text::format("The quota of {} is removed.", shown));
  return {};
}

}  // namespace

cli::Command quota_command(Session& session) {
  const auto is_forced = std::make_shared<bool>(false);
  cli::Command command{.use = "quota <subcommand>",
                       .summary = "Limits the space of the keys below a prefix",
                       .description = kQuotaHelp,
                       .group = kClusterCommands};
  command.commands = {
      {.use = "list",
       .summary = "Shows each quota, its use, and what a compaction would leave",
       .run = [&session](const cli::Arguments&) { return list_quotas(session); }},
      {.use = "remove <prefix>",
       .summary = "Removes the quota of a prefix",
       .run = [&session](const cli::Arguments& words) { return remove_quota(session, words); }},
      {.use = "set <prefix> <size>",
       .summary = "Sets or changes the quota of a prefix",
       .flags = {{.name = "force",
                  .value = is_forced.get(),
                  .help = "also set a size below the present use"}},
       .run = [&session, is_forced](const cli::Arguments& words) {
         return set_quota(session, *is_forced, words);
       }}};
  return command;
}

}  // namespace etcd::ctl
