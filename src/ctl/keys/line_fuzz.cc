// Input lines of `txn`, `watch -i` and `import`: any bytes result in a value or an error.
#include <cstdint>

#include "base/check.h"
#include "cli/exported_key.h"
#include "ctl/keys/comparison.h"
#include "ctl/keys/words.h"
#include "ctl/transfer/json_objects.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view line(reinterpret_cast<const char*>(data), size);
  (void)etcd::ctl::split_words(line);
  (void)etcd::ctl::parse_comparison(line);
  const auto key = etcd::cli::parse_exported_key(line);
  if (key) CHECK(etcd::cli::parse_exported_key(etcd::cli::to_json(*key)) == *key);
  constexpr std::size_t kLimit = 100;
  etcd::ctl::JsonObjects objects(kLimit);
  for (std::string_view input = line; !input.empty();) {
    const auto object = objects.next(input);
    if (!object) break;
    if (*object) CHECK((*object)->size() <= kLimit && (*object)->back() == '}');
  }
  return 0;
}
