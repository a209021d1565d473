// Any bytes are read as a list of writers, which can be written again, or cause an error.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "archive/known_writers.h"
#include "base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::archive;
  const auto list = read_writer_list({reinterpret_cast<const char*>(data), size});
  if (!list) return 0;
  const auto again = read_writer_list(to_json(*list));
  CHECK(again && again->writers == list->writers, size);
  return 0;
}
