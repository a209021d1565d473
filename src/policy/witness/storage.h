// WitnessStorage: makes the blocking calls of the witness's store for jobs, and knows its health.
//
// Owner: Witness or TicketRetirement. All functions run as jobs, and so do their callbacks.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

#include "policy/running_member.h"
#include "policy/witness_options.h"

namespace etcd::policy {

class WitnessStorage {
 public:
  static constexpr std::chrono::seconds kCallTimeout{8};
  // A directory that hangs keeps a thread for each call.
  static constexpr std::size_t kMaxCalls = 16;

  WitnessStorage(const RunningMember& member, std::shared_ptr<ticket::Store> store);
  ~WitnessStorage();
  WitnessStorage(const WitnessStorage&) = delete;
  WitnessStorage& operator=(const WitnessStorage&) = delete;

  // `work` must own all that it uses. After kTimeout, it may still take effect.
  template <typename Value>
  void call(std::function<Result<Value>(ticket::Store&)> work,
            std::function<void(const Result<Value>&)> done);
  void read(const ticket::Name& name, std::function<void(const Result<ticket::Ticket>&)> done);
  void try_to_win(const ticket::Name& name, const std::string& version,
                  std::function<void(const Result<ticket::Attempt>&)> done);
  // Succeeds also if the ticket was taken or removed, which the next read shows.
  void advance(const ticket::Name& name, const ticket::Ticket& won, std::uint64_t counter,
               std::function<void(const Status&)> done);
  void remove(const ticket::Name& name, std::function<void(const Status&)> done = {});

  ticket::Name draw_name(MemberId partner) const;
  // Tests the storage at the start, after each failure, and once in an hour.
  void test_if_due(MemberId partner);
  // The verdict lasts until the process ends: a faulty storage may pass a later test by chance.
  void reject(const Error& reason);

  bool is_unfit() const { return unfit_.has_value(); }
  bool is_ready() const { return has_passed_ && !is_unfit() && !failure_; }
  // Why the storage is unfit, or else the last error, unless a test has passed since.
  const std::optional<Error>& error() const { return unfit_ ? unfit_ : failure_; }

 private:
  // Calls that return after the member's end find no jobs here.
  struct Mailbox {
    std::mutex mutex;
    node::StoppableJobs* jobs = nullptr;
  };

  void start(std::function<void()> work, std::function<void()> on_return,
             std::function<void()> on_timeout);
  void test(const ticket::Name& scratch);
  void remove_scratch();
  void note_failure(const Error& error);

  const RunningMember& member_;
  const std::shared_ptr<ticket::Store> store_;
  const WitnessOptions& options_ = member_.site.options.witness;
  const std::shared_ptr<Mailbox> mailbox_ = std::make_shared<Mailbox>();
  std::size_t calls_ = 0;
  std::optional<Error> unfit_;
  std::optional<Error> failure_;
  bool has_passed_ = false;
  bool is_testing_ = false;
  std::optional<ticket::Name> scratch_;  // The ticket of a test that has not passed.
  std::optional<std::chrono::nanoseconds> tested_at_;
};

template <typename Value>
void WitnessStorage::call(std::function<Result<Value>(ticket::Store&)> work,
                          std::function<void(const Result<Value>&)> done) {
  const auto result = std::make_shared<std::optional<Result<Value>>>();
  const auto finish = [this, done = std::move(done),
                       is_done = std::make_shared<bool>()](const Result<Value>& outcome) {
    if (std::exchange(*is_done, true)) return;
    if (!outcome) note_failure(outcome.error());
    if (done) done(outcome);
  };
  start([result, work = std::move(work), store = store_] { *result = work(*store); },
        [result, finish] { finish(**result); },
        [finish] { finish(fail(Errc::kTimeout, "the storage does not answer")); });
}

}  // namespace etcd::policy
