// DbPurpose: why one member sends its database to another. Both kinds of database travel beside an
// InstallSnapshot message, but raft hears only of a leader's snapshot.
#pragma once

#include <variant>

#include "base/ids.h"

namespace etcd::node {

struct ForSnapshot {
  Term term;  // The sender leads in this term.
};

// The receiver has asked for the database, to replace its own.
struct ForRepair {
  static constexpr Term kTermOnWire{0};  // No leader has this term.
};

using DbPurpose = std::variant<ForSnapshot, ForRepair>;

// `transfer` is the message, or the transport's report of it.
DbPurpose purpose_of(const auto& transfer) {
  if (transfer.term == ForRepair::kTermOnWire) return ForRepair{};
  return ForSnapshot{transfer.term};
}

bool is_for_repair(const auto& transfer) {
  return std::holds_alternative<ForRepair>(purpose_of(transfer));
}

}  // namespace etcd::node
