// Turns the members' pages /debug/clients and /debug/watches into tables.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "reach/cluster.h"

namespace etcd::ctl {

using reach::MemberPage;

enum class ClientList : std::uint8_t { kClients, kPrefixes, kKeys, kWatches, kCertificates };

// Returns the path of the page that has the list.
std::string page_of(ClientList list);

struct ClientRow {
  std::uint64_t rank = 0;
  std::vector<std::string> cells;  // The first one is the member's name.
  // These two are set for ClientList::kClients.
  std::uint64_t requests_per_second = 0;
  std::uint64_t busy_us_per_second = 0;
};

// Returns the rows of all members, highest rank first, and at most `limit`. The cells have no
// control characters. A page that is not valid loses its body and gets an error.
std::vector<ClientRow> merge_rows(ClientList list, std::vector<MemberPage>& pages,
                                  std::size_t limit);
std::string client_table(ClientList list, const std::vector<ClientRow>& rows);
// Returns a line for each member whose page is missing.
std::string missing_members(const std::vector<MemberPage>& pages);

}  // namespace etcd::ctl
