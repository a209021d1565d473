// Keeps the owner of a file that a tool replaces, so that its owner can still use it after root has
// run the tool.
#pragma once

#include <string>

#include "base/result.h"

namespace etcd::cli {

struct ReplacedFile {
  std::string old_path;
  std::string new_path;  // The caller renames this file to `old_path` afterwards.
  // If set, the new file stays private unless the old one is closed to others. Such a mode is the
  // owner's choice, whereas an open one is what any umask gives.
  bool is_secret = false;
};

// Durably gives the new file the user, group and mode of the old one. Does nothing unless the old
// one is a regular file. Also does nothing in a folder like /tmp: there any user could have created
// the old file in order to read the new one. Errors: kIo.
Status keep_owner(const ReplacedFile& file);

}  // namespace etcd::cli
