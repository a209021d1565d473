// The C++ contender of tests/compat/cmd/cppclient, which explains the lines that it prints.
// Usage: etcd_lock_worker lock|elect ENDPOINT...
#include <atomic>
#include <csignal>
#include <cstdlib>
#include <iostream>
#include <string>

#include "client/election.h"

namespace {

using namespace etcd::client;
using namespace std::chrono_literals;

std::atomic<bool> is_pause_wanted = false;

bool succeeds(const SharedClient& etcd, const Compare& guard, const PutRequest& put) {
  for (;;) {
    // It does not matter here if the write is executed twice.
    if (const auto done = etcd.commit(Txn().when(guard).then(put)).get()) return done->succeeded;
  }
}

void pause_while_holding(const SharedClient& etcd, const Lock& lock) {
  const Compare earlier_guard = lock.guard();
  std::cout << "pausing " << lock.key() << std::endl;
  std::raise(SIGSTOP);
  const bool is_lost = lock.is_lost();
  const PutRequest put = op::put("late", lock.key());
  const bool with_earlier = succeeds(etcd, earlier_guard, put);
  const bool with_fresh = succeeds(etcd, lock.guard(), put);
  std::cout << std::boolalpha << "resumed " << is_lost << " " << with_earlier << " " << with_fresh
            << std::endl;
}

void increment(const SharedClient& etcd, const Lock& lock) {
  const auto count = etcd.get("count").get();
  if (!count) return;
  const std::string next = std::to_string(std::stoll((*count)->value) + 1) + " " + lock.key();
  (void)etcd.commit(Txn().when(lock.guard()).then(op::put("count", next))).get();
}

[[noreturn]] void contend(const SharedClient& etcd) {
  std::signal(SIGUSR1, [](int) { is_pause_wanted = true; });
  std::cout << "started" << std::endl;
  for (;;) {
    const auto session = Session::open(etcd, 2s).get();
    while (session && !session->is_lost()) {
      const auto lock = Mutex(*session, "lock").lock().get();
      if (!lock) continue;
      if (is_pause_wanted.exchange(false)) pause_while_holding(etcd, *lock);
      increment(etcd, *lock);
    }
  }
}

// Each line of the input lets it take the next step.
int elect(const SharedClient& etcd) {
  const Election election(etcd, "election");
  const auto leaders = election.observe();
  leaders.for_each([](const Result<std::optional<KeyValue>>& leader) {
    std::cout << "leader " << leader.value().value_or(KeyValue{}).value << std::endl;
  });
  const Session session = Session::open(etcd).get().value();
  const Leadership leadership = election.campaign(session, "c++ 1").get().value();
  std::string line;
  if (!std::getline(std::cin, line) || !leadership.proclaim("c++ 2").get()) return 1;
  if (!std::getline(std::cin, line) || !leadership.resign().get()) return 1;
  std::getline(std::cin, line);
  return 0;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 3) return 2;
  std::cin.tie(nullptr);
  const SharedClient etcd = SharedClient::open({.endpoints = {argv + 2, argv + argc}}).value();
  if (std::string(argv[1]) == "elect") return elect(etcd);
  contend(etcd);
}
