// Any values of the proxy variables result in a choice, and none sends loopback to a proxy.
#include <cstdint>

#include "base/check.h"
#include "base/url.h"
#include "rpc/proxy_choice.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using etcd::rpc::ProxyChoice;
  auto lines = etcd::base::split({reinterpret_cast<const char*>(data), size}, '\n');
  lines.resize(3);
  const std::string proxy(lines[0]), exceptions(lines[1]);
  const auto choice = ProxyChoice::from_environment([&](std::string_view name) {
    return name == "NO_PROXY" ? exceptions.c_str() : proxy.c_str();
  });
  (void)choice.choose(ProxyChoice::Scheme::kHttp, lines[2]);
  const auto local = choice.choose(ProxyChoice::Scheme::kHttps, "127.0.0.1:2379");
  CHECK(local && !*local);
  return 0;
}
