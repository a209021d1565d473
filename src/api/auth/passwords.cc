#include "api/auth/passwords.h"

#include <algorithm>
#include <utility>

#include "api/auth/secret_bytes.h"
#include "base/check.h"

namespace etcd::api {

int usable_bcrypt_cost(int given, base::Logger& logger) {
  if (given >= auth::kMinBcryptCost && given <= auth::kMaxBcryptCost) return given;
  logger.warn("use default bcrypt cost instead of the invalid given cost", {{"min-cost", auth::kMinBcryptCost},
                                                                            {"max-cost", auth::kMaxBcryptCost},
                                                                            {"default-cost", auth::kDefaultBcryptCost},
                                                                            {"given-cost", given}});
  return auth::kDefaultBcryptCost;
}

auth::PasswordCache::Key Passwords::make_key() { return secret_bytes<std::tuple_size_v<auth::PasswordCache::Key>>(); }

// The salt is as good as any; what follows is the hash of nothing that one could find.
std::string Passwords::make_nobodys_hash(int cost) {
  constexpr std::size_t kSaltAndHash = 53;
  return (cost < 10 ? "$2a$0" : "$2a$") + std::to_string(cost) + "$" + std::string(kSaltAndHash, '.');
}

rpc::Wait<std::string> Passwords::hash(std::string password, rpc::Loop& loop) {
  return elsewhere_.result_of<std::string>(loop, [this, password = std::move(password)] {
    return auth::bcrypt_hash(password, cost_, secret_bytes<std::tuple_size_v<auth::BcryptSalt>>());
  });
}

rpc::Wait<> Passwords::check(const rpc::CallInfo& call, Login login, rpc::Loop& loop) {
  const auto begin = [&](rpc::Resume<void> resume) {
    if (cache_.has({login.user, login.password, login.hash}, clock_.monotonic_ns())) return resume();
    const std::uint64_t client = call.client().id;
    std::unique_lock lock(mutex_);
    const bool is_first = !waiting_.contains(login);
    if (is_first && !take_place(client)) return resume(fail(Errc::kTooManyRequests));
    waiting_[login].push_back({call.origin.is_canceled, std::move(resume)});
    if (is_first) order_.push(client, {client, waiting_.find(login)});
    lock.unlock();
    if (is_first) elsewhere_.run([this] { check_next(); });
  };
  return {loop, begin};
}

// The caller holds the mutex.
bool Passwords::take_place(std::uint64_t client) {
  const auto own = places_.find(client);
  const bool has_many = own != places_.end() && own->second >= kGrantedPlaces;
  if ((has_many && std::ssize(waiting_) >= kMaxWaiting) || !elsewhere_.take_place()) return false;
  ++places_[client];
  return true;
}

// Others may join those who wait until the password is checked.
void Passwords::check_next() {
  Status status = fail(Errc::kCanceled);
  std::unique_lock lock(mutex_);
  const std::optional<Place> place = order_.pop();
  CHECK(place.has_value(), "each job has a login");
  if (--places_.at(place->client) == 0) places_.erase(place->client);
  const auto waiting = place->login;
  if (std::ranges::any_of(waiting->second, [](Asker& asker) { return !*asker.is_canceled; })) {
    lock.unlock();
    status = check_now(waiting->first);
    lock.lock();
  }
  std::vector<Asker> askers = std::move(waiting->second);
  waiting_.erase(waiting);
  lock.unlock();
  for (Asker& asker : askers) asker.resume(status);
}

Status Passwords::check_now(const Login& login) {
  if (!auth::bcrypt_matches(login.hash, login.password)) return fail(Errc::kAuthFailed);
  cache_.add({login.user, login.password, login.hash}, clock_.monotonic_ns());
  return {};
}

}  // namespace etcd::api
