// A host that is accepted has only characters that are harmless in a path, a setting and a shell.
#include <cctype>
#include <cstdint>

#include "base/check.h"
#include "pki/names.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  auto host = etcd::pki::parse_host({reinterpret_cast<const char*>(data), size});
  if (!host) return 0;
  host->addresses.push_back(host->name);
  for (const std::string& word : host->addresses) {
    CHECK(!word.empty() && word.front() != '-' && word.front() != '.', word);
    for (const char c : word)
      CHECK(std::isalnum(c & 0xff) != 0 || std::string_view("._-:").contains(c), word);
  }
  return 0;
}
