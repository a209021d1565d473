#include "cluster/cluster.h"

#include <algorithm>
#include <functional>

#include "base/json_fields.h"
#include "bolt/read_tx.h"
#include "bolt/schema.h"

namespace etcd::cluster {

void each_json_field(base::Is<Downgrade> auto& m, auto&& visit) {
  visit("target-version", m.target_version);
  visit("enabled", m.enabled);
}

namespace {

namespace schema = bolt::schema;

Result<Downgrade> parse_downgrade(std::string_view json) {
  auto downgrade = base::from_json<Downgrade>(json);
  if (downgrade && (!downgrade->enabled || parse_version(downgrade->target_version))) return downgrade;
  return fail(Errc::kCorrupt, "cluster bucket: the downgrade record can't be read");
}

}  // namespace

const Member* View::find(MemberId id) const {
  const auto found =
      std::find_if(members.begin(), members.end(), [&](const Member& member) { return member.id == id; });
  return found == members.end() ? nullptr : &*found;
}

Result<Cluster> Cluster::load(const bolt::ReadTx& db) {
  Cluster cluster;
  TRY(db.for_each(schema::kMembers, [&](auto key, auto value) { return cluster.membership_.load_member(key, value); }));
  TRY(db.for_each(schema::kMembersRemoved, [&](auto key, auto) { return cluster.membership_.load_removed(key); }));
  TRY(db.for_each(schema::kAlarm, [&](auto key, auto) { return cluster.alarms_.load(key); }));
  TRY(db.for_each(schema::kCluster, [&](std::string_view key, std::string_view value) -> Status {
    if (key == schema::kClusterVersion) {
      cluster.version_ = parse_version(value);
      if (!cluster.version_) return fail(Errc::kCorrupt, "cluster bucket: the cluster version can't be read");
    }
    if (key == schema::kDowngrade) {
      TRY_ASSIGN(cluster.downgrade_, parse_downgrade(value));
    }
    return {};
  }));
  return cluster;
}

Membership& Cluster::change_membership() {
  view_.reset();
  return membership_;
}

AlarmSet& Cluster::change_alarms() {
  view_.reset();
  return alarms_;
}

void Cluster::set_version(const Version& version, bolt::WriteBatch& changes) {
  view_.reset();
  version_ = version;
  changes.put(schema::kCluster, std::string(schema::kClusterVersion), to_string(version));
}

void Cluster::set_downgrade(Downgrade downgrade, bolt::WriteBatch& changes) {
  view_.reset();
  downgrade_ = std::move(downgrade);
  changes.put(schema::kCluster, std::string(schema::kDowngrade), base::json_text(downgrade_));
}

std::shared_ptr<const View> Cluster::view() {
  if (!view_) {
    auto view = std::make_shared<View>();
    view->members = membership_.list();
    view->removed.assign(membership_.removed().begin(), membership_.removed().end());
    view->alarms = alarms_.list(AlarmType::kNone);
    if (version_) view->cluster_version = to_string(*version_);
    view->downgrade = downgrade_;
    view_ = std::move(view);
  }
  return view_;
}

}  // namespace etcd::cluster
