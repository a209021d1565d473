// Files with a single value, such as a flag, a password or a key, whichever way they were saved.
#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"

namespace etcd::config {

// Returns the text without a byte-order mark. Its lines are separated by '\n', and line ends
// at its end are dropped. Other bytes stay, since a password may have any but 0.
// Errors name the file: those of `files`; kInvalid.
Result<std::string> read_value_file(base::FileSystem& files, const std::string& path);

// The same, but kInvalid if the file has several lines.
Result<std::string> read_one_line(base::FileSystem& files, const std::string& path);

// The value in a file of --flags-dir, without blanks around it. Only JSON may have several lines.
Result<std::string> read_flag_file(base::FileSystem& files, const std::string& path);

}  // namespace etcd::config
