// AutoCompaction: --auto-compaction-mode and -retention. Lets history go by itself: what is older
// than a period, or all but a number of revisions.
//
// Pure: time and state are given, compactions are asked for through an outlet. Owner: the apply
// thread. As in etcd
// - periodic: the revision is noted every tenth of the period (of an hour at most), and once in a
// period (an hour at most) the history before what was
//   the revision a period ago goes. Nothing is compacted in the first period.
// - by revision: every five minutes all but the newest revisions go.
// Every member keeps the notes; only the leader asks. Unlike etcd, it continues after a restart,
// and compacts more often while space is short. It never compacts what the retention keeps.
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <variant>

#include "base/ids.h"
#include "base/log.h"
#include "base/result.h"
#include "base/unique_function.h"
#include "node/duties/retention_notes.h"

namespace etcd::node {

struct PeriodicCompaction {
  std::int64_t period_ns = 0;
  std::int64_t pause_ns = period_ns;  // between two compactions
};
struct RevisionCompaction {
  std::int64_t keep = 0;  // revisions
};
using AutoCompactionMode = std::variant<std::monostate, PeriodicCompaction, RevisionCompaction>;  // monostate: off

class AutoCompaction {
 public:
  // Compacts at `revision`; `done` may be called on any thread.
  using Compact = std::function<void(Revision revision, base::UniqueFunction<void(Status)> done)>;

  struct Storage {
    RetentionNotes found = {};                      // They are those of the last run.
    std::function<void(RetentionNotes)> save = {};  // It must not block. It may be empty.
  };

  AutoCompaction(const AutoCompactionMode& mode, Compact compact, base::Logger& logger,
                 Storage storage);

  struct Now {
    Revision revision;  // of the store
    bool leads = false;
    std::int64_t ns = 0;
    // It is set while space is short, and replaces a longer pause between two compactions.
    std::optional<std::chrono::nanoseconds> short_pause = {};
  };
  // Does what is due; returns when it wants to be called again.
  std::int64_t step(const Now& now);

 private:
  // The outcome of one that was asked for, from whatever thread.
  struct Outcome {
    Status status;
    std::atomic<bool> is_known{false};
  };
  struct Asked {
    Revision revision;
    std::int64_t begun_ns = 0;
    std::shared_ptr<Outcome> outcome;
  };

  struct Note {
    Revision revision;
    std::int64_t ns = 0;  // The store had the revision then.
  };

  void begin(std::int64_t now_ns);
  void take_note(const Now& now);
  void save_notes(std::int64_t now_ns);
  Revision target(const Now& now) const;
  void ask(Revision revision, std::int64_t now_ns);
  void settle(std::int64_t now_ns);
  bool is_periodic() const { return std::holds_alternative<PeriodicCompaction>(mode_); }
  base::Logger::Fields fields(Revision revision) const;

  const AutoCompactionMode mode_;
  Compact compact_;
  base::Logger& logger_;
  Storage storage_;
  std::int64_t period_ns_;        // By revision, this is the time between two looks.
  std::int64_t interval_ns_;      // between two notes, and after a failure
  std::int64_t pause_ns_;         // between two compactions
  std::optional<Asked> asked_;    // under way
  Revision last_;                 // compacted at
  // The oldest comes first, and only that one may be a period old. By revision, one note carries
  // the time of the last look to the next run.
  std::deque<Note> notes_;
  bool has_begun_ = false;
  std::int64_t note_due_ns_ = 0;
  std::int64_t save_due_ns_ = 0;
  std::int64_t due_ns_ = 0;               // The next compaction does not come earlier.
  std::optional<std::int64_t> ended_ns_;  // The last compaction has ended then.
};

}  // namespace etcd::node
