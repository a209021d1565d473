// Any bytes result in an error or a profile, as a program's file and as jemalloc's dump.
#include <cstdint>

#include "server/pprof/heap_profiler.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  namespace pprof = etcd::server::pprof;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  const pprof::Symbols symbols = pprof::Symbols::parse(bytes, 0).value_or(pprof::Symbols());
  (void)symbols.name_at(size);
  if (const auto profile = pprof::parse_heap_dump(bytes)) (void)pprof::encode(*profile, symbols);
  return 0;
}
