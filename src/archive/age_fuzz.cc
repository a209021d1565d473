#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "archive/age.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::archive;
  static const std::vector<AgeIdentity> identities = *read_age_identities(
      "AGE-SECRET-KEY-17QR9UW7DHV2VY9JK0UE0VCP6D2YUHP4U6TWHEADXEVW9Y84AZUGSQAMZUH");
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  (void)age_decrypt(std::string(bytes), identities);
  (void)age_decrypt("age-encryption.org/v1\n" + std::string(bytes), identities);
  static const std::string file = age_encrypt("", identities.front().recipient);
  static const AgeReader reader = *AgeReader::open(file, identities);
  (void)reader.decrypt(std::string(bytes), {.offset = size * size, .size = size + 1});
  (void)read_age_identities(bytes);
  return 0;
}
