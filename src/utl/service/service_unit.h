// Reads how a service of systemd starts its program, from the unit's file, its drop-ins and its
// files of variables. It follows systemd.service(5), and does not need systemd to run. It refuses
// what it cannot resolve.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "utl/service/variables_file.h"

namespace etcd::utl {

struct ServiceUnit {
  std::vector<std::string> args = {};  // the program first; variables are replaced
  Variables variables = {};
  std::string user = {};  // empty: none is set
  std::string working_folder = "/";
};

// `unit`: a name like "etcd.service", which is looked up in systemd's folders, or a path.
// `host_name` replaces %H. If systemd has named the unit's file and drop-ins, they are in `paths`.
// Errors: kNotExist, kInvalid; those of `files`.
Result<ServiceUnit> read_service_unit(base::FileSystem& files, const std::string& unit,
                                      const std::string& host_name,
                                      const std::vector<std::string>& paths = {});

// Splits at blanks outside of quotes. Errors: kInvalid.
Result<std::vector<std::string>> unit_words(std::string_view text);

}  // namespace etcd::utl
