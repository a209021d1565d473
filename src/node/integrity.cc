#include "node/integrity.h"

#include <algorithm>

namespace etcd::node {

std::string_view name_of(Condition condition) {
  return kConditionNames.at(static_cast<std::size_t>(condition));
}

void Integrity::report(const Fault& fault) {
  {
    const std::lock_guard lock(mutex_);
    if (!fault_ || fault.kind > fault_->kind) fault_ = fault;
  }
  if (fault.kind == Fault::Kind::kDifferentState && (may_fence_ || fault.is_rollback()))
    is_fenced_ = true;
  if (listener_) listener_(fault);
}

std::optional<Fault> Integrity::fault() const {
  const std::lock_guard lock(mutex_);
  return fault_;
}

Condition Integrity::condition() const {
  if (leaves_for_repair_ || leaves_to_continue_alone_) return Condition::kLeaving;
  const std::lock_guard lock(mutex_);
  if (!fault_) return Condition::kSound;
  return fault_->kind == Fault::Kind::kDifferentState ? Condition::kDiffers : Condition::kDamaged;
}

Status Integrity::check_may_replace_db() const {
  if (!is_fenced()) return {};
  return fail(Errc::kUnhealthy, "this member is fenced, and keeps its database");
}

}  // namespace etcd::node
