#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "mvcc/key_range.h"
#include "mvcc/record_sum.h"
#include "mvcc/store.h"

namespace etcd::mvcc {

WriteTxn::WriteTxn(Store& store) : store_(&store), begin_(store.revision()) {}

WriteTxn::~WriteTxn() {
  if (store_ == nullptr) return;
  CHECK(changes_ == 0, "a transaction that changed something was not committed", begin_);
  store_->in_txn_ = false;
}

Revision WriteTxn::revision() const {
  return store_->state_.revision();
}

Result<RangeResult> WriteTxn::range(const RangeOptions& options) const {
  return mvcc::range(store_->state_, options);
}

std::optional<KeyState> WriteTxn::state(std::string_view key) const {
  return store_->state_.index().find(key, revision());
}

Result<std::string_view> WriteTxn::read(const KeyState& state) const {
  return store_->state_.read(state);
}

ChangeId WriteTxn::next_change(bool tombstone) {
  return {{begin_.next(), changes_++}, tombstone};
}

std::optional<RevisionPair> WriteTxn::put(std::string_view key, std::string_view value, LeaseId lease) {
  KeyValue kv{.key = key, .value = value, .lease = lease};
  const auto write_record = [this, &kv](const KeyState& state) {
    kv.create_revision = state.created;
    kv.mod_revision = state.modified.main;
    kv.version = state.version;
    return record_sum(store_->append({state.modified, false}, kv));
  };
  const std::optional<KeyState> before =
      store_->index_.put(key, next_change(false).revision, value.size(), lease, write_record);
  store_->refresh();
  return before ? std::optional(before->modified) : std::nullopt;
}

std::vector<DeletedKey> WriteTxn::delete_range(std::string_view key, std::string_view range_end) {
  const KeyRange range = KeyRange::of(key, range_end);
  std::vector<DeletedKey> deleted;
  if (range.kind == KeyRange::Kind::kSingle) {
    if (const auto before = store_->index_.view().find(key); before && !before->newest.tombstone) {
      deleted.push_back({erase(key), before->newest.state});
    }
    store_->refresh();
    return deleted;
  }
  std::string keys;  // one behind the other: those of the index move with each change
  std::vector<std::size_t> sizes;
  for (IndexCursor cursor = store_->index_.view().seek(range.begin, begin_.next()); cursor.valid(); cursor.next()) {
    const std::string_view found = cursor.key();
    if (!range.contains(found)) break;
    if (!cursor.live()) continue;
    deleted.push_back({{}, cursor.history().newest.state});
    keys += found;
    sizes.push_back(found.size());
  }
  std::string_view rest = keys;
  for (std::size_t i = 0; i < deleted.size(); ++i) {
    deleted[i].key = erase(rest.substr(0, sizes[i]));
    rest.remove_prefix(sizes[i]);
  }
  store_->refresh();
  return deleted;
}

// Returns the key as the change has it.
std::string_view WriteTxn::erase(std::string_view key) {
  const ChangeId change = next_change(true);
  store_->index_.tombstone(key, change.revision);
  const std::string_view kv = store_->append(change, {.key = key});
  return kv.substr(kv.size() - key.size());
}

Revision WriteTxn::commit() {
  Store& store = *std::exchange(store_, nullptr);
  store.in_txn_ = false;
  return store.revision();
}

}  // namespace etcd::mvcc
