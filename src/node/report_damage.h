// Reports an error from reading the member's own db, if that error means damage.
#pragma once

#include "base/error.h"
#include "node/integrity.h"

namespace etcd::node {

inline void report_damage(Integrity& integrity, Finder finder, const Error& error) {
  if (error.code != Errc::kCorrupt) return;
  integrity.report({.finder = finder, .detail = describe(error)});
}

// The caller cannot continue, and has to exit if this returns.
inline void report_fatal_damage(Integrity& integrity, Finder finder, const Error& error) {
  if (error.code != Errc::kCorrupt) return;
  integrity.report({.finder = finder, .detail = describe(error), .is_fatal = true});
}

}  // namespace etcd::node
