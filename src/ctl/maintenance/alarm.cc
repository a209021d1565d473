#include "ctl/answers.h"
#include "ctl/commands.h"

namespace etcd::ctl {

namespace {

std::string name_of(client::AlarmType alarm) {
  switch (alarm) {
    case client::AlarmType::kNone: return "NONE";
    case client::AlarmType::kNoSpace: return "NOSPACE";
    case client::AlarmType::kCorrupt: return "CORRUPT";
  }
  return std::to_string(static_cast<int>(alarm));
}

void print(const Session& session, const client::AlarmResponse& response) {
  const auto print_simple = [&] {
    for (const client::AlarmMember& alarm : response.alarms) {
      cli::print_line("memberID:" + std::to_string(alarm.memberID) +
                      " alarm:" + name_of(alarm.alarm));
    }
  };
  const auto print_fields = [&] {
    for (const client::AlarmMember& alarm : response.alarms) {
      cli::print(id_field("MemberID", alarm.memberID, session.options().hex) +
                 cli::field("AlarmType", name_of(alarm.alarm)) + "\n");
    }
  };
  show(session, response, {.simple = print_simple, .fields = print_fields});
}

cli::Outcome list_alarms(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 0) return cli::bad_arguments("alarm list command accepts no arguments");
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(const auto response, session.call(client::AlarmRequest{}));
  print(session, response);
  return {};
}

cli::Outcome disarm(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 0)
    return cli::bad_arguments("alarm disarm command accepts no arguments");
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(const auto raised, session.call(client::AlarmRequest{}));
  client::AlarmResponse all;
  for (const client::AlarmMember& alarm : raised.alarms) {
    const client::AlarmRequest request{client::AlarmAction::kDeactivate, alarm.memberID,
                                       alarm.alarm};
    TRY_ASSIGN(const auto response, session.call(request));
    all.alarms.insert(all.alarms.end(), response.alarms.begin(), response.alarms.end());
  }
  print(session, all);
  return {};
}

}  // namespace

cli::Command alarm_command(Session& session) {
  cli::Command command{.use = "alarm <subcommand>",
                       .summary = "Lists and disarms alarms",
                       .group = kClusterCommands};
  command.commands = {
      {.use = "disarm",
       .counts_arguments = true,
       .summary = "Disarms all alarms",
       .run = [&session](const cli::Arguments& arguments) { return disarm(session, arguments); }},
      {.use = "list",
       .counts_arguments = true,
       .summary = "Prints all alarms",
       .run =
           [&session](const cli::Arguments& arguments) { return list_alarms(session, arguments); }},
  };
  return command;
}

}  // namespace etcd::ctl
