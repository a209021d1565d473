#include "apply/canonical.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "apply/request_schema.h"
#include "base/wire_fields.h"

namespace etcd::apply {

namespace {

using base::WireField;
using base::WireReader;
using base::WireType;
using FieldLabel = FieldSchema::Label;
using FieldType = FieldSchema::Type;

// Null for an unknown field. A known number with another wire type is unknown, too.
const FieldSchema* find_field(const MessageSchema& message, const WireField& field) {
  const auto found = std::ranges::find(message.fields, field.number, &FieldSchema::number);
  if (found == message.fields.end()) return nullptr;
  const bool has_length = found->type == FieldType::kBytes || found->type == FieldType::kMessage;
  return field.type == (has_length ? WireType::kBytes : WireType::kVarint) ? &*found : nullptr;
}

std::uint64_t canonical_varint(const FieldSchema& schema, const WireField& field) {
  if (schema.type == FieldType::kBool) return field.as_bool() ? 1 : 0;
  if (schema.type == FieldType::kEnum) return static_cast<std::uint64_t>(field.as_int32());
  return field.varint;
}

bool is_left_out(const FieldSchema& schema, const WireField& field) {
  return schema.label == FieldLabel::kSingular && schema.type != FieldType::kMessage &&
         field.varint == 0 && field.bytes.empty();
}

// The size of a tag and the varint after it, which is a value or a length.
std::size_t head_size(std::uint32_t number, std::uint64_t varint) {
  return base::varint_size(std::uint64_t{number} << 3) + base::varint_size(varint);
}

std::size_t shortest_size(const WireField& field) {
  if (field.type == WireType::kVarint) return head_size(field.number, field.varint);
  return head_size(field.number, field.bytes.size()) + field.bytes.size();
}

struct EncodedMessage {
  const MessageSchema* schema;
  std::string_view bytes;
};

// Looks at the message's own fields, and appends its sub-messages to `unchecked`.
bool has_canonical_fields(const EncodedMessage& message, std::vector<EncodedMessage>& unchecked) {
  std::size_t size = 0;
  std::uint32_t min_number = 0;
  bool has_oneof = false;
  WireReader reader(message.bytes);
  while (const auto field = reader.next()) {
    const FieldSchema* const schema = find_field(*message.schema, *field);
    if (schema == nullptr || field->number < min_number) return false;
    if (is_left_out(*schema, *field)) return false;
    if (field->varint != canonical_varint(*schema, *field)) return false;
    if (schema->label == FieldLabel::kOneof && std::exchange(has_oneof, true)) return false;
    if (schema->type == FieldType::kMessage) unchecked.push_back({schema->message, field->bytes});
    min_number = field->number + (schema->label == FieldLabel::kRepeated ? 0 : 1);
    size += shortest_size(*field);
  }
  // Any further bytes are padded varints, groups, or a malformed field.
  return size == message.bytes.size();
}

// One appearance of a known field on the wire.
struct Occurrence {
  const FieldSchema* schema;
  WireField field;
  bool is_replaced = false;  // another member of its oneof comes later
};

// All members of the oneof are replaced, except for the last one since it was last switched to.
void mark_replaced(std::vector<Occurrence>& occurrences) {
  const FieldSchema* last = nullptr;
  bool is_replaced = false;
  for (auto each = occurrences.rbegin(); each != occurrences.rend(); ++each) {
    if (each->schema->label != FieldLabel::kOneof) continue;
    if (last == nullptr) last = each->schema;
    is_replaced = is_replaced || each->schema != last;
    each->is_replaced = is_replaced;
  }
}

// The known fields of a message, by number and then in their order on the wire. Each piece of the
// message must be well-formed by itself.
Result<std::vector<Occurrence>> read_pieces(const MessageSchema& message,
                                            std::span<const Occurrence> pieces) {
  std::vector<Occurrence> occurrences;
  for (const Occurrence& piece : pieces) {
    TRY(base::read_message("request", piece.field.bytes, [&](WireField field) {
      const FieldSchema* const schema = find_field(message, field);
      if (schema == nullptr) return;
      field.varint = canonical_varint(*schema, field);
      occurrences.push_back({schema, field});
    }));
  }
  mark_replaced(occurrences);
  std::ranges::stable_sort(occurrences, {},
                           [](const Occurrence& each) { return each.field.number; });
  return occurrences;
}

// Walks a request depth first and lists the fields of the output. It writes them afterwards, when
// the lengths of all sub-messages are known, so that a value is copied once at any depth.
class CanonicalWriter {
 public:
  Result<std::string> rewrite(const MessageSchema& schema, std::string_view request);

