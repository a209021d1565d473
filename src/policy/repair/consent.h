// The operator's consent that a member give up its files and its id: `etcdutl rejoin`.
//
// The consent takes the place of the note's pending repair or fence, where all releases look for
// it. The note remembers what was there, so that a cancellation puts it back.
#pragma once

#include <cstdint>
#include <string>

#include "datadir/paths.h"
#include "policy/repair/note.h"

namespace etcd::policy {

// The next start reads the member's id from the WAL. `set_owner` is that of write_note().
Status give_consent(base::FileSystem& files, const std::string& data_folder, std::int64_t now_s,
                    const SetOwner& set_owner = {});

struct Cancellation {
  RepairNote note;         // As it is stored afterwards.
  bool has_begun = false;  // The server may have changed the cluster's list of members.
};

// The caller holds the lock of the data directory.
// Errors: kInvalid if there is no consent, or if the server has moved files; those of the note.
Result<Cancellation> cancel_consent(base::FileSystem& files, const datadir::Paths& paths,
                                    const SetOwner& set_owner = {});

}  // namespace etcd::policy
