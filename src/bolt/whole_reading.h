// WholeReading: has the disk read ahead of a caller that goes through a whole version of the db.
//
// The system reads ahead in a mapping only for a caller that touches every page. With large records
// a walk skips most pages, and would wait for the disk again and again. No part of the file is
// asked for twice, so in any order of the pages the disk reads the file at most once more.
//
// Owner: one thread. It changes only how long the caller takes.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "bolt/page.h"

namespace etcd::bolt {

class WholeReading {
 public:
  // On some disks the system ignores what a hint asks for beyond this size.
  static constexpr std::uint64_t kPartBytes = 256 << 10;
  static constexpr std::uint64_t kPartsAhead = 16;

  // In which direction the caller mostly goes through the file.
  enum class Way : std::uint8_t { kForward, kBackward };

  // The mapping behind `pages` must outlive the object.
  explicit WholeReading(const Pages& pages, Way way = Way::kForward);

  // The caller has come to this byte. Returns how many bytes the disk was asked for.
  std::uint64_t reach(const char* place);

 private:
  std::string_view file_;
  Way way_;
  std::vector<bool> is_asked_;  // for each part
  std::uint64_t last_part_ = ~std::uint64_t{0};
};

}  // namespace etcd::bolt
