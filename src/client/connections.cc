#include "client/connections.h"

#include <algorithm>
#include <utility>

namespace etcd::client {

namespace {

constexpr std::int64_t kMs = 1'000'000;
constexpr std::int64_t kFirstPauseNs = 50 * kMs;
constexpr std::int64_t kLongestPauseNs = 1000 * kMs;
constexpr std::int64_t kSlowNs = 300 * kMs;  // then another endpoint is tried in parallel

// Returns a hint if the failure is typical of a wrong port or scheme.
std::string hint_for(const etcd::Error& failure) {
  if (failure.code == Errc::kTruncated)
    return "; is the member waiting for a majority? Or is this the port for peers or metrics, or "
           "does it need https://?";
  if (failure.code == Errc::kUnsupported)
    return "; is this a port without TLS, which needs http://?";
  return "";
}

}  // namespace

struct Connections::Slot {
  Endpoint endpoint;
  std::unique_ptr<rpc::GrpcConnection> connection = {};
  std::shared_ptr<HealthMonitor> monitor = {};  // It is set while the connection is ready.
  std::uint64_t number = 0;                     // It identifies the connection.
  bool is_being_looked_up = false;              // on another thread
  bool is_ready = false;
  bool is_reconnection = false;
  std::int64_t begun_ns = 0;

  std::int64_t failing_since_ns = 0;  // 0: the last attempt succeeded, or there was none
  std::int64_t retry_at_ns = 0;
  std::int64_t pause_ns = kFirstPauseNs;
  etcd::Error failure{Errc::kIo};

  bool is_usable() const { return is_ready && connection->takes_calls(); }
  bool is_healthy() const { return is_usable() && (!monitor || monitor->is_healthy()); }
  bool is_silent() const { return monitor && monitor->is_silent(); }
  bool is_connecting() const { return is_being_looked_up || (connection != nullptr && !is_ready); }
};

Connections::Connections(rpc::Loop& loop, Settings settings, base::UniqueFunction<void()> on_change)
    : loop_(loop),
      settings_(std::move(settings)),
      on_change_(std::move(on_change)),
      turn_(settings_.first),
      timer_([this] { on_change_(); }) {
  for (const Endpoint& endpoint : settings_.endpoints)
    slots_.push_back(std::make_unique<Slot>(Slot{endpoint}));
}

Connections::~Connections() {
  *is_alive_ = false;
}

rpc::GrpcConnection* Connections::pick() {
  rpc::GrpcConnection* const healthy = pick_healthy();
  return healthy != nullptr ? healthy : pick_unready();
}

rpc::GrpcConnection* Connections::pick_healthy() {
  rpc::GrpcConnection* const picked = settings_.uses_all ? pick_in_turn() : pick_one();
  if (picked == nullptr) wake_for_next_try();
  return picked;
}

// A member that owes the answer to a check is passed over, because it may turn out to hang.
rpc::GrpcConnection* Connections::pick_in_turn() {
  for (const auto& slot : slots_) begin_if_due(*slot);
  for (const bool accepts_doubt : {false, true}) {
    for (std::size_t i = 0; i < slots_.size(); ++i) {
      const Slot& slot = at_turn(i);
      const bool is_in_doubt = slot.monitor && slot.monitor->is_checking();
      if (!slot.is_healthy() || (is_in_doubt && !accepts_doubt)) continue;
      turn_ += i + 1;
      return slot.connection.get();
    }
  }
  return nullptr;
}

// Tries the next endpoint if those before it have failed, are slow to connect or are unhealthy. The
// calls do not return to an unhealthy member when it recovers.
rpc::GrpcConnection* Connections::pick_one() {
  bool has_passed_unhealthy = false;
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    Slot& slot = at_turn(i);
    if (slot.is_healthy()) {
      if (has_passed_unhealthy) turn_ += i;
      return slot.connection.get();
    }
    has_passed_unhealthy |= slot.is_usable();
    begin_if_due(slot);
    if (slot.is_connecting() && loop_.clock().monotonic_ns() < slot.begun_ns + kSlowNs) break;
  }
  return nullptr;
}

// Such a member still serves some requests, and gives the reason for refusing the others.
rpc::GrpcConnection* Connections::pick_unready() const {
  for (std::size_t i = 0; i < slots_.size(); ++i) {
    const Slot& slot = at_turn(i);
    const bool is_unready = slot.is_usable() && !slot.is_healthy() && !slot.is_silent();
    if (is_unready) return slot.connection.get();
  }
  return nullptr;
}

bool Connections::verify_any() {
  return std::ranges::any_of(slots_, [this](const auto& slot) {
    begin_if_due(*slot);
    return slot->is_usable() && slot->monitor && slot->monitor->verify();
  });
}

std::shared_ptr<HealthMonitor> Connections::monitor_of(
    const rpc::GrpcConnection& connection) const {
  for (const auto& slot : slots_) {
    if (slot->connection.get() == &connection) return slot->monitor;
  }
  return nullptr;
}

