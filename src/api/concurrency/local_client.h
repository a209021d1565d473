// LocalClient: the requests that the Lock and Election services make to their own member. Each
// passes the checks of a client's request, and is made on behalf of the service's caller.
//
// Owner: the call's task, on its loop.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "api/calls/call.h"
#include "api/concurrency/txn.h"
#include "api/quota/key_rules.h"

namespace etcd::api {

struct FoundKey {
  std::string kv;     // It is encoded, or empty if there is no such key.
  Revision revision;  // This and the term are those of the view that was searched.
  Term term;
};

class LocalClient {
 public:
  // All must outlive it.
  LocalClient(Context& context, Callers& callers, const rpc::CallInfo& call)
      : context_(context),
        lane_(context.lanes.here()),
        callers_(callers),
        caller_(callers.caller(call)),
        call_(call) {}
  explicit LocalClient(const Call& call) : LocalClient(call.context, call.callers, call.info()) {}

  // The writes from here on fill in the call's progress.
  void report_to(const Call& call) { progress_ = &call.progress(); }

  // A write that takes back an earlier one passes the client's queue. Applied late, it could delete
  // a key that the caller's next attempt has taken over. No outage, deadline or cancellation stops
  // it, since the key would stay and hold the lock.
  enum class Purpose : std::uint8_t { kStep, kUndo };
  rpc::Task<Result<client::TxnResponse>> txn(CreatedTxn txn, Purpose purpose = Purpose::kStep) const;
  rpc::Task<Result<client::ResponseHeader>> erase(std::string_view key) const;
  // Returns `lease`. If that is 0, it grants one for a minute.
  rpc::Task<Result<LeaseId>> lease_or_new(LeaseId lease) const;

  // Ends once the newest view is linearizable as of this call.
  rpc::Wait<> linearizable() const;
  Status check_read(std::string_view prefix) const;
  // These check no permission. The second ignores keys that were created after `limit`.
  rpc::Wait<FoundKey> find_oldest(const std::string& prefix) const;
  rpc::Wait<FoundKey> find_newest(const std::string& prefix, Revision limit) const;
  // Finds the oldest key, if the caller may read all keys under `prefix`.
  rpc::Task<Result<FoundKey>> find_leader(const std::string& prefix) const;

 private:
  struct Costs {
    std::int64_t quota = 0;   // See apply/check.h.
    std::int64_t window = 0;  // See write_cost.h.
    KeyWrites writes = {};
  };

  rpc::Task<Result<base::Rope>> propose(node::RequestKind kind, base::SharedBytes request,
                                        Costs costs, Purpose purpose = Purpose::kStep) const;
  rpc::Wait<FoundKey> find(const std::string& prefix, mvcc::SortOrder order, Revision limit) const;

  Context& context_;
  Lane& lane_;
  Callers& callers_;
  Caller caller_;
  const rpc::CallInfo& call_;
  base::RequestProgress* progress_ = nullptr;
};

// etcd builds these services on a client inside the server, which keeps the text of an error, but
// loses its code. The call is not sent away, because an earlier step may have had an effect.
rpc::GrpcStatus client_status(const Error& error);

}  // namespace etcd::api
