// Symbols: the names of the functions in this process, from the symbol table of its own file (ELF).
//
// Owner: one request for a profile; the table takes no memory between requests.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"

namespace etcd::server::pprof {

class Symbols {
 public:
  // Reads /proc/self/exe or, if that is stripped, /usr/lib/debug/PATH.debug, where the Debian
  // package has the symbols. Errors: those of the file system and of parse().
  static Result<Symbols> of_this_process();
  // `elf` is a 64-bit file of this machine's byte order, loaded at `load_address`. A stripped file
  // results in no names. Errors: kCorrupt.
  static Result<Symbols> parse(std::string_view elf, std::uintptr_t load_address);

  // Returns the mangled name of the function that contains `address`; empty if it is unknown. The
  // name lives as long as this object.
  std::string_view name_at(std::uintptr_t address) const;

 private:
  struct Function {
    std::uintptr_t begin;
    std::uintptr_t end;
    std::size_t name_offset;
  };

  void add(Function function);

  std::vector<Function> functions_;  // They are sorted by address.
  std::string names_;                // A zero byte ends each name.
};

}  // namespace etcd::server::pprof
