// Reads a file of settings, whichever way an editor has saved it.
#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"
#include "config/config_text.h"
#include "config/load_config.h"

namespace etcd::utl {

// As UTF-8 with lines that end in '\n'. Errors: those of the file system; kInvalid.
inline Result<std::string> read_settings_text(base::FileSystem& files, const std::string& path) {
  constexpr std::uint64_t kMaxBytes = 1 << 20;
  TRY_ASSIGN(const std::string bytes, config::read_settings_file(files, path));
  if (bytes.size() > kMaxBytes)
    return fail(Errc::kInvalid, path + " has more than " + std::to_string(kMaxBytes) + " bytes");
  auto text = config::config_text(bytes);
  if (!text) return fail(Errc::kInvalid, path + " is not a valid text: " + text.error().detail);
  return text;
}

}  // namespace etcd::utl
