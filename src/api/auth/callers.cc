#include "api/auth/callers.h"

#include <algorithm>
#include <utility>

#include "api/client_kind.h"
#include "auth/view_cell.h"
#include "base/hex.h"
#include "base/sha256.h"

namespace etcd::api {

namespace {

constexpr std::string_view kBearer = "Bearer ";
// What grpc-gateway adds to every request with an Accept field: the certificate, if any, is not the user's.
constexpr std::string_view kGatewayField = "grpcgateway-accept";

// The first letters of a token's digest: enough to tell one from another, nothing to log in with.
std::string fingerprint(std::string_view token) {
  return base::to_hex(base::sha256(token).substr(0, 6));
}

// As in etcd it is enough to have shown something: a name may be empty in a token that others have signed.
bool is_nobody(const auth::Who& who) { return who.revision == 0 && who.name.empty(); }

Status check_somebody(const auth::View&, const auth::Who& who) { return is_nobody(who) ? Status(fail(Errc::kUserEmpty)) : Status(); }

// Also refuses who has seen users and roles newer than `view`: this member can't tell yet what they may do.
auto check_with(std::span<const auth::Access> accesses) {
  return [accesses](const auth::View& view, const auth::Who& who) -> Status {
    TRY(view.check(who, accesses));
    if (who.revision > view.revision()) return fail(Errc::kAuthOldRevision);
    return {};
  };
}

}  // namespace

std::optional<std::string_view> token_of(const rpc::Metadata& metadata) {
  auto token = metadata.find("token");
  if (!token) token = metadata.find("authorization");
  if (token && token->starts_with(kBearer)) token->remove_prefix(kBearer.size());
  return token;
}

std::optional<std::string_view> certificate_user(const rpc::CallInfo& info, const Options& options) {
  if (!options.client_cert_auth || info.peer == nullptr || info.metadata.find(kGatewayField)) return {};
  return info.peer->verified_common_name;
}

Moment Callers::now() const {
  const std::int64_t monotonic_ns = context_.lanes.here().loop().now_ns();
  if (!tokens_.are_signed()) return {.monotonic_ns = monotonic_ns};
  return {.monotonic_ns = monotonic_ns, .wall_ns = context_.clock.wall_ns(), .key = tokens_.key_number()};
}

// Never null. Signatures that take long are verified before a call begins (settle()); here only for streams that outlast what is known of their
// token, and not while wrong ones pour in.
Result<const Caller*> Callers::find(std::string_view token) {
  CallerMemory& memory = context_.lanes.here().callers();
  const Moment now = this->now();
  const Caller* const known = memory.find(token);
  if (known != nullptr && known->is_good(now)) return known;
  const Error* const refused = memory.find_refused(token, now);
  if (refused == nullptr && memory.is_flooded(now)) return fail(Errc::kTooManyRequests);
  auto found = refused != nullptr ? Result<Caller>(fail(*refused)) : look_up(token);
  if (found) return &memory.add(token, std::move(*found), now);
  if (refused == nullptr && !tokens_.are_cheap_to_read()) memory.refuse(token, found.error(), now);
  complain(token, found.error());
  return fail(found.error().code);
}

Result<Caller> Callers::look_up(std::string_view token) const {
  if (tokens_.are_signed()) {
    TRY_ASSIGN(Tokens::Verified verified, tokens_.read_signed(token));
    return Caller::by_token(std::move(verified.claims), verified.key);
  }
  auto simple = tokens_.find_simple(token);
  if (simple == nullptr) return fail(Errc::kInvalidAuthToken);
  return Caller::by_token(std::move(simple));
}

// Not of each: whoever likes can send any number of them.
void Callers::complain(std::string_view token, const Error& error) {
  if (!context_.lanes.here().callers().complaints.take(now().monotonic_ns)) return;
  if (!error.detail.empty()) context_.logger.warn("failed to parse a JWT token", {base::LogField(error)});
  context_.logger.warn("invalid auth token", {{"token-fingerprint", fingerprint(token)}});
}

Result<auth::Who> Callers::who(const rpc::CallInfo& info, const auth::View& view) {
  const auto token = view.enabled() ? token_of(info.metadata) : std::nullopt;
  if (!token) {
    const auto name = certificate_user(info, context_.options);
    return name ? auth::Who(*name, view.revision()) : auth::Who();
  }
  TRY_ASSIGN(const Caller* const caller, find(*token));
  return caller->who(view, now());
}

Caller Callers::caller(const rpc::CallInfo& info) {
  const auto token = context_.lanes.here().users().enabled() ? token_of(info.metadata) : std::nullopt;
  if (!token) {
    const auto name = certificate_user(info, context_.options);
    return name ? Caller::by_certificate(std::string(*name)) : Caller();
  }
  const auto known = find(*token);
  return known ? **known : Caller::by_bad_token();
}

Result<auth::Identity> Callers::identity(const rpc::CallInfo& info) {
  TRY_ASSIGN(const auth::Who who, this->who(info, context_.lanes.here().users()));
  return auth::Identity{.name = std::string(who.name), .revision = who.revision};
}

Result<auth::Identity> Callers::identity(const Caller& caller) {
  TRY_ASSIGN(const auth::Who who, this->who(caller, context_.lanes.here().users()));
  return auth::Identity{.name = std::string(who.name), .revision = who.revision};
}

template <typename Asker, typename May>
Status Callers::judge(const Asker& asker, May may) {
  const auth::View& view = context_.lanes.here().users();
  if (!view.enabled()) return {};
  TRY_ASSIGN(const auth::Who who, this->who(asker, view));
  return may(view, who);
}

Status Callers::check_known(const rpc::CallInfo& info) { return judge(info, check_somebody); }

Status Callers::check_known(const Caller& caller) { return judge(caller, check_somebody); }

Status Callers::check_admin(const rpc::CallInfo& info) {
  return judge(info, [](const auth::View& view, const auth::Who& who) { return view.check_admin(who); });
}

Status Callers::check_admin(std::string_view token) const {
  const auto view = context_.node.auth_view();
  if (!view->enabled()) return {};
  if (token.empty()) return fail(Errc::kUserEmpty);
  if (token.starts_with(kBearer)) token.remove_prefix(kBearer.size());
  TRY_ASSIGN(const Caller caller, look_up(token));
  const Moment now{.monotonic_ns = context_.clock.monotonic_ns(), .wall_ns = context_.clock.wall_ns(), .key = tokens_.key_number()};
  TRY_ASSIGN(const auth::Who who, caller.who(*view, now));
  return view->check_admin(who);
}

// Refuses a token that is older than the last change of users or roles, even for an empty
// transaction: auth::View::check() would accept that.
Status Callers::check(const rpc::CallInfo& info, std::span<const auth::Access> accesses) {
  return judge(info, [accesses](const auth::View& view, const auth::Who& who) -> Status {
    const bool has_old_token = who.revision != 0 && who.revision < view.revision();
    if (has_old_token) return fail(Errc::kAuthOldRevision);
    return check_with(accesses)(view, who);
  });
}

Status Callers::check_read(const rpc::CallInfo& info, std::string_view key, std::string_view range_end) {
  const auth::Access access{.kind = auth::Access::Kind::kRead, .key = key, .range_end = range_end};
  return judge(info, check_with(std::span(&access, 1)));
}

Status Callers::check_read(const Caller& caller, std::string_view key, std::string_view range_end) {
  const auth::Access access{.kind = auth::Access::Kind::kRead, .key = key, .range_end = range_end};
  return judge(caller, check_with(std::span(&access, 1)));
}

Status Callers::check_lease_keys(const rpc::CallInfo& info, std::span<const std::string> keys, auth::Access::Kind kind) {
  if (!is_auth_enabled()) return {};
  std::vector<auth::Access> accesses;
  for (const std::string& key : keys) accesses.push_back({.kind = kind, .key = key, .range_end = {}, .of_lease = true});
  return judge(info, check_with(accesses));
}

// The state of users may change while the keys are looked at: then nothing is known. Who calls is found out once: a token may end between two looks.
void Callers::check_lease(const rpc::CallInfo& info, std::optional<LeaseId> lease, auth::Access::Kind kind, base::UniqueFunction<void(Status)> done) {
  const std::shared_ptr<const auth::View> view = context_.node.auth_view();
  if (!view->enabled()) return done({});
  auto who = identity(info);
  if (!who) return done(fail(who.error()));
  if (is_nobody(*who)) return done(check_known(info));
  if (view->check_admin(*who)) return done({});
  const std::uint64_t revision = view->revision();
  auto judge = [view, who = std::move(*who), kind](std::string_view key) {
    return view->check(who, {.kind = kind, .key = key, .range_end = {}, .of_lease = true});
  };
  Lane& lane = context_.lanes.here();
  lane.leases().judge_keys(lease, std::move(judge), [&lane, revision, done = std::move(done)](Status judged) mutable {
    done(judged && lane.users().revision() != revision ? Status(fail(Errc::kAuthOldRevision)) : std::move(judged));
  });
}

bool Callers::has_verified_signature(const rpc::CallInfo& info) {
  Lane& lane = context_.lanes.here();
  const bool is_costly = verifier_.exists() && tokens_.are_signed() && !tokens_.are_cheap_to_read();
  if (!is_costly || !lane.users().enabled()) return true;
  const auto token = token_of(info.metadata);
  if (!token) return true;
  const Moment now = this->now();
  const Caller* const known = lane.callers().find(*token);
  return (known != nullptr && known->is_good(now)) || lane.callers().find_refused(*token, now) != nullptr;
}

// Returns null for a token that is unknown, or whose signature would take long to verify.
const Caller* Callers::find_quietly(std::string_view token) {
  CallerMemory& memory = context_.lanes.here().callers();
  const Caller* const known = memory.find(token);
  if (known != nullptr || !tokens_.are_cheap_to_read()) return known;
  auto read = look_up(token);
  return read ? &memory.add(token, std::move(*read), now()) : nullptr;
}

std::string_view Callers::client_name(const rpc::CallInfo& info) {
  if (const auto token = is_auth_enabled() ? token_of(info.metadata) : std::nullopt) {
    const Caller* const caller = find_quietly(*token);
    if (caller != nullptr && caller->is_good(now())) return caller->name();
  }
  if (info.peer == nullptr || !info.peer->verified_common_name) return {};
  return *info.peer->verified_common_name;
}

// Whether a signed token that is good was made for users and roles that this member has not applied yet.
bool Callers::is_ahead(std::string_view token) {
  Lane& lane = context_.lanes.here();
  const Caller* const caller = find_quietly(token);
  if (caller == nullptr) return false;
  const auto who = caller->who(lane.users(), now());
  return who && who->revision > lane.users().revision();
}

bool Callers::is_settled(const rpc::CallInfo& info) {
  Lane& lane = context_.lanes.here();
  if (tokens_.are_signed()) {
    if (!has_verified_signature(info)) return false;
    const auto token = lane.users().enabled() ? token_of(info.metadata) : std::nullopt;
    return !token || !is_ahead(*token);
  }
  if (!lane.users().enabled()) return true;
  const auto token = token_of(info.metadata);
  if (!token || lane.callers().find(*token) != nullptr) return true;
  // It names the entry before its own: who waits for no more than that, as etcd does, may still not know it.
  const auto index = auth::index_of_simple_token(*token);
  return !index || *index < lane.status().applied.value || tokens_.find_simple(*token) != nullptr;
}

// If too many signatures wait, the waiting calls are refused, but the token is not.
rpc::Task<> Callers::verify(Lane& lane, std::string token) {
  auto verified = co_await verifier_.result_of<Tokens::Verified>(
      lane.loop(), [&] { return tokens_.read_signed(token); });
  Status settled;
  if (verified) {
    lane.callers().add(token, Caller::by_token(std::move(verified->claims), verified->key), now());
  } else if (verified.error().code == Errc::kInvalidAuthToken) {
    lane.callers().refuse(token, verified.error(), now());
  } else {
    settled = fail(verified.error());
  }
  for (auto& next : lane.callers().take_waiting(token)) next(settled);
}

// Calls with the same token share one verification. If the member does not catch up, the token is
// judged by what the member knows. A newer token shows that other members have served, so a single
// retry is worth it.
rpc::Task<Status> Callers::settle(const rpc::CallInfo& info) {
  Lane& lane = context_.lanes.here();
  if (!has_verified_signature(info)) {
    const std::string_view token = *token_of(info.metadata);
    CO_TRY(co_await lane.wait_for([&](auto resume) {
      if (lane.callers().wait_for(token, std::move(resume)))
        lane.tasks.start(verify(lane, std::string(token)));
    }));
    if (!is_ahead(token)) co_return Status();
  }
  node::Requester requester = requester_of(info);
  if (requester == node::Requester::kOnceMovingClient) requester = node::Requester::kMovingClient;
  const Status barrier = co_await lane.read_barrier(requester);
  co_return !barrier && barrier.error().code == Errc::kCannotServe ? barrier : Status();
}

}  // namespace etcd::api