 private:
  struct OpenMessage {
    std::vector<Occurrence> occurrences;
    std::size_t next = 0;         // in occurrences
    std::size_t head = 0;         // the place in output_ of the message's tag and length
    std::size_t size_before = 0;  // size_ when the message was opened
    bool is_replaced = false;
  };
  struct OutputField {
    WireField field;  // for a sub-message, `varint` is its length, and its fields follow
    bool is_message = false;
  };

  static std::span<const Occurrence> take_value(OpenMessage& message);
  Status add_value(std::span<const Occurrence> value);
  void close_message();
  std::string write() const;

  std::vector<OpenMessage> open_;  // each nested in the one before
  std::vector<OutputField> output_;
  // This is the encoded size of output_, without the heads of open messages.
  std::size_t size_ = 0;
};

Result<std::string> CanonicalWriter::rewrite(const MessageSchema& schema,
                                             std::string_view request) {
  const Occurrence whole{nullptr, {.bytes = request}};
  TRY_ASSIGN(std::vector<Occurrence> occurrences, read_pieces(schema, {&whole, 1}));
  open_.push_back({.occurrences = std::move(occurrences)});
  for (;;) {
    const std::span<const Occurrence> value = take_value(open_.back());
    if (!value.empty()) {
      TRY(add_value(value));
    } else if (open_.size() > 1) {
      close_message();
    } else {
      return write();
    }
  }
}

// The next occurrences that make one value together; none at the end of the message.
std::span<const Occurrence> CanonicalWriter::take_value(OpenMessage& message) {
  const auto rest = std::span(message.occurrences).subspan(message.next);
  if (rest.empty()) return {};
  const Occurrence& first = rest.front();
  const auto end = std::find_if(rest.begin() + 1, rest.end(), [&](const Occurrence& each) {
    return first.schema->label == FieldLabel::kRepeated || each.schema != first.schema ||
           each.is_replaced != first.is_replaced;
  });
  const std::span<const Occurrence> value(rest.begin(), end);
  message.next += value.size();
  return value;
}

// The pieces of a sub-message merge. Of a scalar, the last occurrence counts.
Status CanonicalWriter::add_value(std::span<const Occurrence> value) {
  const Occurrence last = value.back();
  if (last.schema->type == FieldType::kMessage) {
    TRY_ASSIGN(std::vector<Occurrence> occurrences, read_pieces(*last.schema->message, value));
    open_.push_back({.occurrences = std::move(occurrences),
                     .head = output_.size(),
                     .size_before = size_,
                     .is_replaced = last.is_replaced});
    output_.push_back({.field = last.field, .is_message = true});
  } else if (!last.is_replaced && !is_left_out(*last.schema, last.field)) {
    output_.push_back({.field = last.field});
    size_ += shortest_size(last.field);
  }
  return {};
}

// A replaced message was read only because Go refuses the request if it is malformed.
void CanonicalWriter::close_message() {
  const OpenMessage& message = open_.back();
  if (message.is_replaced) {
    output_.resize(message.head);
    size_ = message.size_before;
  } else {
    WireField& head = output_[message.head].field;
    head.varint = size_ - message.size_before;
    size_ += head_size(head.number, head.varint);
  }
  open_.pop_back();
}

std::string CanonicalWriter::write() const {
  std::string bytes;
  bytes.reserve(size_);
  base::WireWriter writer(bytes);
  for (const auto& [field, is_message] : output_) {
    if (is_message) {
      writer.bytes_header(field.number, field.varint);
    } else if (field.type == WireType::kBytes) {
      writer.bytes(field.number, field.bytes);
    } else {
      writer.varint(field.number, field.varint);
    }
  }
  return bytes;
}

}  // namespace

bool is_canonical(RequestKind kind, std::string_view request) {
  std::vector<EncodedMessage> unchecked;
  EncodedMessage message{&schema_of(kind), request};
  while (has_canonical_fields(message, unchecked)) {
    if (unchecked.empty()) return true;
    message = unchecked.back();
    unchecked.pop_back();
  }
  return false;
}

Result<std::string> to_canonical(RequestKind kind, std::string_view request) {
  return CanonicalWriter().rewrite(schema_of(kind), request);
}

}  // namespace etcd::apply
