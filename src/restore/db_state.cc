#include "restore/db_state.h"

#include <algorithm>
#include <utility>

#include "apply/db_meta.h"
#include "bolt/read_file.h"
#include "bolt/schema.h"
#include "mvcc/newest_revision.h"

namespace etcd::restore {

namespace {

Result<std::optional<StoredChange>> first_change_from(const bolt::ReadTx& db, Revision revision) {
  TRY_ASSIGN(const auto keys, db.bucket(bolt::schema::kKey));
  if (!keys) return std::nullopt;
  bolt::Cursor cursor = keys->cursor();
  const bool is_found = cursor.seek(mvcc::RevisionKey(RevisionPair{revision, 0}).view());
  TRY(cursor.status());
  if (!is_found) return std::nullopt;
  TRY_ASSIGN(const mvcc::ChangeId id, mvcc::parse_revision_key(cursor.key()));
  return StoredChange{id, std::string(cursor.value())};
}

}  // namespace

std::vector<MemberId> DbState::member_ids() const {
  std::vector<MemberId> ids;
  ids.reserve(members.size());
  for (const cluster::Member& member : members) ids.push_back(member.id);
  return ids;
}

MemberList DbState::started_voters() const {
  MemberList started;
  for (const cluster::Member& member : members) {
    if (member.is_started() && !member.is_learner)
      started.push_back({member.name, member.peer_urls});
  }
  for (cluster::InitialMember& member : started) std::ranges::sort(member.peer_urls);
  std::ranges::sort(started, {}, &cluster::InitialMember::name);
  return started;
}

Result<DbState> read_db_state(base::FileSystem& files, const std::string& path) {
  namespace schema = bolt::schema;
  TRY_ASSIGN(const bolt::ReadTx db, bolt::read_file(files, path));
  TRY_ASSIGN(const apply::DbMeta meta, apply::read_db_meta(db));
  TRY_ASSIGN(const Revision revision, mvcc::newest_revision(db));
  DbState state{.revision = std::max(revision, Revision(1)), .index = meta.index};
  state.last_write = first_change_from(db, revision).value_or(std::nullopt);
  TRY(db.for_each(schema::kMembers, [&](std::string_view, std::string_view json) -> Status {
    TRY_ASSIGN(cluster::Member member, cluster::parse_member(json));
    state.members.push_back(std::move(member));
    return {};
  }));
  TRY(db.for_each(schema::kAuth, [&](std::string_view key, std::string_view value) -> Status {
    if (key != schema::kAuthRevision) return {};
    TRY_ASSIGN(state.auth_revision, apply::parse_number(value));
    return {};
  }));
  return state;
}

}  // namespace etcd::restore
