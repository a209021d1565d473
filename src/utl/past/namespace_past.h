// Finds the last state before a Kubernetes namespace began to terminate.
//
// Kubernetes sets the namespace's deletionTimestamp, deletes its content, and deletes its key last.
// So the state just before the key was deleted has an empty namespace.
#pragma once

#include <functional>
#include <optional>
#include <string>

#include "base/ids.h"
#include "base/result.h"

namespace etcd::utl {

// The history of the namespace's key, up to the moment at which the search begins.
struct NamespaceHistory {
  struct Version {
    Revision written;
    std::string value;
  };
  // The key as of a revision; without one, as of that moment. Nothing if it did not exist.
  std::function<Result<std::optional<Version>>(std::optional<Revision>)> version_at;
  // The revision that last deleted the key, if there is one.
  std::function<Result<std::optional<Revision>>()> last_deletion;
};

enum class SearchFrom : std::uint8_t {
  kGivenMoment,  // which is kept if the namespace was alive then, or was never deleted
  kNewest,       // there must be a deletion, but the namespace may have been created again
};

// The revision to use; nothing for the given moment itself. Errors: those of `history`; kNotExist
// if kNewest finds no deletion; kInvalid if the deleted namespace's value is unreadable.
Result<std::optional<Revision>> before_termination(const NamespaceHistory& history,
                                                   SearchFrom from);

}  // namespace etcd::utl
