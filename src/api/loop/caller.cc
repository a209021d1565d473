#include "api/loop/caller.h"

#include <algorithm>
#include <utility>

#include "base/sha256.h"
#include "rpc/options.h"

namespace etcd::api {

namespace {

bool is_good_claim(const auth::JwtClaims& claims, std::int64_t wall_ns) {
  return !claims.expires_s || wall_ns / rpc::kSecond < *claims.expires_s;
}

}  // namespace

Caller Caller::by_certificate(std::string common_name) {
  Caller caller = by_token(auth::JwtClaims{.username = std::move(common_name)}, 0);
  caller.proof_ = Proof::kCertificate;
  return caller;
}

Caller Caller::by_token(std::shared_ptr<auth::SimpleToken> token) {
  Caller caller;
  caller.proof_ = Proof::kSimpleToken;
  caller.simple_ = std::move(token);
  return caller;
}

Caller Caller::by_token(auth::JwtClaims claims, std::uint64_t key) {
  Caller caller;
  caller.proof_ = Proof::kSignedToken;
  caller.key_ = key;
  caller.claims_ = std::make_shared<const auth::JwtClaims>(std::move(claims));
  return caller;
}

Caller Caller::by_bad_token() {
  Caller caller;
  caller.proof_ = Proof::kBadToken;
  return caller;
}

Result<auth::Who> Caller::who(const auth::View& view, const Moment& now) const {
  if (proof_ == Proof::kCertificate) return auth::Who(claims_->username, view.revision());
  if (proof_ == Proof::kNone || !view.enabled()) return auth::Who();
  if (!is_good(now)) return fail(Errc::kInvalidAuthToken);
  if (proof_ == Proof::kSignedToken) return auth::Who(claims_->username, claims_->revision);
  if (!simple_->use(now.monotonic_ns)) return fail(Errc::kInvalidAuthToken);  // revoked just now
  return auth::Who(simple_->user(), view.revision());
}

std::string_view Caller::name() const {
  if (simple_ != nullptr) return simple_->user();
  return claims_ != nullptr ? std::string_view(claims_->username) : std::string_view();
}

bool Caller::is_good(const Moment& now) const {
  switch (proof_) {
    case Proof::kSimpleToken: return simple_->is_good(now.monotonic_ns);
    case Proof::kSignedToken: return key_ == now.key && is_good_claim(*claims_, now.wall_ns);
    case Proof::kBadToken: return false;
    case Proof::kNone:
    case Proof::kCertificate: break;
  }
  return true;
}

const Caller* CallerMemory::find(std::string_view token) const {
  const auto found = callers_.find(token);
  return found == callers_.end() ? nullptr : &found->second;
}

// Full, it forgets what is worth nothing any more and every eighth of the others, to be found again at their next call. Where more are alive than it
// holds, to forget them all would have all verified again and again.
const Caller& CallerMemory::add(std::string_view token, Caller caller, const Moment& now) {
  std::size_t good = 0;
  const auto has_to_go = [&](const auto& item) { return !item.second.is_good(now) || ++good % 8 == 0; };
  if (callers_.size() >= kMaxCallers) std::erase_if(callers_, has_to_go);
  return callers_.insert_or_assign(std::string(token), std::move(caller)).first->second;
}

void CallerMemory::refuse(std::string_view token, Error why, const Moment& now) {
  while (!refused_.empty() && (refused_.size() >= kMaxRefused || refused_.front().until_ns <= now.monotonic_ns)) refused_.pop_front();
  refused_.push_back(
      {base::sha256(token), std::move(why), now.monotonic_ns + kRefusedForNs, now.key});
}

// Newest first: that is who has just been waiting.
const Error* CallerMemory::find_refused(std::string_view token, const Moment& now) const {
  if (refused_.empty() || refused_.back().until_ns <= now.monotonic_ns) return nullptr;
  const std::string digest = base::sha256(token);
  const auto found = std::find_if(refused_.rbegin(), refused_.rend(), [&](const Refused& refused) { return refused.digest == digest; });
  return found != refused_.rend() && found->until_ns > now.monotonic_ns && found->key == now.key ? &found->why : nullptr;
}

bool CallerMemory::wait_for(std::string_view token, Next next) {
  const auto [found, is_first] = waiting_.try_emplace(std::string(token));
  found->second.push_back(std::move(next));
  return is_first;
}

std::vector<CallerMemory::Next> CallerMemory::take_waiting(std::string_view token) {
  const auto found = waiting_.find(token);
  if (found == waiting_.end()) return {};
  auto waiting = std::move(found->second);
  waiting_.erase(found);
  return waiting;
}

}  // namespace etcd::api
