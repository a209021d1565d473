#include "api/calls/call.h"

#include "api/messages.h"

namespace etcd::api {

rpc::Wait<base::Rope> Call::propose(Write write) {
  return lane.wait_for<base::Rope>([&](rpc::Resume<base::Rope> resume) {
    auto who = callers.identity(info());
    if (!who) return resume(etcd::fail(who.error()));
    const std::int64_t cost = write.cost.value_or(std::ssize(write.request.view()));
    node::Proposal proposal{.kind = write.kind,
                            .request = std::move(write.request),
                            .deadline_ns = info().deadline_ns,
                            .done = std::move(resume),
                            .who = std::move(*who),
                            .progress = &progress()};
    if (!write.quotas) return lane.write(info(), cost, std::move(proposal), write.purpose);
    proposal.requester = requester_of(info());
    proposal.is_canceled = info().origin.is_canceled;
    context.quotas.admit(
        std::move(write.quotas), std::move(proposal),
        [this, cost](node::Proposal&& admitted) { lane.write(info(), cost, std::move(admitted)); });
  });
}

client::ResponseHeader Call::header() const {
  return to_message(lane.header(*context.node.view()));
}

}  // namespace etcd::api
