#include "text/format.h"

namespace etcd::text {

std::string vformat(std::string_view pattern, std::format_args arguments) {
  return std::vformat(pattern, arguments);
}

}  // namespace etcd::text