void Connections::turn() {
  ++turn_;
}

bool Connections::is_hopeless() const {
  const std::int64_t now_ns = loop_.clock().monotonic_ns();
  return std::ranges::all_of(slots_, [&](const auto& slot) {
    if (slot->failing_since_ns == 0) return false;
    return slot->failure.code == Errc::kInvalid ||
           now_ns - slot->failing_since_ns >= settings_.patience_ns;
  });
}

std::string Connections::trouble() const {
  std::string text;
  for (const auto& slot : slots_) {
    if (slot->failing_since_ns == 0 && !slot->is_connecting() && !slot->is_silent()) continue;
    const std::string why =
        slot->failing_since_ns != 0 ? slot->failure.detail + hint_for(slot->failure) : "no answer";
    text += (text.empty() ? "" : "; ") + slot->endpoint.text + ": " + why;
  }
  return text;
}

Connections::Slot& Connections::at_turn(std::size_t further) const {
  return *slots_[(turn_ + further) % slots_.size()];
}

void Connections::replace_if_leaving(Slot& slot) {
  if (!slot.is_ready || slot.connection->takes_calls()) return;
  slot.monitor.reset();
  leaving_.emplace(slot.number, std::move(slot.connection));
  slot.is_ready = false;
}

void Connections::begin_if_due(Slot& slot) {
  replace_if_leaving(slot);
  if (slot.connection != nullptr || slot.is_being_looked_up) return;
  if (loop_.clock().monotonic_ns() >= slot.retry_at_ns) begin(slot);
}

void Connections::begin(Slot& slot) {
  slot.begun_ns = loop_.clock().monotonic_ns();
  slot.is_reconnection = has_ever_connected_;
  const std::string& address = slot.endpoint.next_hop();
  if (settings_.run_apart && !rpc::numeric_address(address)) return look_up_apart(slot);
  connect(slot, rpc::look_up(address));
}

void Connections::look_up_apart(Slot& slot) {
  slot.is_being_looked_up = true;
  settings_.run_apart(
      [this, &slot, is_alive = is_alive_, &loop = loop_, address = slot.endpoint.next_hop()] {
        loop.post([this, &slot, is_alive, addresses = rpc::look_up(address)] {
          if (!*is_alive) return;
          slot.is_being_looked_up = false;
          connect(slot, addresses);
        });
      });
}

void Connections::connect(Slot& slot, etcd::Result<std::vector<rpc::SocketAddress>> addresses) {
  if (!addresses) return fail(slot, addresses.error());
  rpc::Dial::Target target{std::move(*addresses), settings_.tls, slot.endpoint.host(),
                           slot.endpoint.proxy, slot.endpoint.address};
  slot.number = ++begun_;
  const auto on_ready = [this, &slot] {
    slot.is_ready = has_ever_connected_ = true;
    if (slots_.size() > 1) {
      slot.monitor =
          std::make_shared<HealthMonitor>(loop_, *slot.connection, [this] { change_at(0); });
    }
    if (slot.is_reconnection) ++reconnections_;
    slot.failing_since_ns = slot.retry_at_ns = 0;
    slot.pause_ns = kFirstPauseNs;
    on_change_();
  };
  slot.connection = std::make_unique<rpc::GrpcConnection>(
      loop_, std::move(target), slot.endpoint.authority, settings_.limits,
      rpc::GrpcConnection::Events{on_ready,
                                  [this, &slot, number = slot.number](const etcd::Error& why) {
                                    on_closed(slot, number, why);
                                  }});
}

void Connections::on_closed(Slot& slot, std::uint64_t number, etcd::Error why) {
  if (leaving_.erase(number) != 0) return;
  slot.monitor.reset();
  slot.connection.reset();
  if (std::exchange(slot.is_ready, false)) return change_at(0);
  fail(slot, std::move(why));
}

void Connections::fail(Slot& slot, etcd::Error why) {
  const std::int64_t now_ns = loop_.clock().monotonic_ns();
  if (slot.failing_since_ns == 0) slot.failing_since_ns = now_ns;
  slot.failure = std::move(why);
  slot.retry_at_ns = now_ns + slot.pause_ns;
  slot.pause_ns = std::min(slot.pause_ns * 3 / 2, kLongestPauseNs);
  change_at(now_ns);
}

// Calls `on_change_` at the next attempt, for requests that wait for a connection.
void Connections::wake_for_next_try() {
  const std::int64_t now_ns = loop_.clock().monotonic_ns();
  for (const auto& slot : slots_) {
    const std::int64_t next_ns =
        slot->is_connecting() ? slot->begun_ns + kSlowNs : slot->retry_at_ns;
    if (next_ns > now_ns) change_at(next_ns);
  }
}

void Connections::change_at(std::int64_t when_ns) {
  if (timer_.started() && timer_at_ns_ <= when_ns) return;
  timer_at_ns_ = when_ns;
  loop_.timers().start(timer_, when_ns);
}

}  // namespace etcd::client
