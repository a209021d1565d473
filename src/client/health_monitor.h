// HealthMonitor: finds out whether the member at the other end of one connection hangs.
//
// If the connection is quiet although a call waits for its answer, the monitor sends a health
// check. A member that answers the check is only slow. A connection that delivers its answers in
// time gets no check, and neither does one without calls.
//
// Owner: Connections, on its loop's thread. The connection must outlive the monitor.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>

#include "client/health_check.h"
#include "rpc/loop.h"

namespace etcd::client {

class HealthMonitor {
 public:
  // A call is late after this much quiet. Each check doubles the time, up to kMaxCheckPause.
  static constexpr std::chrono::milliseconds kLateAfter{200};
  static constexpr std::chrono::milliseconds kMaxCheckPause{1000};
  // A connection that only carries watches is checked after this much quiet.
  static constexpr std::chrono::milliseconds kWatchCheckPause{2000};
  // A member is silent if it has owed the answer to a check for this long, and sent nothing else.
  static constexpr std::chrono::milliseconds kSilentAfter{750};

  // Registers a call with the monitor of its connection. The call waits for its first answer. It
  // may outlive the monitor, which may also be null.
  class Entry {
   public:
    enum class Kind : std::uint8_t { kRequest, kWatch };

    // While the member is unhealthy, the monitor fires `on_trouble` several times a second.
    Entry(const std::shared_ptr<HealthMonitor>& monitor, Kind kind, rpc::Timer& on_trouble);
    ~Entry();
    Entry(const Entry&) = delete;
    Entry& operator=(const Entry&) = delete;

    void expect_answer();
    void note_answer();
    bool is_waiting() const { return is_waiting_; }
    bool has_trouble() const;
    std::chrono::nanoseconds silence() const;

   private:
    const std::weak_ptr<HealthMonitor> monitor_;
    const Kind kind_;
    std::list<rpc::Timer*>::iterator place_;
    bool is_waiting_ = false;
  };

  // The monitor calls `on_recovery` when the member has become healthy, or has ended its silence.
  HealthMonitor(rpc::Loop& loop, rpc::GrpcConnection& connection,
                std::function<void()> on_recovery);

  bool is_silent() const { return silence_ >= kSilentAfter; }
  // False if the member is silent, or if the last check found it unable to serve.
  bool is_healthy() const { return is_ready_ && !is_silent(); }
  bool is_checking() const { return check_.has_value(); }
  // Returns true if the member is healthy and has answered within kMaxCheckPause. Otherwise it
  // starts a check, so that a later call may return true.
  bool verify();

 private:
  std::chrono::nanoseconds now() const;
  std::optional<std::chrono::nanoseconds> next_check() const;
  void schedule();
  void tick();
  void count_silence();
  void start_check();
  void on_checked(bool is_ready);

  rpc::Loop& loop_;
  rpc::GrpcConnection& connection_;
  const std::function<void()> on_recovery_;

  std::list<rpc::Timer*> calls_;  // The `on_trouble` of each entry.
  std::size_t waiting_calls_ = 0;
  std::size_t watches_ = 0;
  // This outlasts a canceled call, so that calls with short timeouts also lead to a check.
  bool is_answer_owed_ = false;
  std::chrono::nanoseconds answered_at_ = now();
  std::chrono::nanoseconds quiet_since_ = answered_at_;
  std::chrono::nanoseconds checked_at_{};
  std::chrono::nanoseconds check_pause_ = kLateAfter;

  std::optional<HealthCheck> check_;
  std::chrono::nanoseconds silence_{};
  bool is_ready_ = true;

  std::chrono::nanoseconds tick_at_{};
  rpc::Timer timer_{[this] { tick(); }};
};

}  // namespace etcd::client
