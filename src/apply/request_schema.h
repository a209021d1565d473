// The fields of every request that can enter the log, as in etcd's .proto files.
#pragma once

#include <cstdint>
#include <span>

#include "apply/request.h"

namespace etcd::apply {

struct MessageSchema;

struct FieldSchema {
  enum class Type : std::uint8_t { kInteger, kBool, kEnum, kBytes, kMessage };
  // No message has two oneofs, and no repeated field is a number: none can be packed.
  enum class Label : std::uint8_t { kSingular, kRepeated, kOneof };

  std::uint32_t number = 0;
  Type type = Type::kInteger;
  Label label = Label::kSingular;
  const MessageSchema* message = nullptr;  // for kMessage
};

struct MessageSchema {
  std::span<const FieldSchema> fields;  // There are at most 32, in ascending order.
};

const MessageSchema& schema_of(RequestKind kind);

}  // namespace etcd::apply
