// LocalClient: what the Lock and Election services ask of their own server, as a client would: transactions, leases, and the wait for keys to go.
//
// On the loops; each callback runs once, on the loop it was asked on, or within the call. A request passes the checks that a client's passes, and is made
// on behalf of whoever has called the service.
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "api/auth/callers.h"
#include "api/concurrency/txn.h"
#include "api/context.h"
#include "api/quota/key_rules.h"
#include "base/unique_function.h"

namespace etcd::api {

// A key that was looked for.
struct FoundKey {
  std::string kv;     // encoded; empty: there is none
  Revision revision;  // of the state that was looked at
  Term term;          // The term of that state.
};
using FoundCallback = base::UniqueFunction<void(Result<FoundKey>)>;

class LocalClient {
 public:
  // `context` and `callers` must outlive it.
  LocalClient(Context& context, Callers& callers, const rpc::CallInfo& call)
      : context_(context),
        callers_(callers),
        caller_(callers.caller(call)),
        account_(call.origin.account) {}

  const std::shared_ptr<rpc::Account>& account() const { return account_; }

  // Its writes fill in the call's progress, so their callbacks must keep the call alive.
  void report_to(const rpc::UnaryCall& call) {
    progress_ = &call.progress();
    is_canceled_ = call.info().origin.is_canceled;
  }
  // Once the flag is set, a lost write is not repeated. The writes' callbacks must keep it alive.
  void cancel_with(const std::atomic<bool>& flag) { is_canceled_ = &flag; }

  using TxnCallback = base::UniqueFunction<void(Result<TxnAnswer>)>;
  // `deadline_ns` as in node::Proposal.
  void txn(const CreatedTxn& txn, std::int64_t deadline_ns, TxnCallback done) const;
  // As txn(), for one that takes back an earlier write of the call. It passes the client's queue:
  // applied late, it could delete a key that the caller's next attempt has taken over. No outage
  // refuses it, since the key would stay and hold the lock.
  void undo(const CreatedTxn& txn, TxnCallback done) const;
  // Calls back with the encoded header of the response.
  void erase(std::string_view key, std::int64_t deadline_ns, base::UniqueFunction<void(Result<std::string>)> done) const;
  // `lease`, or if that is 0 a new one that lives for a minute unless somebody renews it.
  void lease_or_new(LeaseId lease, std::int64_t deadline_ns, base::UniqueFunction<void(Result<LeaseId>)> done) const;
  // Whether the caller may read all keys under `prefix`.
  Status check_read(std::string_view prefix) const;
  // Of the keys under `prefix` the one that was created first, if the caller may read them all.
  void find_oldest(const std::string& prefix, FoundCallback done) const;
  // Calls back once the newest view is linearizable as of the call; at once where it is already.
  void when_linearizable(Lane::AfterBarrier done) const;

 private:
  struct Costs {
    std::int64_t quota = 0;  // See apply/check.h.
    std::optional<std::int64_t> window =
        {};  // See write_cost.h. Without it, the write never waits.
    KeyWrites writes = {};
  };
  enum class Queueing : std::uint8_t { kInOrder, kNone };

  void propose_txn(const CreatedTxn& txn, std::int64_t deadline_ns, Queueing queueing,
                   TxnCallback done) const;
  void propose(node::Proposal proposal, const Costs& costs) const;

  Context& context_;
  Callers& callers_;
  Caller caller_;
  base::RequestProgress* progress_ = nullptr;
  std::shared_ptr<rpc::Account> account_;
  const std::atomic<bool>* is_canceled_ = nullptr;
};

// Finds the key under `prefix` that was created first. It checks no permission.
void find_oldest(Context& context, std::shared_ptr<rpc::Account> account, const std::string& prefix,
                 FoundCallback done);
// Of the keys under `prefix` that were created up to `limit`, the one that was created last.
void find_newest(Context& context, std::shared_ptr<rpc::Account> account, const std::string& prefix,
                 Revision limit, FoundCallback done);
// As the client library that these services are made of in etcd hands errors on: the text stays, the code is lost.
rpc::GrpcStatus client_status(const Error& error);
// An encoded ResponseHeader.
std::string header_at(Context& context, Revision revision, Term term);

}  // namespace etcd::api
