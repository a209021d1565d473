#include "api/kv/large_range.h"

#include <algorithm>
#include <functional>
#include <map>
#include <span>
#include <unordered_map>
#include <utility>

#include "base/check.h"
#include "base/wire.h"
#include "rpc/options.h"
#include "rpc/turns.h"

namespace etcd::api {

namespace {

bool lies_in(std::string_view part, std::string_view whole) {
  return std::less_equal<>()(whole.data(), part.data()) &&
         std::less<>()(part.data(), whole.data() + whole.size());
}

}  // namespace

std::size_t LargeRange::bytes_of(const mvcc::RangeResult& result) {
  std::size_t bytes = 0;
  for (const std::string_view kv : result.kvs) bytes += 1 + base::varint_size(kv.size()) + kv.size();  // as append_range_kv_tag() has it
  return bytes;
}

std::size_t LargeRange::memory_of(const mvcc::RangeResult& result) {
  std::size_t bytes = result.kvs.capacity() * sizeof(std::string_view);
  for (const std::string& chunk : result.owned) bytes += chunk.capacity();
  return bytes;
}

LargeRange::LargeRange(std::deque<Section> sections, mvcc::ReadViewRef view, rpc::Loop& loop,
                       rpc::Origin origin)
    : loop_(loop),
      origin_(std::move(origin)),
      begun_ns_(loop.now_ns()),
      view_(std::move(view)),
      sections_(std::move(sections)),
      small_(sections_.front().start),
      part_(small_),
      patience_([this] { on_timer(); }) {
  // It counts what release_view() will copy, so that later reads wait instead of adding to it.
  const std::string_view file = view_->db().mapped_bytes();
  std::size_t bytes = 0;
  for (const auto& [start, result, kv_bytes] : sections_) {
    left_ += start.size() + kv_bytes + apply::range_response_end(result).size();
    bytes += result.kvs.capacity() * sizeof(std::string_view);
    for (const std::string_view kv : result.kvs) bytes += lies_in(kv, file) ? 0 : kv.size();
  }
  charge_.set(origin_.account, bytes);
  loop_.timers().start(patience_, begun_ns_ + kViewTime.count());
}

LargeRange::~LargeRange() {
  set_overdue(false);
}

void LargeRange::append_next(std::size_t count, std::string& out) {
  CHECK(count <= left_, count, left_);
  left_ -= count;
  const std::size_t copied = std::min(count, copied_.size() - copied_sent_);
  out.append(copied_, copied_sent_, copied);
  copied_sent_ += copied;
  make(count - copied, out);
}

void LargeRange::make(std::size_t count, std::string& out) {
  while (count > 0) {
    if (part_.empty()) next_part();
    const std::size_t some = std::min(count, part_.size());
    out.append(part_.substr(0, some));
    part_.remove_prefix(some);
    count -= some;
  }
}

void LargeRange::next_part() {
  small_.clear();
  const mvcc::RangeResult& result = sections_.front().result;
  if (place_ == result.kvs.size()) {
    small_ = apply::range_response_end(result);
    sections_.pop_front();
    place_ = 0;
    if (!sections_.empty()) small_ += sections_.front().start;
    part_ = small_;
  } else if (std::exchange(tag_is_out_, !tag_is_out_)) {
    part_ = result.kvs[place_++];
  } else {
    apply::append_range_kv_tag(small_, result.kvs[place_].size());
    part_ = small_;
  }
}

std::size_t LargeRange::own_memory() const {
  std::size_t bytes = 0;
  for (const Section& section : sections_) bytes += memory_of(section.result);
  return bytes;
}

void LargeRange::on_timer() {
  const std::chrono::nanoseconds age(loop_.now_ns() - begun_ns_);
  if (view_) release_view();
  if (age.count() < kPatienceNs) return loop_.timers().start(patience_, begun_ns_ + kPatienceNs);
  const bool copies = !copied_.empty() || may_copy();
  set_overdue(!copies && age >= kOverdueTime);
  if (copies) return copy_some();
  loop_.timers().start(patience_, loop_.now_ns() + rpc::kSecond);
}

// A view keeps its tail and its version of the index in memory. So the key-values that are not in
// the db's file are copied, except for those that the results own already. A key-value that several
// sections list is copied once.
void LargeRange::release_view() {
  db_ = view_->db();
  std::map<const char*, std::string_view, std::greater<>> kept;  // by their first bytes
  kept.emplace(db_->mapped_bytes().data(), db_->mapped_bytes());
  for (const Section& section : sections_) {
    for (const std::string& chunk : section.result.owned) kept.emplace(chunk.data(), chunk);
  }
  std::unordered_map<const char*, std::string_view> copies;
  const auto own = [&](std::string_view& bytes) {
    const auto before = kept.lower_bound(bytes.data());
    if (before != kept.end() && lies_in(bytes, before->second)) return;
    std::string_view& copy = copies[bytes.data()];
    if (copy.empty()) copy = sections_.back().result.owned.emplace_back(bytes);
    bytes = copy;
  };
  if (!sections_.empty()) own(part_);
  std::size_t sent = place_;
  for (Section& section : sections_) {
    for (std::string_view& kv : std::span(section.result.kvs).subspan(std::exchange(sent, 0))) own(kv);
  }
  view_ = {};
  charge_.set(origin_.account, own_memory());
}

bool LargeRange::may_copy() const {
  constexpr std::int64_t kFewAnswers = std::int64_t{128} << 20;
  const base::MemoryBudget& budget = origin_.account->budget();
  const std::int64_t limit = budget.limit(rpc::MemoryKind::kAnswers);
  const bool is_overdue = loop_.now_ns() - begun_ns_ >= kOverdueTime.count();
  return budget.used(rpc::MemoryKind::kAnswers) + static_cast<std::int64_t>(left_) <=
         (is_overdue ? limit / 2 : std::min(limit / 4, kFewAnswers));
}

void LargeRange::set_overdue(bool is_overdue) {
  if (std::exchange(is_overdue_, is_overdue) != is_overdue)
    origin_.turns->add_overdue_answers(is_overdue ? 1 : -1);
}

// What is sent meanwhile is either copied already or made in passing: no byte is lost or comes twice.
void LargeRange::copy_some() {
  if (copied_.empty()) {
    copied_.reserve(left_);
    charge_.set(origin_.account, own_memory() + left_);
  }
  const std::size_t unmade = left_ - (copied_.size() - copied_sent_);
  make(std::min(unmade, kCopiedAtOnce), copied_);
  if (unmade > kCopiedAtOnce) return loop_.timers().start(patience_, loop_.now_ns() + 1);  // not in this pass
  part_ = {};
  sections_.clear();
  db_.reset();
  charge_.set(origin_.account, copied_.size());
}

}  // namespace etcd::api
