// A file in the data directory that exists while a restore exchanges the member's folders. A server
// does not start while it is there: without the folder "member" it would start empty.
//
// The file of etcdutl is empty. The file of a server lists the three paths of each FolderSwap, each
// with a zero byte after it, and the next start finishes these swaps.
#pragma once

#include <string_view>

namespace etcd::restore {

inline constexpr std::string_view kRestoreMarker = "restore-in-progress";

}  // namespace etcd::restore
