// The canonical encoding of any bytes is a fixed point, and means what those bytes mean.
#include <cstdint>
#include <string_view>

#include "apply/canonical.h"
#include "apply/testing/decoded_form.h"
#include "base/check.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace etcd::apply;
  const std::string_view bytes(reinterpret_cast<const char*>(data), size);
  for (const RequestKind kind :
       {RequestKind::kRange, RequestKind::kPut, RequestKind::kDeleteRange, RequestKind::kTxn,
        RequestKind::kAlarm, RequestKind::kLeaseCheckpoint, RequestKind::kAuthUserAdd,
        RequestKind::kAuthRoleGrantPermission, RequestKind::kClusterMemberAttrSet}) {
    const auto canonical = to_canonical(kind, bytes);
    CHECK(is_canonical(kind, bytes) == (canonical && *canonical == bytes));
    if (canonical) CHECK(is_canonical(kind, *canonical));
    // A request that passes the api's decoder is never refused for its encoding.
    if (const auto decoded = etcd::apply::testing::decoded_form(kind, bytes)) {
      CHECK(canonical && etcd::apply::testing::decoded_form(kind, *canonical) == decoded);
    }
  }
  return 0;
}
