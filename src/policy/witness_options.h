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

struct WitnessOptions {
  std::string location = {};                  // The text of the flag.
  std::shared_ptr<ticket::Store> store = {};  // It is null without a witness.
  RunApart run_apart = {};
  std::function<std::uint64_t()> random = {};  // It must differ between the copies of a machine.
};

}  // namespace etcd::policy
