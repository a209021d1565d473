// JsonObjects: splits a stream of JSON into its objects, without parsing their content.
//
// The objects follow each other with any white space between them, or they are the elements of
// arrays. A line ends with LF, CRLF or CR. A UTF-8 byte order mark is skipped.
// The objects must be flat and have few fields, so that a parser needs little memory for them.
// Pure. Invariant: it holds at most `limit` bytes.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"

namespace etcd::ctl {

class JsonObjects {
 public:
  explicit JsonObjects(std::size_t limit) : limit_(limit) {}

  // Consumes `input` up to the end of the next object, and returns the object's text. Returns
  // nothing if `input` ends before that. Errors: kInvalid names what it has found instead;
  // kUnsupported if the object, or the space before it, exceeds the limit.
  Result<std::optional<std::string>> next(std::string_view& input);
  // Call this at the end of the input. Errors: kInvalid if an object or array is incomplete.
  Status finish() const;
  // The line on which the last object, or the unexpected input, begins. The first line is 1.
  std::int64_t line() const { return is_in_object_ || is_after_object_ ? object_line_ : line_; }

 private:
  Status take_between_objects(std::string_view input);
  void take_plain_text(std::string_view& input);
  Status take_in_object(char byte);
  std::string describe_nesting() const;

  const std::size_t limit_;
  std::string object_;
  std::size_t fields_ = 0;
  std::int64_t line_ = 1;
  std::int64_t object_line_ = 1;
  std::uint64_t offset_ = 0;
  std::size_t gap_bytes_ = 0;  // It counts the bytes between two objects.
  char previous_ = 0;
  bool is_in_array_ = false;
  bool is_in_object_ = false;
  bool is_in_string_ = false;
  bool is_escaped_ = false;
  bool is_after_object_ = false;  // The last byte has ended an object.
};

}  // namespace etcd::ctl
