// The scene of a host that is suspended with all members on it.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/wire.h"
#include "sim/proposal.h"
#include "sim/world.h"

namespace etcd::sim {

namespace {

// Requests of clients that wait as long as it takes.
struct PatientRequests {
  int waiting = 0;
  std::optional<std::string> failure;

  void answered(const std::string& request, const Status& outcome) {
    --waiting;
    if (!outcome && !failure) failure = request + " has failed: " + describe(outcome.error());
  }
};

void write_and_read(Member& member, const std::shared_ptr<PatientRequests>& requests) {
  std::string put;
  base::WireWriter(put).bytes(1, "suspended-" + member.name());
  requests->waiting += 2;
  member.run([&](node::LocalNode& node) {
    const auto proposer = node.make_proposer();
    proposer->propose({.kind = node::RequestKind::kPut,
                       .request = base::SharedBytes(std::move(put)),
                       .done =
                           [requests](const Result<base::Rope>& response) {
                             requests->answered(
                                 "a write", response ? Status() : Status(fail(response.error())));
                           },
                       .who = root_at(node)});
    proposer->submit();
    node.read_barrier([requests](const Status& passed) { requests->answered("a read", passed); });
  });
}

// The leases that the member gives at least so much more time.
std::vector<LeaseId> leases_lasting(std::int64_t time_ns, Member& member) {
  std::vector<LeaseId> leases;
  member.run([&](node::LocalNode& node) {
    for (const lease::LeaseEnd& end : node.machine().lessor().list({}).items) {
      if (end.expiry_ns - member.monotonic_ns() >= time_ns) leases.push_back(end.id);
    }
  });
  return leases;
}

bool has_all(const std::vector<LeaseId>& leases, Member& member) {
  bool has_them = false;
  member.run([&](node::LocalNode& node) {
    has_them =
        std::ranges::all_of(leases, [&](LeaseId id) { return node.machine().lessor().exists(id); });
  });
  return has_them;
}

}  // namespace

// The pause begins while a write and a read through each member are on their way, and may outlast
// every timeout. Nothing else goes wrong, so all of them have to succeed, and no lease may
// end that its holder could not renew.
void World::suspend_host() {
  constexpr std::int64_t kAnswerLimitNs = 20 * kSecond;
  const auto up_to = [this](std::int64_t ns) {
    return static_cast<std::int64_t>(rng_.below(static_cast<std::uint64_t>(ns)));
  };
  pass(kSecond);
  Member* const leading = wait_for_leader();
  if (leading == nullptr) return;
  const std::vector<LeaseId> leases = leases_lasting(2 * kSecond, *leading);
  const auto requests = std::make_shared<PatientRequests>();
  for (const auto& member : members_) write_and_read(*member, requests);
  pass(up_to(3 * (profile_.latency_ns + profile_.sync_ns)));
  const std::int64_t pause_ns = up_to(20 * kSecond);
  trace_.add(scheduler_.now_ns(), 0, "is suspended for ns", static_cast<std::uint64_t>(pause_ns));
  for (const auto& member : members_) member->pause(pause_ns + up_to(50 * kMillisecond));
  pass(pause_ns + kSecond);
  const bool has_leases = has_all(leases, *leading);
  if (!wait_until([&] { return requests->waiting == 0; }, kAnswerLimitNs))
    return violate(nullptr, "after all members were suspended, a request is not answered");
  if (requests->failure)
    return violate(nullptr, "after all members were suspended, " + *requests->failure);
  if (!has_leases) return violate(leading, "has ended a lease for the time that it was suspended");
  ++scenes_played_;
}

}  // namespace etcd::sim
