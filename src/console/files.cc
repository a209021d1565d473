#include "console/files.h"

#include <algorithm>

namespace etcd::console {

std::string_view File::content_type() const {
  if (name.ends_with(".html")) return "text/html; charset=utf-8";
  if (name.ends_with(".js")) return "text/javascript; charset=utf-8";
  if (name.ends_with(".css")) return "text/css; charset=utf-8";
  if (name.ends_with(".svg")) return "image/svg+xml";
  return "application/octet-stream";
}

const File* find_file(std::string_view name) {
  const std::span<const File> files = embedded_files();
  const auto found = std::ranges::find(files, name.empty() ? "index.html" : name, &File::name);
  return found == files.end() ? nullptr : &*found;
}

}  // namespace etcd::console
