// One value of the configuration file on its way into the field of its flag.
//
// People write values in another YAML type than etcd's Go structs have: numbers and durations as
// texts, texts as numbers, lists as one text and the other way round. What has one clear meaning is
// taken; the rest is refused with file, line and key. An empty text where a number, a duration or a
// boolean belongs leaves the default, as an empty environment variable does.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "config/flags.h"

namespace YAML {
class Node;
}

namespace etcd::config {

enum class YamlKind : std::uint8_t { kNull, kBool, kNumber, kString, kList, kMap };

// By the rules of YAML 1.1, which etcd reads.
YamlKind kind_of(const YAML::Node& node);
// "null", "bool", "number", "string", "array", "object": as encoding/json calls them.
std::string_view name_of(YamlKind kind);

// Where the file has a setting: "name", "client-transport-security/cert-file".
std::string_view key_of(const Flag& flag);

// kInvalid: `<file>: line 3: <key>: <why>`.
tl::unexpected<Error> refuse_value(const std::string& file, const YAML::Node& node, std::string key,
                                   const std::string& why);

// Errors: as refuse_value().
Status read_value(const std::string& file, const Flag& flag, const YAML::Node& node);

}  // namespace etcd::config
