#include "apply/canonical.h"

#include <algorithm>
#include <bit>
#include <optional>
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

// Reads the fields of a message that came in pieces, which merge.
class PieceReader {
 public:
  explicit PieceReader(std::vector<std::string_view> pieces) : pieces_(std::move(pieces)) {}

  // Returns nothing at the end, and at a piece that is not well-formed by itself.
  std::optional<WireField> next() {
    for (;; reader_ = WireReader(pieces_[next_piece_++])) {
      if (auto field = reader_.next()) {
        ++fields_read_;
        return field;
      }
      if (reader_.failed() || next_piece_ == pieces_.size()) return std::nullopt;
    }
  }
  bool failed() const { return reader_.failed(); }
  std::size_t fields_read() const { return fields_read_; }
  // Call it at the end.
  void rewind() { next_piece_ = fields_read_ = 0; }

 private:
  std::vector<std::string_view> pieces_;
  WireReader reader_{std::string_view()};
  std::size_t next_piece_ = 0;
  std::size_t fields_read_ = 0;
};

// Walks a request depth first, and reads each message once for each of its distinct fields. So it
// keeps nothing for a single field, however many of them a client sends.
class CanonicalWriter {
 public:
  explicit CanonicalWriter(std::size_t max_depth) : max_depth_(max_depth) {}

  Result<std::string> rewrite(const MessageSchema& schema, std::string_view request);

 private:
  struct OpenMessage {
    const MessageSchema* schema;
    PieceReader reader;
    std::uint32_t unwritten = 0;     // It has a bit for each field of the schema that occurs.
    std::size_t replaced_up_to = 0;  // A later member of the oneof replaces those up to this field.
    std::size_t start = 0;           // This is the place of its first field in output_.
    std::size_t extra_bytes_before = 0;
    bool is_replaced = false;
  };
  // output_ has one byte for the length of each sub-message. This length needs more.
  struct LongLength {
    std::size_t place;
    std::size_t length;
  };

  Status open_message(const MessageSchema& schema, std::vector<std::string_view> pieces);
  Status open_field(const FieldSchema& schema, std::vector<std::string_view> pieces);
  Status continue_field(OpenMessage& message);
  void write_scalar(const FieldSchema& schema, WireField field);
  void close_message();
  std::string with_long_lengths();

  const std::size_t max_depth_;
  std::vector<OpenMessage> open_;  // each nested in the one before
  std::string output_;
  std::vector<LongLength> long_lengths_;
  std::size_t extra_bytes_ = 0;  // The long lengths add this much to output_.
};

Result<std::string> CanonicalWriter::rewrite(const MessageSchema& schema,
                                             std::string_view request) {
  TRY(open_message(schema, {request}));
  for (;;) {
    if (open_.back().unwritten != 0) {
      TRY(continue_field(open_.back()));
    } else if (open_.size() > 1) {
      close_message();
    } else {
      return with_long_lengths();
    }
  }
}

// All members of the oneof are replaced, except for the last one since it was last switched to.
Status CanonicalWriter::open_message(const MessageSchema& schema,
                                     std::vector<std::string_view> pieces) {
  if (open_.size() >= max_depth_) return fail(Errc::kInvalid, "malformed request: nested too deep");
  OpenMessage message{.schema = &schema,
                      .reader = PieceReader(std::move(pieces)),
                      .start = output_.size(),
                      .extra_bytes_before = extra_bytes_};
  const FieldSchema* chosen = nullptr;
  while (const auto field = message.reader.next()) {
    const FieldSchema* const known = find_field(schema, *field);
    if (known == nullptr) continue;
    message.unwritten |= 1U << (known - schema.fields.data());
    if (known->label == FieldLabel::kOneof && std::exchange(chosen, known) != known)
      message.replaced_up_to = message.reader.fields_read() - 1;
  }
  if (message.reader.failed()) return base::malformed("request");
  message.reader.rewind();
  open_.push_back(std::move(message));
  return {};
}

Status CanonicalWriter::open_field(const FieldSchema& schema,
                                   std::vector<std::string_view> pieces) {
  base::WireWriter(output_).bytes_header(schema.number, 0);
  return open_message(*schema.message, std::move(pieces));
}

// Writes the lowest field that is left, but returns as soon as it has opened a sub-message. The
// pieces of a sub-message merge. Of a scalar, the last occurrence counts.
Status CanonicalWriter::continue_field(OpenMessage& message) {
  const FieldSchema& schema =
      message.schema->fields[static_cast<std::size_t>(std::countr_zero(message.unwritten))];
  const bool is_message = schema.type == FieldType::kMessage;
  std::optional<WireField> last;
  std::vector<std::string_view> pieces;
  while (const auto field = message.reader.next()) {
    if (field->number != schema.number || find_field(*message.schema, *field) == nullptr) continue;
    if (schema.label == FieldLabel::kRepeated) {
      if (is_message) return open_field(schema, {field->bytes});
      write_scalar(schema, *field);
    } else if (schema.label != FieldLabel::kOneof ||
               message.reader.fields_read() > message.replaced_up_to) {
      last = field;
      if (is_message && !field->bytes.empty()) pieces.push_back(field->bytes);
    } else if (is_message) {
      TRY(open_message(*schema.message, {field->bytes}));
      open_.back().is_replaced = true;
      return {};
    }
  }
  message.reader.rewind();
  message.unwritten &= message.unwritten - 1;
  if (last && is_message) return open_field(schema, std::move(pieces));
  if (last) write_scalar(schema, *last);
  return {};
}

void CanonicalWriter::write_scalar(const FieldSchema& schema, WireField field) {
  field.varint = canonical_varint(schema, field);
  if (is_left_out(schema, field)) return;
  base::WireWriter writer(output_);
  if (field.type == WireType::kBytes) return writer.bytes(field.number, field.bytes);
  writer.varint(field.number, field.varint);
}

// A replaced message was read only because Go refuses the request if it is malformed.
void CanonicalWriter::close_message() {
  const OpenMessage& message = open_.back();
  const std::size_t length =
      output_.size() - message.start + extra_bytes_ - message.extra_bytes_before;
  if (message.is_replaced) {
    output_.resize(message.start);
    while (!long_lengths_.empty() && long_lengths_.back().place >= message.start)
      long_lengths_.pop_back();
    extra_bytes_ = message.extra_bytes_before;
  } else if (base::varint_size(length) == 1) {
    output_[message.start - 1] = static_cast<char>(length);
  } else {
    long_lengths_.push_back({message.start - 1, length});
    extra_bytes_ += base::varint_size(length) - 1;
  }
  open_.pop_back();
}

// The long lengths are inserted last, so that a value is copied twice at any depth.
std::string CanonicalWriter::with_long_lengths() {
  std::ranges::sort(long_lengths_, {}, &LongLength::place);
  std::string bytes;
  bytes.reserve(output_.size() + extra_bytes_);
  std::size_t copied = 0;
  for (const auto& [place, length] : long_lengths_) {
    bytes.append(output_, copied, place - copied);
    base::put_varint(bytes, length);
    copied = place + 1;
  }
  bytes.append(output_, copied);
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

Result<std::string> to_canonical(RequestKind kind, std::string_view request,
                                 std::size_t max_depth) {
  return CanonicalWriter(max_depth).rewrite(schema_of(kind), request);
}

}  // namespace etcd::apply
