#include "node/replica/leader_transfers.h"

#include <utility>

#include "base/check.h"
#include "base/go_text.h"

namespace etcd::node {

void LeaderTransfers::begin(TransferLeader request, MemberId leader, std::chrono::nanoseconds now) {
  logger_.info("leadership transfer starting",
               {{"local-member-id", cluster::to_hex(self_)},
                {"current-leader-member-id", cluster::to_hex(leader)},
                {"transferee-member-id", cluster::to_hex(request.to)}});
  transfers_.push_back({std::move(request), leader, now});
}

void LeaderTransfers::settle(MemberId leader, std::chrono::nanoseconds now) {
  for (Transfer& transfer : transfers_) {
    if (leader == transfer.request.to) {
      log_success(transfer, now);
      answer(transfer, {});
    } else if (now.count() >= transfer.request.deadline_ns) {
      answer(transfer, fail(Errc::kLeaderTransferTimeout));
    }
  }
  std::erase_if(transfers_, [](const Transfer& transfer) { return !transfer.request.done; });
}

void LeaderTransfers::fail_all(const Error& error) {
  for (Transfer& transfer : std::exchange(transfers_, {})) answer(transfer, fail(error));
}

void LeaderTransfers::answer(Transfer& transfer, const Status& outcome) {
  CHECK(static_cast<bool>(transfer.request.done), transfer.request.to);
  std::exchange(transfer.request.done, {})(outcome);
}

void LeaderTransfers::log_success(const Transfer& transfer, std::chrono::nanoseconds now) {
  logger_.info("leadership transfer finished",
               {{"local-member-id", cluster::to_hex(self_)},
                {"old-leader-member-id", cluster::to_hex(transfer.from)},
                {"new-leader-member-id", cluster::to_hex(transfer.request.to)},
                {"took", base::format_duration(now - transfer.begun)}});
}

}  // namespace etcd::node
