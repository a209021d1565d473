#include "archive/known_writers.h"

#include <algorithm>
#include <functional>

#include "base/json_fields.h"

namespace etcd::archive {

namespace {

// A member needs the writers of the last few chains only.
constexpr std::size_t kMaxKnownWriters = 64;
// A writer with this index is known, but vouches for no change of a client.
constexpr LogIndex kOnlyKnown(1);

void close_all(std::vector<KnownWriter>& writers, LogIndex applied) {
  for (KnownWriter& writer : writers) {
    if (writer.is_live) writer = {.id = writer.id, .index = applied};
  }
}

}  // namespace

void each_json_field(base::Is<KnownWriter> auto& m, auto&& visit) {
  visit("id", m.id, base::kHexTextOrZero);
  visit("index", m.index);
  visit.if_set("live", m.is_live);
}

void each_json_field(base::Is<WriterList> auto& m, auto&& visit) {
  base::visit_version(visit, 1);
  visit("writers", m.writers);
  visit("term", m.term);
  visit("successorMark", m.successor_mark, base::kHexTextOrZero);
}

void write_fields(const WriterList& list, base::JsonWriter& json) {
  each_json_field(list, base::JsonEncoder(json));
}

std::string to_json(const WriterList& list) {
  return base::json_text(list);
}

Result<WriterList> read_writer_list(std::string_view json) {
  return base::from_json<WriterList>(json);
}

KnownWriters::KnownWriters(WriterId self, WriterList saved, LogIndex committed, Term term)
    : successor_mark_(saved.successor_mark), self_(self) {
  close_all(saved.writers, saved.term == term ? committed : kOnlyKnown);
  add(saved.writers);
}

WriterId KnownWriters::self() const {
  const std::lock_guard lock(mutex_);
  return self_;
}

std::uint32_t KnownWriters::successor_mark() const {
  const std::lock_guard lock(mutex_);
  return successor_mark_;
}

LogIndex KnownWriters::vouches_up_to(ChainId chain) const {
  const std::lock_guard lock(mutex_);
  if (writer_of(chain) == self_) return kMaxIndex;
  const auto found = std::ranges::find(others_, writer_of(chain), &KnownWriter::id);
  if (found == others_.end()) return {};
  return found->is_live ? kMaxIndex : found->index;
}

WriterList KnownWriters::to_report(LogIndex applied) const {
  const std::lock_guard lock(mutex_);
  WriterList list{.writers = others_, .successor_mark = successor_mark_};
  list.writers.insert(list.writers.begin(), {.id = self_, .index = applied, .is_live = true});
  return list;
}

WriterList KnownWriters::to_save(Term term) const {
  WriterList list = to_report({});
  list.term = term;
  for (KnownWriter& writer : list.writers) {
    if (writer.is_live) writer.index = {};
  }
  std::ranges::sort(list.writers, {}, &KnownWriter::id);
  return list;
}

void KnownWriters::restart(WriterId self, LogIndex applied) {
  const std::lock_guard lock(mutex_);
  others_.insert(others_.begin(), {.id = self_, .is_live = true});
  close_all(others_, applied);
  self_ = self;
}

void KnownWriters::hear(const WriterList& report) {
  add(report.writers);
  const std::lock_guard lock(mutex_);
  if (successor_mark_ == 0) successor_mark_ = report.successor_mark;
}

void KnownWriters::distrust(WriterId writer) {
  const std::lock_guard lock(mutex_);
  const auto found = std::ranges::find(others_, writer, &KnownWriter::id);
  if (found != others_.end()) *found = {.id = writer, .index = kOnlyKnown};
}

void KnownWriters::add(const std::vector<KnownWriter>& writers) {
  const std::lock_guard lock(mutex_);
  for (const KnownWriter& writer : writers) {
    if (writer.id == self_) continue;
    const auto found = std::ranges::find(others_, writer.id, &KnownWriter::id);
    if (found == others_.end()) {
      others_.push_back(writer);
    } else {
      *found = {writer.id, std::max(found->index, writer.index), found->is_live || writer.is_live};
    }
  }
  // The index of a live writer says when it was heard last.
  std::ranges::stable_sort(others_, std::greater(), &KnownWriter::index);
  if (others_.size() > kMaxKnownWriters) others_.resize(kMaxKnownWriters);
}

}  // namespace etcd::archive
