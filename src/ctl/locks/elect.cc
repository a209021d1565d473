#include <algorithm>
#include <memory>

#include "client/claim.h"
#include "client/watch.h"
#include "ctl/commands.h"
#include "ctl/interrupts.h"
#include "ctl/keys/range_printer.h"
#include "ctl/locks/claim_loss.h"

namespace etcd::ctl {

namespace {

constexpr std::chrono::seconds kTtl{60};

cli::Outcome lead(Session& session, const client::Claim& claim) {
  client::RangeRequest request;
  request.key = claim.key();
  TRY_ASSIGN(const client::RangeResponse own, session.call(request));
  print_range(session, own);
  TRY(cli::flush());
  if (!session.loop().run_until([&] { return claim.is_lost(); })) return {};
  return cli::failed(cli::kExitError, "elect: " + describe_loss(claim));
}

cli::Outcome campaign(Session& session, client::Client& client, const cli::Arguments& arguments) {
  client::Claim claim(client, arguments[0], arguments[1], kTtl);
  const auto acquired = claim.acquire();
  const cli::Outcome done =
      acquired ? lead(session, claim) : cli::Outcome(fail(failure_of(acquired.error())));
  claim.release();
  return done;
}

// Prints each leader of an election and its proclaimed values.
class Observer {
 public:
  Observer(Session& session, client::Client& client, const std::string& election)
      : session_(session), client_(client), prefix_(election + "/") {}

  // Returns after an interrupt.
  cli::Outcome run() {
    for (;;) {
      TRY_ASSIGN(const bool goes_on, observe_next());
      if (!goes_on) return {};
    }
  }

 private:
  Answer<bool> observe_next() {
    client::RangeRequest oldest;
    oldest.key = prefix_;
    oldest.range_end = client::end_of_prefix(prefix_);
    oldest.limit = 1;
    oldest.sort_order = client::SortOrder::kAscend;
    oldest.sort_target = client::SortTarget::kCreate;
    TRY_ASSIGN(const client::RangeResponse leader, session_.call(oldest));
    client::WatchCreateRequest request;
    request.start_revision = leader.header.revision + 1;
    if (leader.kvs.empty()) {
      request.key = prefix_;
      request.range_end = oldest.range_end;
      return wait_for_change(std::move(request), client::EventType::kPut);
    }
    print_range(session_, leader);
    TRY(cli::flush());
    request.key = leader.kvs[0].key;
    return wait_for_change(std::move(request), client::EventType::kDelete);
  }

  // Waits for an event of the given type, and prints the values that the leader proclaims
  // meanwhile. Returns false after an interrupt.
  Answer<bool> wait_for_change(client::WatchCreateRequest request, client::EventType change) {
    bool has_changed = false;
    std::optional<client::Error> failure;
    const auto take = [&](const client::WatchResponse& response) {
      for (const client::Event& event : response.events) {
        has_changed = has_changed || event.type == change;
        if (has_changed || event.type != client::EventType::kPut) continue;
        client::RangeResponse proclaimed;
        proclaimed.header = response.header;
        proclaimed.kvs.push_back(event.kv);
        print_range(session_, proclaimed);
        (void)cli::flush();
      }
    };
    const client::Watch watch(client_, std::move(request),
                              {.on_response = take,
                               .on_end = [&](const client::Error& error,
                                             const client::WatchResponse&) { failure = error; }});
    const bool goes_on = session_.loop().run_until([&] { return has_changed || failure; });
    if (failure) return cli::failed(cli::kExitError, "elect: observer lost");
    return goes_on;
  }

  Session& session_;
  client::Client& client_;
  const std::string prefix_;
};

cli::Outcome elect(Session& session, bool listens, const cli::Arguments& arguments) {
  if (arguments.count() != 1 && arguments.count() != 2) {
    return cli::bad_arguments(
        "elect takes one election name argument and an optional proposal argument");
  }
  if (arguments.count() == 1 && !listens)
    return cli::bad_arguments("no proposal argument but -l not set");
  if (arguments.count() == 2 && listens) return cli::bad_arguments("proposal given but -l is set");
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(client::Client* const client, session.lasting_client());
  const Interrupts interrupts(session.loop());
  return listens ? Observer(session, *client, arguments[0]).run()
                 : campaign(session, *client, arguments);
}

}  // namespace

cli::Command elect_command(Session& session) {
  const auto listens = std::make_shared<bool>(false);
  return {.use = "elect <election-name> [proposal]",
          .counts_arguments = true,
          .summary = "Takes part in an election or observes it",
          .group = kConcurrencyCommands,
          .flags = {{.name = "listen",
                     .value = listens.get(),
                     .help = "only print the current leader and its successors",
                     .letter = 'l'}},
          .run = [&session, listens](const cli::Arguments& arguments) {
            return elect(session, *listens, arguments);
          }};
}

}  // namespace etcd::ctl
