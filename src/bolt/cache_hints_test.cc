#include "bolt/cache_hints.h"

#include <gtest/gtest.h>

#include <string>

namespace etcd::bolt {
namespace {

TEST(CacheHints, BeginAtAPageOfAnySize) {
  const std::string memory(std::size_t{4} << 16, '\0');
  for (const std::size_t page_size : {4096U, 16384U, 65536U}) {
    for (std::size_t offset = 65536; offset < 131072; offset += 4096) {
      const std::string_view bytes = std::string_view(memory).substr(offset, 100);
      const std::string_view pages = from_page_start(bytes, page_size);
      EXPECT_EQ(reinterpret_cast<std::uintptr_t>(pages.data()) % page_size, 0U);
      EXPECT_EQ(pages.end(), bytes.end());
      EXPECT_LT(pages.size(), page_size + bytes.size());
    }
  }
}

}  // namespace
}  // namespace etcd::bolt
