#include "proxy/endpoint_monitor.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <utility>

#include "base/go_text.h"

namespace etcd::proxy {

namespace {

constexpr std::chrono::minutes kDefaultRetryDelay{5};

// Returns true if the probe was sent and has had no answer.
bool shows_silence(const Error& error) {
  constexpr std::array kUnreachable = {EHOSTUNREACH, EHOSTDOWN, ENETUNREACH, ETIMEDOUT};
  return error.code == Errc::kTimeout || std::ranges::count(kUnreachable, error.error_number) > 0;
}

}  // namespace

EndpointMonitor::EndpointMonitor(rpc::Loop& loop, Options options, OnFrozen on_frozen,
                                 base::Logger& log)
    : loop_(loop),
      choice_(std::move(options.endpoints), options.rng),
      retry_delay_(options.retry_delay.count() > 0 ? options.retry_delay : kDefaultRetryDelay),
      timing_(options.probes),
      run_blocking_(std::move(options.run_blocking)),
      on_frozen_(std::move(on_frozen)),
      log_(log),
      states_(choice_.endpoints().size()),
      timer_([this] { tick(); }) {
  start_timer(loop_, timer_, timing_.interval);
}

std::optional<std::size_t> EndpointMonitor::next(const std::set<std::size_t>& tried) {
  if (const auto active = choice_.next(); active && !tried.contains(*active)) return active;
  // A refusal costs the client next to no time, so silent endpoints come last.
  std::optional<std::size_t> silent;
  for (std::size_t endpoint = 0; endpoint < states_.size(); ++endpoint) {
    if (tried.contains(endpoint)) continue;
    if (!states_[endpoint].is_silent) return endpoint;
    if (!silent) silent = endpoint;
  }
  return silent;
}

void EndpointMonitor::note_failure(std::size_t endpoint, const Error& error) {
  State& state = states_[endpoint];
  state.answers = false;
  const bool was_active = is_active(endpoint);
  if (!was_active && now(loop_) < state.retry_at) return;
  state.retry_at = now(loop_) + retry_delay_;
  const std::string interval = base::format_duration(retry_delay_);
  if (!was_active) {
    log_.warn("failed to activate endpoint (stay inactive for another interval)",
              {{"address", address_of(endpoint)}, {"interval", interval}, base::LogField(error)});
    return;
  }
  choice_.set_active(endpoint, false);
  log_.warn("deactivated endpoint",
            {{"address", address_of(endpoint)}, {"interval", interval}, base::LogField(error)});
  if (has_active()) return;
  for (std::size_t other = 0; other < states_.size(); ++other) {
    if (states_[other].answers) activate(other);
  }
}

void EndpointMonitor::tick() {
  start_timer(loop_, timer_, timing_.interval);
  for (std::size_t endpoint = 0; endpoint < states_.size(); ++endpoint) {
    State& state = states_[endpoint];
    if (state.probe && state.probe->is_resolving() && !state.is_silent)
      state.unanswered_since = now(loop_);
    const bool needs_probe = states_.size() > 1 || !is_active(endpoint);
    if (needs_probe && !state.probe) start_probe(endpoint);
    check_silence(endpoint);
  }
}

void EndpointMonitor::start_probe(std::size_t endpoint) {
  State& state = states_[endpoint];
  if (!state.unanswered_since) state.unanswered_since = now(loop_);
  state.probe = std::make_unique<TcpProbe>(
      loop_, run_blocking_, address_of(endpoint),
      [this, endpoint](const Status& outcome) { on_probe(endpoint, outcome); });
}

void EndpointMonitor::on_probe(std::size_t endpoint, const Status& outcome) {
  State& state = states_[endpoint];
  const std::unique_ptr<TcpProbe> finished = std::move(state.probe);
  if (!outcome) {
    if (!shows_silence(outcome.error())) {
      state.unanswered_since.reset();
      state.is_silent = false;
    }
    return note_failure(endpoint, outcome.error());
  }
  state.unanswered_since.reset();
  state.answers = true;
  const bool was_silent = std::exchange(state.is_silent, false);
  if (is_active(endpoint)) return;
  if (was_silent || now(loop_) >= state.retry_at || !has_active()) activate(endpoint);
}

void EndpointMonitor::check_silence(std::size_t endpoint) {
  State& state = states_[endpoint];
  if (!state.unanswered_since) return;
  const auto silence = now(loop_) - *state.unanswered_since;
  if (silence >= timing_.avoid_after && !std::exchange(state.is_silent, true)) {
    note_failure(endpoint, {Errc::kTimeout, "the server does not answer"});
  }
  if (silence >= timing_.disconnect_after && std::ranges::any_of(states_, &State::answers)) {
    on_frozen_(endpoint);
  }
}

void EndpointMonitor::activate(std::size_t endpoint) {
  choice_.set_active(endpoint, true);
  log_.info("activated", {{"address", address_of(endpoint)}});
}

bool EndpointMonitor::has_active() const {
  return std::ranges::any_of(choice_.endpoints(), &Endpoint::is_active);
}

}  // namespace etcd::proxy
