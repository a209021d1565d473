// The groups of keys below a prefix with what they take, for people and for programs.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "base/json_writer.h"
#include "mvcc/key_groups.h"

namespace etcd::mvcc {

// A line for each group. Control characters in a prefix are escaped as Go does.
std::string space_text(const KeyGroups& found);
// An object with `prefix`, `groups` and `others`; sizes are in bytes. `add_fields` may add more.
std::string space_json(const KeyGroups& found, std::string_view prefix,
                       const std::function<void(base::JsonWriter&)>& add_fields = {});

}  // namespace etcd::mvcc
