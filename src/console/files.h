// The files of web/ and three libraries, which the build compresses and embeds. They are constants
// of the program, so they take no memory until a browser asks for them.
#pragma once

#include <span>
#include <string_view>

namespace etcd::console {

struct File {
  std::string_view name;  // It is the path below /console/.
  std::string_view gzipped;

  std::string_view content_type() const;
};

std::span<const File> embedded_files();

// Returns null if there is no such file. The empty name stands for index.html.
const File* find_file(std::string_view name);

}  // namespace etcd::console
