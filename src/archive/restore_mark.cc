#include "archive/restore_mark.h"

#include <algorithm>
#include <cstdint>
#include <string>

#include "archive/succession.h"
#include "base/big_endian.h"
#include "base/rng.h"
#include "base/sha256.h"

namespace etcd::archive {

namespace {
constexpr std::uint64_t kRequestBits = 0xffff'ffff'0000'0000;
}  // namespace

ClusterId id_of_restored_cluster(std::string_view request, Revision first) {
  const std::uint64_t of_request = base::load_big_endian(base::sha256(request).data());
  const std::uint64_t of_revision = base::Rng(static_cast<std::uint64_t>(first.value)).next();
  return ClusterId((of_request & kRequestBits) | (of_revision & ~kRequestBits));
}

HistoryPtr find_later_writes(std::string_view request, const std::vector<HistoryPtr>& all) {
  for (const HistoryPtr& history : all) {
    const ClusterId unchanged = id_of_restored_cluster(request, end_of(*history).revision);
    if (((history->cluster.value ^ unchanged.value) & kRequestBits) != 0) continue;
    if (history->cluster != unchanged) return last_successor(history, all);
    const auto successor = std::ranges::find_if(all, [&](const HistoryPtr& other) {
      return succeeds(*other, *history, all) &&
             other->cluster != id_of_restored_cluster(request, end_of(*other).revision);
    });
    if (successor != all.end()) return last_successor(*successor, all);
  }
  return nullptr;
}

}  // namespace etcd::archive
