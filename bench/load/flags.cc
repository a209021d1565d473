#include "bench/load/flags.h"

#include "base/whole_number.h"

namespace etcd::bench {

bool read_flags(int argc, char** argv, const Flags& flags) {
  for (int i = 1; i < argc; ++i) {
    const std::string argument = argv[i];
    const auto equals = argument.find('=');
    if (argument.rfind("--", 0) != 0 || equals == std::string::npos) return false;
    const std::string name = argument.substr(2, equals - 2);
    const std::string value = argument.substr(equals + 1);
    const auto number = flags.numbers.find(name);
    if (name == "endpoint") {
      const auto colon = value.rfind(':');
      if (colon == std::string::npos) return false;
      const auto port = base::whole_number<int>(value.substr(colon + 1));
      if (!port) return false;
      flags.host = value.substr(0, colon);
      flags.port = *port;
    } else if (number != flags.numbers.end()) {
      const auto read = base::whole_number<std::int64_t>(value);
      if (!read) return false;
      *number->second = *read;
    } else if (!flags.other(name, value)) {
      return false;
    }
  }
  return true;
}

}  // namespace etcd::bench
