// `etcdctl doctor`: collects facts, diagnoses them and prints the report.
#include <memory>

#include "base/escaped_text.h"
#include "ctl/commands.h"
#include "ctl/doctor/collector.h"
#include "doctor/diagnosis.h"
#include "doctor/report.h"

namespace etcd::ctl {

namespace {

constexpr std::string_view kDoctorHelp =
    R"(Examines all members, and says what is wrong and what to do.
It changes no data and needs no quorum. The exit status is 1 if there is a problem, and 0 for
warnings and advice.

Lines:
  PROBLEM  something has failed, or the next failure will stop the cluster; causes come first
  WARNING  something needs attention soon
  ADVICE   the cluster works, but a precaution is missing
  OK       how many checks passed, and what was not checked
  SKIPPED  why a check could not look at every member

Examples:
  etcdctl doctor
  etcdctl doctor --deep --user root
  etcdctl doctor --interval 30s -w json)";

cli::Outcome run_doctor(Session& session, const doctor::CollectOptions& options) {
  if (options.interval < std::chrono::seconds(1))
    return cli::bad_arguments("--interval must be at least 1s");
  TRY(session.begin({cli::Format::kSimple, cli::Format::kJson}));
  TRY_ASSIGN(const doctor::Facts facts, doctor::collect(session, options));
  const doctor::Diagnosis diagnosis = doctor::diagnose(facts);
  if (session.format() == cli::Format::kJson) {
    cli::print_line(base::escaped_json(doctor::report_json(facts, diagnosis)));
  } else {
    cli::print(doctor::report_text(diagnosis));
  }
  if (diagnosis.has_problem()) return cli::failed(cli::kExitError);
  return {};
}

}  // namespace

cli::Command doctor_command(Session& session) {
  const auto options = std::make_shared<doctor::CollectOptions>();
  return {
      .use = "doctor [options]",
      .summary = "Examines the cluster, and says what is wrong and what to do",
      .description = kDoctorHelp,
      .group = kClusterCommands,
      .flags = {{.name = "interval",
                 .value = &options->interval,
                 .help = "how long to observe the members"},
                {.name = "deep",
                 .value = &options->compares_hashes,
                 .help = "also compare the members' data; each member reads its whole database"}},
      .run = [&session, options](const cli::Arguments&) { return run_doctor(session, *options); }};
}

}  // namespace etcd::ctl
