#include "utl/past/namespace_past.h"

#include "kube/object.h"

namespace etcd::utl {

namespace {

using NamespaceVersion = std::optional<NamespaceHistory::Version>;

bool is_terminating(const NamespaceVersion& version) {
  return version && kube::is_terminating(version->value);
}

// The last revision before `change` at which the namespace was not terminating.
Result<std::optional<Revision>> alive_before(const NamespaceHistory& history, Revision change) {
  for (;;) {
    const Revision before(change.value - 1);
    TRY_ASSIGN(const NamespaceVersion version, history.version_at(before));
    if (!version || version->written > before || !kube::read_object(version->value).is_readable) {
      return fail(
          Errc::kInvalid,
          "cannot tell when the namespace began to terminate: its value before revision " +
              std::to_string(change.value) +
              " is encrypted or is not a Kubernetes object. `etcdutl archive log` shows when the "
              "namespace was written; set --at to a time before its deletion was requested");
    }
    if (!is_terminating(version)) return before;
    change = version->written;
  }
}

}  // namespace

Result<std::optional<Revision>> before_termination(const NamespaceHistory& history,
                                                   SearchFrom from) {
  TRY_ASSIGN(const NamespaceVersion last, history.version_at(std::nullopt));
  if (last && is_terminating(last)) return alive_before(history, last->written);
  if (last && from == SearchFrom::kGivenMoment) return std::nullopt;
  TRY_ASSIGN(const std::optional<Revision> deleted, history.last_deletion());
  if (deleted) return alive_before(history, *deleted);
  if (from == SearchFrom::kGivenMoment) return std::nullopt;
  return fail(Errc::kKeyNotFound,
              "the archive has no deletion of this namespace; to put back objects that were "
              "deleted from it, set --at to a time before their deletion");
}

}  // namespace etcd::utl
