// A file in the data directory that exists while etcdutl exchanges the member's folders for
// restored ones. A server does not start while it is there: without the folder "member" it would
// start empty.
#pragma once

#include <string_view>

namespace etcd::restore {

inline constexpr std::string_view kRestoreMarker = "restore-in-progress";

}  // namespace etcd::restore
