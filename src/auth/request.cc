#include "auth/request.h"

#include "auth/fields.h"
#include "base/proto_fields.h"

namespace etcd::auth {

Result<Request> decode_request(std::uint32_t number, std::string_view bytes) {
  Result<Request> decoded = fail(Errc::kUnsupported);
  each_request([&]<typename One>(std::uint32_t of_one, const One&) {
    if (of_one != number) return;
    const Result<One> one = base::from_proto<One>(bytes);
    decoded = one ? Result<Request>(*one) : fail(one.error());
  });
  return decoded;
}

std::string encode(const Request& request) {
  return std::visit([](const auto& one) { return base::to_proto(one); }, request);
}

}  // namespace etcd::auth
