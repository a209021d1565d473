// What `put-back` and `export` share to read the flags that name their source.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/whole_number.h"
#include "utl/archive/call.h"
#include "utl/past/file_past.h"

namespace etcd::utl {

struct TextFlag {
  const char* name;
  bool is_given;
  std::string value;
};

// An unset shell variable must not select another source, another target or more keys.
inline cli::Outcome check_no_flag_is_empty(const std::vector<TextFlag>& flags) {
  for (const auto& [name, is_given, value] : flags) {
    if (is_given && value.empty()) return cli::bad_arguments(std::string(name) + " is empty");
  }
  return {};
}

// Returns nothing unless the value of --at is a revision.
inline std::optional<Revision> revision_in(const std::string& at) {
  const std::int64_t number = base::whole_number<std::int64_t>(at).value_or(0);
  return number > 0 ? std::optional(Revision(number)) : std::nullopt;
}

// Opens the value of --from. Errors: those of find_stored_files() and open_file_past().
inline Result<std::unique_ptr<KeySource>> open_files_of(const ArchiveCall& call,
                                                        const std::string& from,
                                                        std::optional<Revision> at,
                                                        std::optional<ClusterId> target) {
  std::optional<datadir::Paths> member;
  if (const auto& server = call.server)
    member.emplace(server->data_folder.value_or(""), server->wal_folder.value_or(""));
  TRY_ASSIGN(const auto stored, find_stored_files(call.world.files, from, member));
  return open_file_past(call.world.files, stored, at, target);
}

}  // namespace etcd::utl
