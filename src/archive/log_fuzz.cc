// Any bytes are read as a log that can be written again, or cause an error.
#include <cstddef>
#include <cstdint>

#include "archive/base_description.h"
#include "archive/log_format.h"
#include "archive/zstd.h"
#include "base/check.h"

namespace {

etcd::Result<std::size_t> count_changes_in_parts(std::string_view log) {
  const auto next_piece = [&] {
    const std::string_view piece = log.substr(0, 7);
    log.remove_prefix(piece.size());
    return piece;
  };
  std::size_t count = 0;
  const auto add = [&](const etcd::archive::Delta& part) {
    count += part.changes.size();
    return etcd::Status();
  };
  TRY(etcd::archive::visit_log(next_piece, add, {.part_bytes = 16}));
  return count;
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  (void)etcd::archive::read_base_description(bytes);
  (void)etcd::archive::decompress(bytes, 1 << 20);
  const auto deltas = etcd::archive::read_log(bytes);
  (void)count_changes_in_parts(bytes);
  if (!deltas) return 0;
  std::string again;
  for (const auto& delta : *deltas) etcd::archive::append_delta(again, delta);
  const auto same = etcd::archive::read_log(again);
  CHECK(same.has_value() && same->size() == deltas->size());
  std::size_t changes = 0;
  for (const auto& delta : *deltas) changes += delta.changes.size();
  CHECK(count_changes_in_parts(again) == changes);
  return 0;
}
