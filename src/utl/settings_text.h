// Reads a file of settings, whichever way an editor has saved it.
#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"
#include "base/whole_file.h"
#include "config/config_text.h"

namespace etcd::utl {

// As UTF-8 with lines that end in '\n'. Errors: those of the file system; kInvalid.
inline Result<std::string> read_settings_text(base::FileSystem& files, const std::string& path) {
  constexpr std::uint64_t kMaxBytes = 1 << 20;
  TRY_ASSIGN(const std::string bytes, base::read_whole_file(files, path, kMaxBytes));
  auto text = config::config_text(bytes);
  if (!text) return fail(Errc::kInvalid, path + " is not a valid text: " + text.error().detail);
  return text;
}

}  // namespace etcd::utl
