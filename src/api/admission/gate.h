// Gate: what every call has to pass before its service sees it, in etcd's order: this member is no
// learner, the client names its version in proper text, a client that insists on a leader finds
// one, and the caller may call this method at all. A fenced member refuses
// most calls (api/fence.h), and a member that cannot serve a call sends it away (api/redirect/).
#pragma once

#include <algorithm>
#include <optional>
#include <string_view>
#include <vector>

#include "api/admission/stream_guard.h"
#include "api/auth/callers.h"
#include "api/context.h"
#include "api/redirect/needs.h"
#include "api/redirect/redirector.h"
#include "base/result.h"
#include "rpc/call.h"
#include "rpc/service.h"

namespace etcd::api {

// Who may call a method. The Gate checks kKnown and kAdmin.
enum class Rule : std::uint8_t {
  kAnybody,  // No name is needed, as for a login.
  kKnown,    // Any caller that names itself.
  kAdmin,    // Users with the role root.
  kByKeys,   // The service asks Callers about each key.
  kByLog,    // The service proposes on the caller's behalf, and the state machine decides.
};

// A learner without --replica answers only a serializable Range, a login, and the calls about its
// own db: Status, Snapshot, Defragment, Hash and HashKV.
enum class ForLearner : std::uint8_t { kRefused, kAllowed };

class Gate {
 public:
  // All must outlive it. Before the loops run.
  Gate(Context& context, Callers& callers, Redirector& redirector)
      : context_(context), callers_(callers), redirector_(redirector), streams_(context) {}
  Gate(const Gate&) = delete;
  Gate& operator=(const Gate&) = delete;

  // Before the loops run.
  void set_rule(const rpc::Method& method, Rule rule) {
    rules_.resize(std::max(rules_.size(), method.index + 1), Rule::kAdmin);
    rules_[method.index] = rule;
  }
  // On the call's loop.
  bool lacks_required_leader(const rpc::CallInfo& call) const {
    return streams_.lacks_required_leader(call);
  }

  // On a loop's thread. Counts the request, too. kNotSupportedForLearner, kInvalidClientApiVersion,
  // kNoLeader, and what Callers says of who must not. kCannotServe if the member lacks what the
  // call needs, and the client should not wait for it.
  Status admit_unary(const rpc::CallInfo& info, ForLearner for_learner,
                     Needs needs = Needs::kNothing);
  // Likewise, but it ends a call that it refuses. StreamGuard may end the call later, while the
  // LeaderWatch lives.
  std::optional<LeaderWatch> admit_stream(rpc::StreamCall call, ForLearner for_learner,
                                          Needs needs = Needs::kNothing);
  // Ends the stream and returns true if it should go to another member.
  bool sends_away(rpc::StreamCall& call, Needs needs, std::string_view request = {});

  // Whether the caller may still do it, where users may have changed while it waited.
  Status check_rule(const rpc::CallInfo& info);

 private:
  static constexpr std::size_t kMaxVersions = 100;  // labels of a metric, chosen by clients

  Status admit(const rpc::CallInfo& info, Lane& lane, Lane::RequestCounts& counts, const char* kind, ForLearner for_learner);
  Status count(const rpc::CallInfo& info, Lane::RequestCounts& counts, const char* kind);

  Context& context_;
  Callers& callers_;
  Redirector& redirector_;
  std::vector<Rule> rules_;  // By rpc::Method::index.
  StreamGuard streams_;
};

}  // namespace etcd::api
