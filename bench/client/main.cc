// The C++ side of `./dev client bench`: threads that share one client make blocking calls.
// Usage: etcd_client_load ENDPOINT get|put THREADS SECONDS
// Prints the number of calls, the seconds that they took, and the CPU seconds of the process.
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <ctime>
#include <iostream>
#include <string>
#include <thread>
#include <vector>

#include "client/shared_client.h"

namespace {

using etcd::client::SharedClient;
using Seconds = std::chrono::duration<double>;

constexpr std::size_t kValueBytes = 256;
constexpr Seconds kWarmUp{0.3};

struct Sample {
  std::int64_t calls;
  std::chrono::steady_clock::time_point time = std::chrono::steady_clock::now();
  std::clock_t cpu = std::clock();
};

bool call_once(const SharedClient& etcd, bool is_put, const std::string& key,
               const std::string& value) {
  if (is_put) return etcd.put(key, value).get().has_value();
  const auto got = etcd.get(key).get();
  return got && *got && (*got)->value == value;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 5) return 2;
  const SharedClient etcd = SharedClient::open({.endpoints = {argv[1]}}).value();
  const bool is_put = std::string(argv[2]) == "put";
  std::atomic<std::int64_t> calls = 0;
  std::vector<std::jthread> threads;
  for (int i = 0; i < std::stoi(argv[3]); ++i) {
    threads.emplace_back([&, i](const std::stop_token& stop) {
      const std::string key = "bench/" + std::to_string(i), value(kValueBytes, 'x');
      for (bool is_first = true; !stop.stop_requested(); is_first = false, ++calls) {
        if (call_once(etcd, is_put || is_first, key, value)) continue;
        std::cerr << "a call has failed\n";
        std::_Exit(1);
      }
    });
  }
  std::this_thread::sleep_for(kWarmUp);
  const Sample begin{calls};
  std::this_thread::sleep_for(Seconds(std::stod(argv[4])));
  const Sample end{calls};
  std::cout << end.calls - begin.calls << " " << Seconds(end.time - begin.time).count() << " "
            << static_cast<double>(end.cpu - begin.cpu) / CLOCKS_PER_SEC << "\n";
}
