// The data directories in node/testdata, which earlier versions of this server have left.
#pragma once

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <iterator>
#include <memory>
#include <string>

#include "base/testing/crash_fs.h"

namespace etcd::node::testing {

// Returns a disk with the sample of that commit in /one.etcd.
inline std::unique_ptr<base::CrashFs> disk_with(const std::string& commit) {
  namespace fs = std::filesystem;
  auto disk = std::make_unique<base::CrashFs>();
  const fs::path folder = "../node/testdata/" + commit;
  for (const auto& entry : fs::recursive_directory_iterator(folder)) {
    if (!entry.is_regular_file()) continue;
    const fs::path path = "/one.etcd" / fs::relative(entry.path(), folder);
    EXPECT_TRUE(disk->make_directories(path.parent_path()));
    const auto file = disk->open(path, base::OpenMode::kCreateNew);
    std::ifstream sample(entry.path(), std::ios::binary);
    EXPECT_TRUE(file &&
                (*file)->pwrite(0, std::string(std::istreambuf_iterator<char>(sample), {})));
  }
  disk->sync_all();
  return disk;
}

}  // namespace etcd::node::testing
