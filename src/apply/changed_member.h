// ChangedMember: a change of the members that has taken effect.
#pragma once

#include <cstdint>

#include "cluster/member.h"

namespace etcd::apply {

struct ChangedMember {
  enum class Kind : std::uint8_t { kAdded, kRemoved, kPromoted, kUpdated };

  Kind kind;
  cluster::Member member;  // The member after the change, or before its removal.
};

}  // namespace etcd::apply
