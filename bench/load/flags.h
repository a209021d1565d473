// The command line of a load generator: --name=value, where most values are numbers.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

namespace etcd::bench {

struct Flags {
  std::string& host;  // both of --endpoint
  int& port;
  std::map<std::string, std::int64_t*> numbers;
  // Takes any other flag; false if there is none of that name.
  std::function<bool(const std::string& name, const std::string& value)> other =
      [](const std::string&, const std::string&) { return false; };
};

// False if an argument is no flag, or has an unknown name or a malformed number.
bool read_flags(int argc, char** argv, const Flags& flags);

}  // namespace etcd::bench
