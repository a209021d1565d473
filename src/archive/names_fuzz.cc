// Any names are read as a catalog, of which each branch can be followed.
#include <cstddef>
#include <cstdint>

#include "archive/catalog.h"
#include "archive/history.h"
#include "archive/retention.h"
#include "base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  std::vector<etcd::archive::StoredObject> objects;
  for (std::size_t begin = 0; begin < size;) {
    const std::size_t end = std::min(bytes.find('\n', begin), size);
    objects.push_back({.name = std::string(bytes.substr(begin, end - begin))});
    begin = end + 1;
  }
  const auto catalog = etcd::archive::read_catalog(objects);
  for (const auto* last : etcd::archive::branch_ends(catalog)) {
    const auto chain = etcd::archive::merge_chains(catalog, *last);
    (void)etcd::archive::stretches_of(chain);
    (void)etcd::archive::expired_objects(catalog, chain, {}, {});
    etcd::LogIndex index(0);
    for (const auto* file : etcd::archive::logs_from(chain, index)) {
      CHECK(file->from <= index && index < file->to, file->from, index);
      index = file->to;
    }
  }
  return 0;
}
