// No config file, command or URL crashes its parser, and no URL can add a header to a request.
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "base/check.h"
#include "s3/aws_config.h"
#include "s3/endpoint.h"
#include "s3/subprocess.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view text(reinterpret_cast<const char*>(data), size);
  (void)etcd::s3::parse_config(text);
  const auto words = etcd::s3::split_command(text);
  CHECK(!words || !words->empty());
  const auto endpoint = etcd::s3::parse_endpoint(text);
  if (!endpoint) return 0;
  CHECK(endpoint->path.starts_with('/') && etcd::s3::is_header_safe(endpoint->path));
  CHECK(endpoint->host.find_first_of("\r\n") == text.npos);
  return 0;
}
