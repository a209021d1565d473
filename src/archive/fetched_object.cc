#include "archive/fetched_object.h"

#include "base/crc32c.h"

namespace etcd::archive {

Decompressor::Source FetchedObject::read() {
  return [this, number = std::size_t{0}]() mutable {
    return is_kept_ ? kept_slice(number++) : fetched_slice(number++);
  };
}

Result<std::string_view> FetchedObject::kept_slice(std::size_t number) {
  if (number > 0) return std::string_view();
  if (slice_.empty()) {
    TRY_ASSIGN(slice_, fetch_object(*store_, name_));
  }
  return slice_;
}

Result<std::string_view> FetchedObject::fetched_slice(std::size_t number) {
  const bool has_ended = number > 0 && slice_.size() < kObjectSliceBytes;
  std::string().swap(slice_);  // Otherwise two slices would be in memory.
  if (has_ended) return slice_;
  auto slice =
      store_->get_range(name_, {.offset = number * kObjectSliceBytes, .size = kObjectSliceBytes});
  if (!slice) return blame(name_, slice.error());
  slice_ = std::move(*slice);
  const std::uint32_t checksum = base::crc32c(0, slice_);
  if (number == checksums_.size()) checksums_.push_back(checksum);
  if (checksums_.at(number) == checksum) return slice_;
  return fail(Errc::kIo, name_ + " has changed while it was being read");
}

Result<std::string> fetch_object(Store& store, const std::string& name) {
  auto content = store.get(name);
  if (!content) return blame(name, content.error());
  return content;
}

tl::unexpected<Error> fail_at(const std::string& name, Error error) {
  error.detail = name + ": " + describe(error);
  error.path = name;
  return fail(std::move(error));
}

tl::unexpected<Error> blame(const std::string& name, Error error) {
  if (!is_unreadable(error) || error.path == name) return fail(std::move(error));
  return fail_at(name, std::move(error));
}

bool is_unreadable(const Error& error) {
  return error.code == Errc::kCorrupt || error.code == Errc::kUnsupported ||
         error.code == Errc::kNotExist;
}

}  // namespace etcd::archive
