#include <memory>

#include "base/go_text.h"
#include "base/url.h"
#include "ctl/answers.h"
#include "ctl/commands.h"
#include "ctl/maintenance/every_endpoint.h"
#include "ctl/maintenance/status_table.h"
#include "reach/pages.h"

namespace etcd::ctl {

namespace {

// ---- health

struct Health {
  std::string endpoint;
  bool is_good = false;
  std::string took = {};
  std::string error = {};
  bool is_learner = false;
};

std::string alarm_text(const std::vector<client::AlarmMember>& alarms) {
  std::string text = "Active Alarm(s): ";
  for (const client::AlarmMember& alarm : alarms) {
    text += alarm.alarm == client::AlarmType::kNoSpace   ? "NOSPACE "
            : alarm.alarm == client::AlarmType::kCorrupt ? "CORRUPT "
                                                         : "UNKNOWN ";
  }
  return text;
}

// Checks all endpoints in parallel: each must answer a read and have no active alarms.
class HealthCheck {
 public:
  explicit HealthCheck(Session& session) : session_(session) {}

  // Returns the results in the order in which the responses arrived.
  Answer<std::vector<Health>> run(const std::vector<std::string>& endpoints) {
    for (const std::string& endpoint : endpoints) {
      TRY_ASSIGN(auto client, session_.open_client({endpoint}));
      clients_.push_back(std::move(client));
      begin(*clients_.back(), endpoint);
    }
    if (!session_.loop().run_until([&] { return done_.size() == endpoints.size(); })) {
      return cli::failed(cli::kExitError, "context canceled");
    }
    for (Health& health : done_) {
      if (health.is_learner && health.is_good) check_quorum(health);
    }
    return std::move(done_);
  }

 private:
  void begin(client::Client& client, const std::string& endpoint) {
    client::RangeRequest request;
    request.key = "health";
    const auto begun = std::chrono::steady_clock::now();
    client.start(request, [this, &client, endpoint,
                           begun](const client::Result<client::RangeResponse>& response) {
      Health health{endpoint};
      health.took = base::format_duration(std::chrono::steady_clock::now() - begun);
      // A server that denies permission has processed the request, so it works.
      const bool is_serving =
          response || response.error().message == "etcdserver: permission denied";
      if (is_serving) return check_alarms(client, std::move(health));
      if (response.error().message == "etcdserver: rpc not supported for learner")
        return check_learner(client, std::move(health));
      health.error = response.error().text();
      done_.push_back(std::move(health));
    });
  }

  // A learner refuses both requests. Its status lists the alarms, and says if it has no leader.
  void check_learner(client::Client& client, Health health) {
    health.is_learner = true;
    client.start(client::StatusRequest{},
                 [this, health](const client::Result<client::StatusResponse>& response) mutable {
                   health.error =
                       response ? base::join(response->errors, ", ") : response.error().text();
                   health.is_good = health.error.empty();
                   done_.push_back(std::move(health));
                 });
  }

  // A learner keeps naming a leader that is dead. Only /health makes it do a linearizable read.
  void check_quorum(Health& health) {
    const auto page = reach::get_page(
        session_, health.endpoint,
        {.target = "/health", .timeout = session_.options().command_timeout, .is_public = true});
    health.is_good = page && page->status == 200;
    if (health.is_good) return;
    health.error = "the learner's /health does not confirm a quorum (" +
                   (page ? std::string(base::trimmed(page->body)) : page.error().detail) + ")";
  }

  void check_alarms(client::Client& client, Health health) {
    client.start(client::AlarmRequest{},
                 [this, health](const client::Result<client::AlarmResponse>& response) mutable {
                   if (!response) health.error = "Unable to fetch the alarm list";
                   if (response && !response->alarms.empty())
                     health.error = alarm_text(response->alarms);
                   health.is_good = health.error.empty();
                   done_.push_back(std::move(health));
                 });
  }

