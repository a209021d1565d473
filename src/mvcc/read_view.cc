#include "mvcc/read_view.h"

#include <string>

#include "base/plant.h"
#include "mvcc/record_sum.h"
#include "mvcc/revision_key.h"

namespace etcd::mvcc {

namespace {

std::string revision_text(RevisionPair revision) {
  return std::to_string(revision.main.value) + "_" + std::to_string(revision.sub);
}

}  // namespace

Result<std::string_view> ReadView::read(const KeyState& state) const {
  TRY_ASSIGN(const std::string_view record, read_unchecked(state.modified));
  TRY(check(state, record));
  return record;
}

Result<std::string_view> ReadView::read_unchecked(RevisionPair revision) const {
  if (revision.main > flushed_) {
    if (const auto kv = tail_.find(revision)) return *kv;
  } else if (keys_) {
    const auto value = keys_->unchecked().get(RevisionKey(revision).view());
    if (!value) return report(value.error());
    if (*value) return **value;
  }
  return report({Errc::kCorrupt, "the db has no record of revision " + revision_text(revision)});
}

Status ReadView::check(const KeyState& state, std::string_view record) const {
  if (record_sum(record) == state.sum || PLANTED(serves_a_record_unchecked)) return {};
  const Status tolerated =
      db_.on_mismatch({Errc::kCorrupt, "the record of revision " + revision_text(state.modified) +
                                           " does not match its checksum"});
  if (!tolerated) return report(tolerated.error());
  return {};
}

tl::unexpected<Error> ReadView::report(Error damage) const {
  if (on_damage_ != nullptr && *on_damage_) (*on_damage_)(damage);
  return fail(std::move(damage));
}

Result<std::optional<std::string_view>> ReadView::find(std::string_view key) const {
  const auto state = index_.find(key, revision_);
  if (!state) return std::optional<std::string_view>();
  TRY_ASSIGN(const std::string_view kv, read(*state));
  return std::optional(kv);
}

}  // namespace etcd::mvcc
