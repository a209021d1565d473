#include <memory>

#include "cli/end_by_signal.h"
#include "client/claim.h"
#include "ctl/commands.h"
#include "ctl/interrupts.h"
#include "ctl/keys/range_printer.h"
#include "ctl/locks/claim_loss.h"
#include "ctl/locks/supervisor.h"

namespace etcd::ctl {

namespace {

// Runs the program while this process holds the lock.
cli::Outcome run_locked(Session& session, client::Claim& claim,
                        const std::vector<std::string>& program, const Interrupts& interrupts) {
  // A terminal or systemd signals the program, too. A container's runtime signals only this
  // process.
  const auto supervision = [&, forwards = cli::is_first_process()] {
    return Supervision{claim.expiry(), forwards ? interrupts.signal() : 0};
  };
  const auto ended = run_supervised(session.loop(), program,
                                    {{"ETCD_LOCK_KEY", claim.key(), true},
                                     {"ETCD_LOCK_REV", std::to_string(claim.revision()), true}},
                                    supervision);
  if (!ended) return cli::failed(cli::kExitError, ended.error().detail);
  if (ended->termination != Termination::kNone) {
    return cli::failed(cli::kExitError, "lost the lock, " + consequence_of(ended->termination) +
                                            ": " + describe_loss(claim));
  }
  // The watch may not have reported a deletion yet. If the cluster does not answer, it is enough
  // that the program has ended before the lease's expiry.
  if (const auto held = claim.verify(); !held && held.error().code == client::Code::kNotFound) {
    return cli::failed(cli::kExitError,
                       "lost the lock while the command ran: " + describe_loss(claim));
  }
  if (ended->exit.text.empty()) return {};
  return cli::failed(ended->exit.status, ended->exit.text);
}

cli::Outcome hold(Session& session, const client::Claim& claim) {
  client::RangeRequest request;
  request.key = claim.key();
  TRY_ASSIGN(const client::RangeResponse own, session.call(request));
  if (own.kvs.empty()) return cli::failed(cli::kExitError, "lock lost on init");
  print_range(session, own);
  TRY(cli::flush());
  if (!session.loop().run_until([&] { return claim.is_lost(); })) return {};
  return cli::failed(cli::kExitError, describe_loss(claim));
}

cli::Outcome lock(Session& session, std::int64_t ttl, const cli::Arguments& arguments) {
  if (arguments.count() == 0) {
    return cli::bad_arguments("lock takes a lock name argument and an optional command to execute");
  }
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(client::Client* const client, session.lasting_client());
  constexpr std::int64_t kUsualTtl = 60;
  if (ttl <= 0) cli::note("Warning: --ttl must be above 0; using 60 seconds");
  const Interrupts interrupts(session.loop());
  client::Claim claim(*client, arguments[0], "", std::chrono::seconds(ttl > 0 ? ttl : kUsualTtl));
  const auto acquired = claim.acquire();
  const std::vector<std::string> program(arguments.words.begin() + 1, arguments.words.end());
  const cli::Outcome done = !acquired         ? cli::Outcome(fail(failure_of(acquired.error())))
                            : program.empty() ? hold(session, claim)
                                              : run_locked(session, claim, program, interrupts);
  claim.release();
  return done;
}

}  // namespace

cli::Command lock_command(Session& session) {
  const auto ttl = std::make_shared<std::int64_t>(10);
  return {.use = "lock <lockname> [exec-command arg1 arg2 ...]",
          .summary = "Acquires a lock and holds it, or runs a program with it",
          .description =
              "Waits for a lock, then holds it until Ctrl-C or while a program runs.\n\n"
              "The program has ETCD_LOCK_KEY and ETCD_LOCK_REV in its environment. Its exit status "
              "becomes that\n"
              "of this command. Flags of the program need '--' before them.\n\n"
              "If the lock is lost, the program and its descendants get SIGTERM, and SIGKILL two\n"
              "seconds later. The exit status is then 1.",
          .group = kConcurrencyCommands,
          .flags = {{.name = "ttl",
                     .value = ttl.get(),
                     .help = "`seconds` until the lock is released if this process dies"}},
          .run = [&session, ttl](const cli::Arguments& arguments) {
            return lock(session, *ttl, arguments);
          }};
}

}  // namespace etcd::ctl