  Session& session_;
  std::vector<std::unique_ptr<client::Client>> clients_;
  std::vector<Health> done_;
};

void print_health_json(const std::vector<Health>& all) {
  base::JsonWriter json;
  json.begin_array();
  for (const Health& one : all) {
    json.begin_object()
        .key("endpoint")
        .text(one.endpoint)
        .key("health")
        .boolean(one.is_good)
        .key("took")
        .text(one.took);
    if (!one.error.empty()) json.key("error").text(one.error);
    json.end_object();
  }
  cli::print_line(json.end_array().str());
}

void print_health_table(const std::vector<Health>& all) {
  std::vector<std::vector<std::string>> rows;
  for (const Health& one : all)
    rows.push_back({one.endpoint, text_of(one.is_good), one.took, one.error});
  cli::print(cli::table({"endpoint", "health", "took", "error"}, rows));
}

void print_health(const Session& session, const std::vector<Health>& all) {
  if (session.format() == cli::Format::kJson) return print_health_json(all);
  if (session.format() == cli::Format::kTable) return print_health_table(all);
  for (const Health& one : all) {
    if (session.format() == cli::Format::kFields) {
      cli::print(cli::quoted_field("Endpoint", one.endpoint) +
                 cli::field("Health", text_of(one.is_good)) + cli::field("Took", one.took) +
                 cli::field("Error", one.error) + "\n");
    } else if (one.error.empty()) {
      cli::print_line(one.endpoint +
                      " is healthy: successfully committed proposal: took = " + one.took);
    } else {
      cli::note(one.endpoint + " is unhealthy: failed to commit proposal: " + one.error);
    }
  }
}

cli::Outcome check_health(Session& session, bool of_cluster) {
  TRY(session.begin(kAllButProtobuf));
  TRY_ASSIGN(const std::vector<std::string> endpoints, chosen_endpoints(session, of_cluster));
  TRY_ASSIGN(const std::vector<Health> all, HealthCheck(session).run(endpoints));
  print_health(session, all);
  for (const Health& one : all) {
    if (!one.error.empty()) return cli::failed(cli::kExitError, "unhealthy cluster");
  }
  return {};
}

// ---- status and hashkv

// Prints [{"Endpoint":...,NAME:response}].
template <typename Response>
void print_json(const std::vector<EndpointAnswer<Response>>& answers, std::string_view name) {
  base::JsonWriter json;
  json.begin_array();
  for (const auto& answer : answers) {
    json.begin_object()
        .key("Endpoint")
        .text(answer.endpoint)
        .key(name)
        .raw(json_of(*answer.response))
        .end_object();
  }
  cli::print_line(answers.empty() ? "null" : json.end_array().str());
}

void print_rows(const std::vector<std::vector<std::string>>& rows) {
  for (const auto& row : rows) cli::print_line(base::join(row, ", "));
}

std::string status_fields(const EndpointAnswer<client::StatusResponse>& answer, bool hex) {
  const client::StatusResponse& status = *answer.response;
  const client::DowngradeInfo downgrade = status.downgradeInfo.value_or(client::DowngradeInfo{});
  return header_fields(status.header, hex) + cli::quoted_field("Version", status.version) +
         cli::quoted_field("StorageVersion", status.storageVersion) +
         cli::number_field("DBSize", status.dbSize) +
         cli::number_field("DBSizeInUse", status.dbSizeInUse) +
         cli::number_field("DBSizeQuota", status.dbSizeQuota) +
         cli::number_field("Leader", status.leader) +
         cli::field("IsLearner", text_of(status.isLearner)) +
         cli::number_field("RaftIndex", status.raftIndex) +
         cli::number_field("RaftAppliedIndex", status.raftAppliedIndex) +
         cli::field("Errors", "[" + base::join(status.errors, " ") + "]") +
         cli::quoted_field("Endpoint", answer.endpoint) +
         cli::quoted_field("DowngradeTargetVersion", downgrade.targetVersion) +
         cli::field("DowngradeEnabled", text_of(downgrade.enabled)) + "\n";
}

void print_status(const Session& session,
                  const std::vector<EndpointAnswer<client::StatusResponse>>& answers) {
  if (session.format() == cli::Format::kJson) return print_json(answers, "Status");
  if (session.format() == cli::Format::kFields) {
    for (const auto& answer : answers) cli::print(status_fields(answer, session.options().hex));
    return;
  }
  std::vector<std::vector<std::string>> rows;
  for (const auto& answer : answers) rows.push_back(status_row(answer.endpoint, *answer.response));
  session.format() == cli::Format::kTable ? cli::print(cli::table(kStatusHeadings, rows))
                                          : print_rows(rows);
}

void print_hashes(const Session& session,
                  const std::vector<EndpointAnswer<client::HashKVResponse>>& answers) {
  if (session.format() == cli::Format::kJson) return print_json(answers, "HashKV");
  std::vector<std::vector<std::string>> rows;
  for (const auto& answer : answers) {
    const client::HashKVResponse& hash = *answer.response;
    rows.push_back(
        {answer.endpoint, std::to_string(hash.hash), std::to_string(hash.hash_revision)});
    if (session.format() != cli::Format::kFields) continue;
    cli::print(header_fields(hash.header, session.options().hex) +
               cli::quoted_field("Endpoint", answer.endpoint) +
               cli::number_field("Hash", hash.hash) +
               cli::number_field("HashRevision", hash.hash_revision) + "\n");
  }
  if (session.format() == cli::Format::kTable)
    cli::print(cli::table({"endpoint", "hash", "hash_revision"}, rows));
  if (session.format() == cli::Format::kSimple) print_rows(rows);
}

// Prints the failures and removes them from `answers`. Returns the last one.
template <typename Response>
std::optional<client::Error> drop_failures(std::vector<EndpointAnswer<Response>>& answers,
                                           const std::string& what) {
  std::optional<client::Error> last;
  std::erase_if(answers, [&](const auto& answer) {
    if (answer.response) return false;
    last = answer.response.error();
    cli::note("Failed to get the " + what + " of endpoint " + answer.endpoint + " (" +
              last->text() + ")");
    return true;
  });
  return last;
}

cli::Outcome show_status(Session& session, bool of_cluster) {
  TRY(session.begin(kAllButProtobuf));
  TRY_ASSIGN(const std::vector<std::string> endpoints, chosen_endpoints(session, of_cluster));
  TRY_ASSIGN(auto answers, ask_each(session, endpoints, client::StatusRequest{}));
  const auto failure = drop_failures(answers, "status");
  print_status(session, answers);
  return failure ? cli::Outcome(cli::failed(cli::kExitError)) : cli::Outcome();
}

cli::Outcome show_hashes(Session& session, bool of_cluster, std::int64_t revision) {
  TRY(session.begin(kAllButProtobuf));
  TRY_ASSIGN(const std::vector<std::string> endpoints, chosen_endpoints(session, of_cluster));
  TRY_ASSIGN(auto answers, ask_each(session, endpoints, client::HashKVRequest{revision}));
  const auto failure = drop_failures(answers, "hash");
  print_hashes(session, answers);
  return failure ? cli::Outcome(fail(failure_of(*failure))) : cli::Outcome();
}

}  // namespace

cli::Command endpoint_command(Session& session) {
  const auto of_cluster = std::make_shared<bool>(false);
  const auto revision = std::make_shared<std::int64_t>(0);
  cli::Command command{.use = "endpoint <subcommand>",
                       .summary = "Prints the state of each endpoint",
                       .group = kClusterCommands,
                       .flags = {{.name = "cluster",
                                  .value = of_cluster.get(),
                                  .help = "use all client URLs of the cluster's members"}}};
  command.commands = {
      {.use = "health",
       .summary = "Checks whether endpoints can serve requests",
       .run = [&session,
               of_cluster](const cli::Arguments&) { return check_health(session, *of_cluster); }},
      {.use = "status",
       .summary = "Prints the version, database size and raft state of each endpoint",
       .run = [&session,
               of_cluster](const cli::Arguments&) { return show_status(session, *of_cluster); }},
      {.use = "hashkv",
       .summary = "Prints a hash of each endpoint's keys with their history",
       .flags = {{.name = "rev",
                  .value = revision.get(),
                  .help = "hash up to this revision; 0 for the newest"}},
       .run = [&session, of_cluster, revision](
                  const cli::Arguments&) { return show_hashes(session, *of_cluster, *revision); }},
  };
  return command;
}

}  // namespace etcd::ctl
