// DbState: what a restore compares of two databases.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/file.h"
#include "base/ids.h"
#include "base/result.h"
#include "cluster/bootstrap.h"
#include "mvcc/revision_key.h"

namespace etcd::restore {

using MemberList = std::vector<cluster::InitialMember>;

struct StoredChange {
  mvcc::ChangeId id = {};
  std::string kv = {};  // The encoded KeyValue.
};

struct DbState {
  Revision revision = {};
  // The first change of that revision; nothing if it is compacted or damaged.
  std::optional<StoredChange> last_write = {};
  LogIndex index = {};
  std::uint64_t auth_revision = 0;  // It grows with each change of users and roles.
  std::vector<cluster::Member> members = {};

  std::vector<MemberId> member_ids() const;
  // A member has no name before its first start. They are sorted by name.
  MemberList started_voters() const;
};

// Reads only a few pages. Errors: those of bolt::read_file().
Result<DbState> read_db_state(base::FileSystem& files, const std::string& path);

}  // namespace etcd::restore
