// Callers: who is calling, and whether they may. The one place where a call's identity is read.
//
// A call says who it is from by a token in its metadata - `token`, or `authorization` as the JSON gateway passes it on - or, without one and with
// --client-cert-auth, by the common name of its connection's certificate. Nothing is asked while auth is disabled. Whether somebody may do something is
// auth::View's to say, here and in the state machine alike.
//
// Everything on the loop of the call.
#pragma once

#include <optional>
#include <span>
#include <string_view>

#include "api/auth/elsewhere.h"
#include "api/auth/tokens.h"
#include "api/context.h"
#include "api/loop/caller.h"
#include "auth/identity.h"
#include "base/result.h"
#include "base/unique_function.h"
#include "rpc/call.h"

namespace etcd::api {

// The token that a call carries, without "Bearer "; nothing if it carries none.
std::optional<std::string_view> token_of(const rpc::Metadata& metadata);
// Whom the certificate of the call's connection stands for; nothing: nobody. It counts only with --client-cert-auth, and says nothing of who is behind
// the JSON gateway. Without a common name it stands for the user "", as in etcd: somebody, who has no permission.
std::optional<std::string_view> certificate_user(const rpc::CallInfo& info, const Options& options);

class Callers {
 public:
  // After a start, all clients come at once, most with a token of their own.
  static constexpr int kMaxWaitingSignatures = 8192;

  // Both must outlive it.
  Callers(Context& context, Tokens& tokens)
      : context_(context),
        tokens_(tokens),
        verifier_(context.options.verify_elsewhere, kMaxWaitingSignatures) {}

  // Who calls, to be asked again later, when the call may be over.
  Caller caller(const rpc::CallInfo& info);
  // Who that is now, for a proposal. kInvalidAuthToken.
  Result<auth::Identity> identity(const rpc::CallInfo& info);
  Result<auth::Identity> identity(const Caller& caller);

  // Returns the name of the call's rpc::Client, which is valid until the next call of anything
  // here. Call it once the call is settled. It neither renews a token nor logs a bad one.
  std::string_view client_name(const rpc::CallInfo& info);

  bool is_auth_enabled() { return context_.lanes.here().users().enabled(); }
  // Success while auth is disabled; else kInvalidAuthToken, and:
  // kUserEmpty if they don't say who they are.
  Status check_known(const rpc::CallInfo& info);
  Status check_known(const Caller& caller);
  // The errors of auth::View::check_admin().
  Status check_admin(const rpc::CallInfo& info);
  // The errors of auth::View::check(). Keys may be shown of a mvcc::ReadView that was taken before this was asked: see auth/view_cell.h.
  Status check(const rpc::CallInfo& info, std::span<const auth::Access> accesses);
  Status check_read(const rpc::CallInfo& info, std::string_view key, std::string_view range_end);
  Status check_read(const Caller& caller, std::string_view key, std::string_view range_end);

  // The same for a request of another member, which passes on the token of its caller; empty: none. Any thread.
  Status check_admin(std::string_view token) const;
  // Of the keys attached to a lease - without one, to any lease -, as this member has applied them; a root passes at whatever revision. `done` runs within
  // the call or later on this loop.
  void check_lease(const rpc::CallInfo& info, std::optional<LeaseId> lease, auth::Access::Kind kind, base::UniqueFunction<void(Status)> done);
  // Of these, which somebody says are a lease's.
  Status check_lease_keys(const rpc::CallInfo& info, std::span<const std::string> keys, auth::Access::Kind kind);

  // Returns whether the caller is known at once. It is not if the token's signature has to be
  // verified, or if the token may be newer than this member's state.
  bool is_settled(const rpc::CallInfo& info);
  // Waits for the verification or for a read barrier, whatever their result. Errors:
  // kTooManyRequests if too many signatures wait, and kCannotServe during an outage.
  rpc::Task<Status> settle(const rpc::CallInfo& info);

 private:
  Moment now() const;
  // As of `view`, by which they are to be judged, too; nobody has revision 0. Until the next call of anything here. kInvalidAuthToken.
  Result<auth::Who> who(const rpc::CallInfo& info, const auth::View& view);
  Result<auth::Who> who(const Caller& caller, const auth::View& view) const { return caller.who(view, now()); }
  // What `may`, a Status(const auth::View&, const auth::Who&), says of who asks; success while auth is disabled. Checks go through here and don't look at
  // the users themselves: a second look may find newer ones, and what the first has found is gone then (auth/view_cell.h).
  template <typename Asker, typename May>
  Status judge(const Asker& asker, May may);
  Result<const Caller*> find(std::string_view token);
  Result<Caller> look_up(std::string_view token) const;
  bool has_verified_signature(const rpc::CallInfo& info);
  const Caller* find_quietly(std::string_view token);
  bool is_ahead(std::string_view token);
  rpc::Task<> verify(Lane& lane, std::string token);
  void complain(std::string_view token, const Error& error);

  Context& context_;
  Tokens& tokens_;
  // A signature takes up to 1 ms, which a stranger could make a loop spend on every request.
  Elsewhere verifier_;
};

}  // namespace etcd::api
