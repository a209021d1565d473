#include "utl/past/archive_past.h"

#include <algorithm>
#include <iterator>
#include <set>
#include <utility>

#include "archive/fetched_log.h"
#include "archive/past.h"
#include "archive/succession.h"
#include "base/wire.h"
#include "cluster/member.h"
#include "kube/object.h"
#include "mvcc/key_value.h"
#include "utl/stop_request.h"

namespace etcd::utl {

namespace {

// Keeps the version of an object from before it got its deletionTimestamp.
Status put_unless_marked(const client::KeyValue& kv, PastKeys& keys) {
  if (!kube::is_terminating(kv.value)) return keys.put(kv);
  const auto known = keys.entries().find(kv.key);
  if (known == keys.entries().end()) return keys.put(kv);
  TRY_ASSIGN(const client::KeyValue earlier, keys.read(*known));
  return kube::is_same_object(earlier.value, kv.value) ? Status() : keys.put(kv);
}

// The record is a leasepb.Lease {ID 1, TTL 2}.
void note_lease_record(std::string_view record, PastKeys& keys) {
  std::int64_t id = 0;
  base::WireReader reader(record);
  while (const auto field = reader.next()) {
    if (field->number == 1) id = field->as_int64();
    if (field->number == 2) keys.note_lease(id, field->as_int64());
  }
}

class ArchivePast : public KeySource {
 public:
  ArchivePast(OpenedArchive& archive, archive::Source end, const Progress& progress)
      : archive_(archive), end_(std::move(end)), progress_(progress) {}

  Revision revision() const override { return end_.goal.revision; }

  Result<std::optional<client::KeyValue>> key_at(const std::string& key, Revision at) override {
    std::optional<std::string> found;
    TRY(read_state(at, [&](const archive::PastState& state) -> Status {
      TRY_ASSIGN(found, archive::past_key(state, key));
      return {};
    }));
    if (!found) return std::nullopt;
    TRY_ASSIGN(client::KeyValue kv, decode_past_key(*found));
    return kv;
  }

  // Reads the log since the last copy first: that is a small part of the archive.
  Result<std::optional<Revision>> last_deletion(const std::string& key) override {
    std::optional<Revision> deleted;
    const archive::ChangeVisitor look{[&](const mvcc::Change& change, const auto&) -> Status {
      if (!change.id.tombstone) return progress_(0, 0);
      TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(change.kv));
      if (kv.key == key) deleted = change.id.revision.main;
      return {};
    }};
    archive::Store& store = archive_.store();
    const archive::Target last_copy{.revision = end_.base->revision};
    const archive::ChangeRange recent{.after = last_copy, .last = {.revision = revision()}};
    TRY(archive::past_changes(store, *end_.history, recent, look));
    if (deleted) return deleted;
    const archive::ChangeRange earlier{.last = last_copy};
    TRY(archive_.list_again(
        {.first = earlier.after, .last = last_copy, .omits_joined_files = true}));
    const archive::Chain* const last = archive::find_chain(archive_.catalog(), end_.history->id);
    if (last == nullptr)
      return fail(Errc::kNotExist, "the history was removed while this command was running");
    TRY_ASSIGN(const auto history, archive::read_history(store, archive_.catalog(), *last));
    TRY(archive::past_changes(store, history, earlier, look));
    return deleted;
  }

 private:
  using IsWanted = std::function<bool(std::string_view key)>;

  Result<std::string> add_keys(const KeySelection& selection, Revision at,
                               PastKeys& keys) override {
    const IsWanted is_wanted = [&](std::string_view key) { return selection.contains(key); };
    TRY_ASSIGN(const auto source, read_keys(at, is_wanted, selection.rewinds_terminating, keys));
    return describe_source(source);
  }

  // These objects were terminating before the copy that add_keys() has read. Each round reads an
  // earlier copy, for all of them at once.
  Status rewind(Terminating& objects, PastKeys& keys) override {
    const auto marking_of = [](const PastKeys::Entry* one) { return one->second.mod_revision; };
    while (!objects.empty()) {
      const std::int64_t marked = marking_of(std::ranges::max(objects, {}, marking_of));
      const Status taken =
          take_versions_at(Revision(std::max<std::int64_t>(marked, 1) - 1), objects, keys);
      if (!taken && taken.error().code != Errc::kNotExist && !archive::is_unreadable(taken.error()))
        return taken;
      std::erase_if(objects, [&](const PastKeys::Entry* one) {
        return marking_of(one) == marked || !one->second.is_terminating;
      });
    }
    return {};
  }

