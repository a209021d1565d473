// RoleSet: what a list of roles permits. All users with the same roles share one.
//
// The ranges are merged by the first check that needs them after one of those roles has changed. So
// a change of a role costs nothing for each of its users.
//
// Safe from any thread. The mutex is held only while a pointer is copied.
#pragma once

#include <cstdint>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "auth/key_ranges.h"
#include "auth/name_map.h"
#include "base/bytes.h"

namespace etcd::auth {

// All roles of one Store at one moment.
struct RoleRecords {
  struct Record {
    std::string name;
    base::SharedBytes encoded;
    std::uint64_t version = 0;  // This is the version of all roles when this one last changed.
  };

  NameMap<Record> by_name;
  std::uint64_t version = 0;  // It grows with each change.
};

struct PermittedKeys {
  KeyRanges reads;
  KeyRanges writes;
  std::vector<std::uint64_t> role_versions;  // A role that does not exist has 0.
};

class RoleSet {
 public:
  explicit RoleSet(std::vector<std::string> names) : names_(std::move(names)) {}

  const std::vector<std::string>& names() const { return names_; }
  // `roles` must be of the same Store in all calls.
  std::shared_ptr<const PermittedKeys> permitted(const RoleRecords& roles) const;

 private:
  struct Cached {
    std::shared_ptr<const PermittedKeys> keys;
    std::uint64_t version = 0;  // The keys are right for this version of all roles.
  };

  std::vector<std::uint64_t> versions_in(const RoleRecords& roles) const;
  PermittedKeys merge(const RoleRecords& roles) const;

  const std::vector<std::string> names_;
  mutable std::mutex mutex_;
  mutable Cached cached_;
};

}  // namespace etcd::auth
