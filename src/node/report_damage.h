// Reports an error from reading the member's own db, if that error means damage.
#pragma once

#include <string>
#include <string_view>

#include "base/error.h"
#include "node/integrity.h"

namespace etcd::node {

inline void report_damage(Integrity& integrity, std::string_view finder, const Error& error) {
  if (error.code != Errc::kCorrupt) return;
  integrity.report({.finder = std::string(finder), .detail = describe(error)});
}

// The caller cannot continue, and has to exit if this returns.
inline void report_fatal_damage(Integrity& integrity, std::string_view finder, const Error& error) {
  if (error.code != Errc::kCorrupt) return;
  integrity.report({.finder = std::string(finder), .detail = describe(error), .is_fatal = true});
}

}  // namespace etcd::node
