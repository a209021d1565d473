// FolderStore: tickets in a directory that both members have mounted, as with NFS.
//
// An open ticket is the empty file NAME.open. The swap renames it to NAME.<winner's id>, which
// succeeds for one caller only. The store never makes the directory, which may be a missing mount.
// Before kRecovery replaces a winner, the empty file NAME.won-by-<id> records that winner.
// The counter is the content of the ticket's file, so it follows the file through a rename.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "base/file.h"
#include "ticket/store.h"

namespace etcd::ticket {

class FolderStore : public Store {
 public:
  FolderStore(std::shared_ptr<base::FileSystem> files, std::string folder)
      : files_(std::move(files)), folder_(std::move(folder)) {}

  // Errors: kUnsupported on a FUSE file system, whose rename need not be atomic between hosts.
  Status create(const Name& name) override;
  Result<Ticket> read(const Name& name) override;
  Status swap(const Name& name, const std::string& version, MemberId winner) override;
  Status advance(const Name& name, const Ticket& won, std::uint64_t counter) override;
  Status remove(const Name& name) override;

 private:
  std::string path_of(const Name& name, const std::string& version) const;
  std::string record_of(const Name& name, MemberId winner) const;
  Status record_winner(const Name& name, MemberId winner);
  Result<MemberId> find_former_winner(const Name& name);

  const std::shared_ptr<base::FileSystem> files_;
  const std::string folder_;
};

}  // namespace etcd::ticket
