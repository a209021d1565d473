// No response crashes a parser.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "s3/responses.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  (void)etcd::s3::parse_list_page(bytes);
  (void)etcd::s3::parse_sts_credentials(bytes);
  (void)etcd::s3::parse_json_credentials(bytes);
  (void)etcd::s3::explain(etcd::s3::parse_error(400, bytes, {"********", "aaaaaaaa"}), {});
  return 0;
}