  Status take_versions_at(Revision at, const Terminating& objects, PastKeys& keys) {
    std::set<std::string_view> wanted;
    for (const PastKeys::Entry* const entry : objects) wanted.insert(entry->first);
    PastKeys found;
    TRY(read_keys(
        at, [&](std::string_view key) { return wanted.contains(key); }, true, found));
    for (const PastKeys::Entry& entry : found.entries()) {
      TRY_ASSIGN(const client::KeyValue earlier, found.read(entry));
      TRY(take_earlier_version(earlier, keys));
    }
    return {};
  }

  Result<archive::Source> read_keys(Revision at, const IsWanted& is_wanted,
                                    bool rewinds_terminating, PastKeys& keys) {
    const auto apply = [&](const mvcc::Change& change) -> Status {
      TRY_ASSIGN(const mvcc::KeyValue record, mvcc::decode_key_value(change.kv));
      // A restored database has a record without a key.
      if (record.key.empty() || !is_wanted(record.key)) return {};
      if (change.id.tombstone) {
        keys.erase(record.key);
        return {};
      }
      TRY_ASSIGN(const client::KeyValue kv, decode_past_key(change.kv));
      return rewinds_terminating ? put_unless_marked(kv, keys) : keys.put(kv);
    };
    return read_state(at, [&](const archive::PastState& state) {
      keys = PastKeys();  // An earlier attempt may have met a damaged file.
      const auto note_lease = [&](std::string_view record) { note_lease_record(record, keys); };
      return archive::visit_past_state(state, {.change = apply, .lease = note_lease});
    });
  }

  Result<archive::Source> read_state(Revision at,
                                     const std::function<Status(const archive::PastState&)>& take) {
    TRY_ASSIGN(const archive::Source source, find_state(at));
    const StopMode mode(OnStop::kCleanUp);  // A temporary file holds a copy of the database.
    return archive_.read(source, take);
  }

  Result<archive::Source> find_state(Revision at) {
    if (at == revision()) return end_;
    const archive::Target target{.revision = at,
                                 .cluster = end_.history->cluster,
                                 .history = end_.history->id,
                                 .accepts_less = end_.target.accepts_less};
    TRY(archive_.list_again({.first = target, .last = target}));
    return archive::find_target(archive_.store(), archive_.catalog(), target);
  }

  OpenedArchive& archive_;
  const archive::Source end_;
  const Progress& progress_;
};

// In a shared archive, only another cluster may have the wanted time or revision. A restore into a
// new directory starts a new lineage, which begins after its source in time and in revisions.
Status check_may_be_past_of(ClusterId target, const archive::History& source,
                            const OpenedArchive& archive) {
  TRY_ASSIGN(const auto all, archive.histories());
  std::vector<archive::HistoryPtr> choices = archive::histories_related_to(target, 0, all);
  const auto is_source = [&](const archive::HistoryPtr& history) {
    return history->cluster == source.cluster;
  };
  const auto began_later = [&](const archive::HistoryPtr& history) {
    const archive::Reach beginning = archive::beginning_of(*history);
    const archive::Reach end = archive::end_of(source);
    return beginning.time_ms >= end.time_ms && beginning.revision > end.revision;
  };
  if (std::ranges::any_of(choices, is_source) || std::ranges::all_of(choices, began_later))
    return {};
  std::ranges::copy_if(all, std::back_inserter(choices), is_source);
  return fail(Errc::kInvalid,
              "refused: that state belongs to cluster " + cluster::to_hex(source.cluster) +
                  ", which is unrelated to the target. Check --at against these histories, or "
                  "choose one:" +
                  archive::describe_choices(choices, all));
}

}  // namespace

Result<std::unique_ptr<KeySource>> open_archive_past(OpenedArchive& archive,
                                                     std::optional<ClusterId> target,
                                                     const Progress& progress) {
  TRY(archive.wait_for_target());
  archive::Target wanted = archive.target();
  if (target) wanted.preferred = *target;
  TRY_ASSIGN(archive::Source end, archive::find_target(archive.store(), archive.catalog(), wanted));
  if (target && end.history->cluster != *target && !wanted.cluster && !wanted.history)
    TRY(check_may_be_past_of(*target, *end.history, archive));
  warn_of_other_cluster(end.history->cluster, target);
  return std::make_unique<ArchivePast>(archive, std::move(end), progress);
}

}  // namespace etcd::utl
