// Reads the files of the request log for a search: the current one, and those that the member or
// logrotate has set aside, also if they are compressed with gzip.
#pragma once

#include <functional>
#include <string>

#include "api/requests/search.h"

namespace etcd::member {

// Blocks. It asks `has_time` before each piece of a file, and tells `search` why it has stopped.
void search_log_files(const std::string& path, api::RequestSearch& search,
                      const std::function<bool()>& has_time);

}  // namespace etcd::member
