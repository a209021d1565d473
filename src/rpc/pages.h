// What servers and tools share about pages. docs/internals/pages.md#pages-over-grpc has the
// messages of etcdpp.Pages/Get. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <ctime>
#include <string>

namespace etcd::rpc {

inline constexpr std::uint32_t kPageTargetField = 1;  // It is the request's only field.
inline constexpr std::uint32_t kPageStatusField = 1;
inline constexpr std::uint32_t kPageDateField = 2;
inline constexpr std::uint32_t kPageBodyField = 3;

// An HTTP response with this field refuses a page that etcdpp.Pages/Get would give.
inline constexpr const char* kPageOverGrpcHeader = "etcdpp-page-over-grpc";

// Returns the value of HTTP's Date field (RFC 9110, 5.6.7).
inline std::string http_date_of(std::time_t time) {
  std::tm parts{};
  std::array<char, 32> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%a, %d %b %Y %H:%M:%S GMT",
                                     ::gmtime_r(&time, &parts))};
}

}  // namespace etcd::rpc
