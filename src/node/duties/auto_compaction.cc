#include "node/duties/auto_compaction.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "base/go_text.h"

namespace etcd::node {

namespace {

constexpr std::int64_t kMinuteNs = 60'000'000'000;
constexpr std::int64_t kHourNs = 60 * kMinuteNs;
constexpr std::int64_t kRevisionIntervalNs = 5 * kMinuteNs;
constexpr std::int64_t kNotesInPeriod = 10;
constexpr std::int64_t kShortestIntervalNs = 1'000'000;
constexpr std::int64_t kMaxSavedNotes = 100;
constexpr std::int64_t kMinSaveIntervalNs = 500'000'000;
constexpr std::int64_t kSettleNs = 20'000'000;  // between two looks for an outcome

std::string text(std::int64_t ns) { return base::format_duration(base::Duration(ns)); }

}  // namespace

AutoCompaction::AutoCompaction(const AutoCompactionMode& mode, Compact compact,
                               base::Logger& logger, Storage storage)
    : mode_(mode),
      compact_(std::move(compact)),
      logger_(logger),
      storage_(std::move(storage)),
      period_ns_(kRevisionIntervalNs),
      interval_ns_(kRevisionIntervalNs),
      pause_ns_(kRevisionIntervalNs) {
  if (const auto* periodic = std::get_if<PeriodicCompaction>(&mode_)) {
    interval_ns_ =
        std::max(std::min(periodic->period_ns, kHourNs) / kNotesInPeriod, kShortestIntervalNs);
    period_ns_ = periodic->period_ns;
    pause_ns_ = std::min(periodic->pause_ns, kHourNs);
  }
}

std::int64_t AutoCompaction::step(const Now& now) {
  if (std::holds_alternative<std::monostate>(mode_)) return std::numeric_limits<std::int64_t>::max();
  if (!std::exchange(has_begun_, true)) begin(now.ns);
  if (asked_ && asked_->outcome->is_known.load(std::memory_order_acquire)) settle(now.ns);
  if (is_periodic()) take_note(now);
  const bool hurries =
      now.short_pause && (!ended_ns_ || now.ns - *ended_ns_ >= now.short_pause->count());
  const bool is_due = now.ns >= due_ns_;
  if (!asked_ && now.leads && (is_due || hurries)) {
    if (const Revision revision = target(now); revision.value > 0 && revision != last_)
      ask(revision, now.ns);
  }
  if (!is_periodic() && is_due) due_ns_ = now.ns + interval_ns_;
  if (storage_.save && now.ns >= save_due_ns_) save_notes(now.ns);
  if (asked_) return now.ns + kSettleNs;
  if (!is_periodic()) return due_ns_;
  return due_ns_ > now.ns ? std::min(due_ns_, note_due_ns_) : note_due_ns_;
}

void AutoCompaction::begin(std::int64_t now_ns) {
  for (const RetentionNote& note : std::exchange(storage_.found, {}))
    notes_.push_back({note.revision, now_ns - std::chrono::nanoseconds(note.age).count()});
  if (!is_periodic()) due_ns_ = (notes_.empty() ? now_ns : notes_.back().ns) + interval_ns_;
}

void AutoCompaction::take_note(const Now& now) {
  if (now.ns >= note_due_ns_) {
    note_due_ns_ = now.ns + interval_ns_;
    if (notes_.empty() || notes_.back().revision != now.revision)
      notes_.push_back({now.revision, now.ns});
  }
  while (notes_.size() > 1 && now.ns - notes_[1].ns >= period_ns_) notes_.pop_front();
}

// A restart loses the time since the last call, and the notes that lie close to an older one.
void AutoCompaction::save_notes(std::int64_t now_ns) {
  const std::int64_t spacing_ns = period_ns_ / kMaxSavedNotes;
  save_due_ns_ = now_ns + std::clamp(spacing_ns, kMinSaveIntervalNs, kMinuteNs);
  if (!is_periodic()) notes_ = {{Revision(0), due_ns_ - interval_ns_}};
  RetentionNotes saved;
  std::optional<std::int64_t> last_ns;
  for (const Note& note : notes_) {
    if (last_ns && note.ns - *last_ns < spacing_ns) continue;
    last_ns = note.ns;
    const std::chrono::nanoseconds age(now_ns - note.ns);
    saved.push_back({note.revision, std::chrono::floor<std::chrono::milliseconds>(age)});
  }
  storage_.save(std::move(saved));
}

// Returns 0 or less if the retention keeps everything.
Revision AutoCompaction::target(const Now& now) const {
  if (const auto* by_revision = std::get_if<RevisionCompaction>(&mode_))
    return Revision(now.revision.value - by_revision->keep);
  return now.ns - notes_.front().ns >= period_ns_ ? notes_.front().revision : Revision(0);
}

void AutoCompaction::ask(Revision revision, std::int64_t now_ns) {
  logger_.info(is_periodic() ? "starting auto periodic compaction" : "starting auto revision compaction", fields(revision));
  asked_ = Asked{revision, now_ns, std::make_shared<Outcome>()};
  compact_(revision, [outcome = asked_->outcome](Status status) {
    outcome->status = std::move(status);
    outcome->is_known.store(true, std::memory_order_release);
  });
}

// Whoever compacted there first: it is done.
void AutoCompaction::settle(std::int64_t now_ns) {
  const Asked asked = *std::exchange(asked_, std::nullopt);
  const Status& status = asked.outcome->status;
  base::Logger::Fields line = fields(asked.revision);
  ended_ns_ = now_ns;
  if (status || status.error().code == Errc::kCompacted) {
    last_ = asked.revision;
    due_ns_ = now_ns + pause_ns_;
    line.emplace_back("took", text(now_ns - asked.begun_ns));
    logger_.info(is_periodic() ? "completed auto periodic compaction" : "completed auto revision compaction", line);
  } else {
    due_ns_ = now_ns + interval_ns_;
    line.emplace_back("retry-interval", text(interval_ns_));
    line.emplace_back(status.error());
    logger_.warn(is_periodic() ? "failed auto periodic compaction" : "failed auto revision compaction", line);
  }
}

base::Logger::Fields AutoCompaction::fields(Revision revision) const {
  base::Logger::Fields fields = {{"revision", revision}};
  if (const auto* periodic = std::get_if<PeriodicCompaction>(&mode_)) fields.emplace_back("compact-period", text(periodic->period_ns));
  if (const auto* by_revision = std::get_if<RevisionCompaction>(&mode_)) {
    fields.emplace_back("revision-compaction-retention", by_revision->keep);
  }
  return fields;
}

}  // namespace etcd::node
