// WitnessOptions: the storage of --witness, and how a member reaches it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "ticket/store.h"

namespace etcd::policy {

// Runs `work` where it may block for ever, and then `deliver`. The process waits for neither.
using RunApart = std::function<void(std::function<void()> work, std::function<void()> deliver)>;

struct WitnessAccess {
  std::function<Result<std::shared_ptr<ticket::Store>>(const std::string& location)> open = {};
  RunApart run_apart = {};
};

struct WitnessOptions {
  std::string location = {};                  // The text of the flag.
  std::shared_ptr<ticket::Store> store = {};  // It is null without a witness.
  WitnessAccess access = {};
  std::function<std::uint64_t()> random = {};  // It must differ between the copies of a machine.
};

}  // namespace etcd::policy
