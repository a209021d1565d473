#include "tls/roster.h"

#include <sys/socket.h>

#include <algorithm>

#include "tls/standing.h"

namespace etcd::tls {

namespace {

// A stranger chooses the names in its certificate.
constexpr std::size_t kMaxRejectedNameBytes = 200;

bool has_passed(std::chrono::milliseconds period, std::int64_t since_ms, std::int64_t now_ms) {
  return now_ms - since_ms > period.count();
}

}  // namespace

std::shared_ptr<void> Roster::add(Connection connection, const Loaded& files) {
  Key key(connection.host, connection.certificate.fingerprint);
  std::unique_lock lock(mutex_);
  auto found = entries_.find(key);
  if (found == entries_.end()) {
    lock.unlock();
    Standing standing = standing_of(*connection.chain, shown_by_, files);
    Entry entry{{std::move(connection.host), connection.certificate, std::move(standing)},
                std::move(connection.chain)};
    entry.accepted.first_ms = now_ms();
    lock.lock();
    found = entries_.emplace(key, std::move(entry)).first;
  } else if (found->second.sockets.empty()) {
    departed_.erase(found->second.place);
  }
  Entry& entry = found->second;
  entry.sockets.insert(connection.socket);
  entry.accepted.connected_ms = now_ms();
  close_if_revoked(entry);  // The handshake may have begun with earlier files.
  return {nullptr, [self = shared_from_this(), key = std::move(key),
                    socket = connection.socket](void*) { self->remove(key, socket); }};
}

void Roster::remove(const Key& key, int socket) {
  const std::lock_guard lock(mutex_);
  Entry& entry = entries_.at(key);
  entry.sockets.erase(socket);
  if (!entry.sockets.empty()) return;
  entry.left_ms = now_ms();
  entry.place = departed_.insert(departed_.end(), key);
  if (departed_.size() <= kMaxDeparted) return;
  entries_.erase(departed_.front());
  departed_.pop_front();
}

void Roster::judge_again(const Loaded& files) {
  std::map<std::string, std::pair<std::shared_ptr<const ShownChain>, Standing>> by_fingerprint;
  std::unique_lock lock(mutex_);
  for (const auto& [key, entry] : entries_) by_fingerprint[key.second].first = entry.chain;
  lock.unlock();
  for (auto& [fingerprint, judged] : by_fingerprint)
    judged.second = standing_of(*judged.first, shown_by_, files);
  lock.lock();
  for (auto& [key, entry] : entries_) {
    entry.accepted.standing = by_fingerprint.at(key.second).second;
    close_if_revoked(entry);
  }
}

// The owner of each socket then sees it end, as if the other side had gone.
void Roster::close_if_revoked(const Entry& entry) const {
  if (!entry.accepted.standing.is_revoked || entry.sockets.empty()) return;
  for (const int socket : entry.sockets) ::shutdown(socket, SHUT_RDWR);
  logger_.warn("closed the connections of a revoked certificate",
               {{"remote-host", entry.accepted.host},
                {"common-name", entry.accepted.certificate.common_name},
                {"connections", entry.sockets.size()}});
}

void Roster::add_rejected(const std::string& host, const Certificate& shown, Rejection cause) {
  const std::int64_t time_ms = now_ms();
  const std::lock_guard lock(mutex_);
  RejectedHandshakes& row = rejected_[{host, shown.fingerprint, cause}];
  if (row.count == 0 || has_passed(kMaxRetryPause, row.last_ms, time_ms)) {
    row = {.host = host, .certificate = {}, .cause = cause, .first_ms = time_ms};
    row.certificate.common_name = shown.common_name.substr(0, kMaxRejectedNameBytes);
    row.certificate.issuer = shown.issuer.substr(0, kMaxRejectedNameBytes);
    row.certificate.expires_s = shown.expires_s;
    row.certificate.fingerprint = shown.fingerprint;
  }
  ++row.count;
  row.last_ms = time_ms;
  if (rejected_.size() <= kMaxRejected) return;
  rejected_.erase(
      std::ranges::min_element(rejected_, {}, [](const auto& one) { return one.second.last_ms; }));
}

void Roster::add_to(Census& census) const {
  const std::int64_t time_ms = now_ms();
  const std::lock_guard lock(mutex_);
  for (const auto& [key, entry] : entries_) {
    if (entry.sockets.empty() && has_passed(kKeepDeparted, entry.left_ms, time_ms)) continue;
    census.accepted.emplace_back(entry.accepted).connections = entry.sockets.size();
  }
  for (const auto& [key, row] : rejected_) {
    if (!has_passed(kKeepRejected, row.last_ms, time_ms)) census.rejected.push_back(row);
  }
}

}  // namespace etcd::tls
