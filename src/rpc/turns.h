// Turns: shares the time of one loop between its clients. TurnQueue: one connection's work that
// waits for its client's next turn.
//
// In each pass of the loop, a client gets one turn for each kind of Work. Unused time does not
// carry over, and neither does an overrun. Within a client, connections that wait take turns.
//
// Owner: a Shard; everything happens on its loop. Pure: it reads the clock that it is given.
// Invariants: a client begins no task once it has used its turn; the tasks of a connection run in
// order, each at most once; while a client has tasks, its new work waits after them.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <list>
#include <memory>
#include <optional>
#include <utility>

#include "base/clock.h"
#include "base/unique_function.h"
#include "rpc/account.h"

namespace etcd::rpc {

class Turns {
 public:
  // A lone client's turn is this many times as long, because larger batches cost less.
  static constexpr int kLoneFactor = 20;
  // While other connections of its client wait, a connection gets this fraction of the turn.
  static constexpr int kSlices = 8;

  // `clock` must outlive it. If `turn` is 0, no work ever waits and no time is measured.
  Turns(base::Clock& clock, std::chrono::nanoseconds turn)
      : clock_(clock), shared_turn_(turn), turn_(turn) {}

  enum class Company : std::uint8_t { kOneClient, kSeveralClients };
  // Sets the length of turns from here on.
  void set_company(Company company) {
    turn_ = company == Company::kOneClient ? kLoneFactor * shared_turn_ : shared_turn_;
  }
  bool has_one_client() const { return turn_ != shared_turn_; }

  // Gives every client new turns.
  void begin_pass() { ++pass_; }
  bool has_tasks() const { return !waiting_.empty(); }
  // Runs the tasks of each client until its turn is over.
  void run_tasks();

 private:
  friend class TurnQueue;
  friend class TurnMeter;

  std::chrono::nanoseconds read_clock();
  std::chrono::nanoseconds& used(Account& account, Work work) const;
  std::chrono::nanoseconds take_from_reserve(Account& account, std::chrono::nanoseconds wanted);
  bool is_measured_turn_over();
  void list(const std::shared_ptr<Account>& account);
  void run_first_task(Account& account);

  base::Clock& clock_;
  const std::chrono::nanoseconds shared_turn_;
  std::chrono::nanoseconds turn_;
  std::uint64_t pass_ = 1;
  std::chrono::nanoseconds last_reading_{0};
  std::deque<std::shared_ptr<Account>> waiting_;  // clients that have tasks
  const TurnQueue* running_ = nullptr;            // the queue whose task is running

  // These describe the work that a TurnMeter is measuring.
  const TurnQueue* measured_ = nullptr;
  std::shared_ptr<Account> payer_;
  std::chrono::nanoseconds began_{0};
  std::chrono::nanoseconds ends_{0};
  bool is_over_ = false;
  bool was_asked_ = false;
};

// Owner: the connection's Protocol, and its calls. After close() it no longer uses its Turns.
class TurnQueue : public std::enable_shared_from_this<TurnQueue> {
 public:
  using Task = base::UniqueFunction<void()>;

  TurnQueue(Turns& turns, std::shared_ptr<Account> account)
      : turns_(turns), account_(std::move(account)) {}

  const std::shared_ptr<Account>& account() const { return account_; }
  bool is_closed() const { return is_closed_; }

  // True if the client has used its turn. Within a TurnMeter of this client, it is the measured
  // turn that counts, whatever `work` is.
  bool is_turn_over(Work work);
  // True if the next request must wait: the turn is over, or earlier work of the client waits.
  bool must_wait();
  // Runs `task` in one of the client's turns, never within this call. If the connection closes
  // first, the task is destroyed.
  void defer(Task task);
  // Runs `task` at once if it need not wait, and defers it otherwise.
  template <typename Function>
  void run(Function&& task);
  // True if other connections of the client wait for its turn.
  bool has_rivals() const { return !account_->waiting_.empty(); }
  // Charges work that the caller has measured itself. Among several clients, it is taken from a
  // reserve first, so that an occasional burst is not interrupted. The reserve is as long as a lone
  // client's turn, and regains a tenth of the time that passes.
  void charge(Work work, std::chrono::nanoseconds time);

  // Counts the answers that keep something that they should have given up by now. A connection
  // that has any is closed when its client reads nothing.
  void add_overdue_answers(int count) { overdue_answers_ += count; }
  bool has_overdue_answers() const { return overdue_answers_ > 0; }

  // The connection belongs to another client from here on.
  void move_to(std::shared_ptr<Account> account);
  void close();

 private:
  friend class Turns;
  friend class TurnMeter;
  struct Waiting {
    Task task;
    std::chrono::nanoseconds since;
  };

  void join_client_queue();
  void leave_client_queue();

  Turns& turns_;
  std::shared_ptr<Account> account_;
  std::list<Waiting> tasks_;
  std::optional<std::list<TurnQueue*>::iterator> place_;  // in the account's queue
  int overdue_answers_ = 0;
  bool is_closed_ = false;
};

// Charges its lifetime to the connection's client. Within another TurnMeter it does nothing.
class TurnMeter {
 public:
  TurnMeter(TurnQueue& queue, Work work);
  ~TurnMeter();
  TurnMeter(const TurnMeter&) = delete;
  TurnMeter& operator=(const TurnMeter&) = delete;

 private:
  Turns* turns_ = nullptr;  // null if it measures nothing
  Work work_;
};

template <typename Function>
void TurnQueue::run(Function&& task) {
  if (must_wait()) return defer(std::forward<Function>(task));
  const TurnMeter meter(*this, Work::kRequests);
  task();
}

}  // namespace etcd::rpc
