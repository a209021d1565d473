// Whatever a member sends as its page, the tables are made and have no control characters.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string>

#include "base/check.h"
#include "ctl/activity/client_lists.h"

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using etcd::ctl::ClientList;
  for (const ClientList list : {ClientList::kClients, ClientList::kPrefixes, ClientList::kKeys,
                                ClientList::kWatches, ClientList::kCertificates}) {
    std::vector<etcd::ctl::MemberPage> pages = {
        {.name = "m", .body = std::string(reinterpret_cast<const char*>(data), size)}};
    const auto rows = merge_rows(list, pages, 20);
    const std::string text = client_table(list, rows) + etcd::ctl::missing_members(pages);
    CHECK(std::ranges::none_of(text, [](unsigned char c) { return c < ' ' && c != '\n'; }));
  }
  return 0;
}
