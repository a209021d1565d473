// Concepts for field lists. A field list is a function that shows each field of a message to a
// visitor, so that one list serves for reading and for writing: see proto_fields.h, json_fields.h.
#pragma once

#include <concepts>
#include <optional>
#include <type_traits>
#include <vector>

#include "base/ids.h"

namespace etcd::base {

// True if `M` is one of the messages, const or not.
template <typename M, typename... Messages>
concept Is = (std::same_as<std::remove_const_t<M>, Messages> || ...);

template <typename T>
inline constexpr bool kIsId = false;
template <typename Tag, typename Number>
inline constexpr bool kIsId<Id<Tag, Number>> = true;

template <typename T>
concept IsId = kIsId<std::remove_const_t<T>>;
template <typename T>
concept IsOptional = std::same_as<T, std::optional<typename T::value_type>>;
template <typename T>
concept IsVector = std::same_as<T, std::vector<typename T::value_type>>;

}  // namespace etcd::base
