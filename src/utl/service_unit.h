// Reads how a service of systemd starts its program, from the unit's file, its drop-ins and its
// files of variables. It follows systemd.service(5), and does not need systemd to run.
#pragma once

#include <string>
#include <vector>

#include "base/file.h"
#include "base/result.h"
#include "utl/variables_file.h"

namespace etcd::utl {

struct ServiceUnit {
  std::vector<std::string> args = {};  // the program first; variables are replaced
  Variables variables = {};
  std::string user = {};  // empty: none is set
  std::string working_folder = "/";
};

// `unit`: a name like "etcd.service", which is looked up in systemd's folders, or a path.
// `host_name` replaces %H. Errors: kNotExist, kInvalid; those of `files`.
Result<ServiceUnit> read_service_unit(base::FileSystem& files, const std::string& unit,
                                      const std::string& host_name);

}  // namespace etcd::utl
