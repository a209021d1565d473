#include "node/applying/hashes.h"

#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "mvcc/hash.h"
#include "node/report_damage.h"

namespace etcd::node {

namespace {

// A slice ends after this time, since records may be large, or after so many steps.
constexpr std::int64_t kHashSliceNs = 300'000;
constexpr int kStepsOfASlice = 600;
constexpr std::size_t kRecordsOfAStep = 16;
// The hash of a compaction leaves its core for so long after each slice. Otherwise a thread that
// handles a put, and was woken on the same core, waits for milliseconds.
constexpr std::chrono::microseconds kHashPause(50);

// Computes one slice of a hash. Returns nothing until the hash is finished.
template <typename Hash>
auto go_on_with(Hash& hash, const Hashes::Parts& parts)
    -> std::optional<Result<decltype(hash.result())>> {
  base::Clock& clock = parts.clock;
  using Outcome = Result<decltype(hash.result())>;
  const std::int64_t end_ns = clock.monotonic_ns() + kHashSliceNs;
  for (int step = 0; step < kStepsOfASlice && clock.monotonic_ns() < end_ns; ++step) {
    const Result<bool> finished = hash.step(kRecordsOfAStep);
    if (!finished) {
      report_damage(parts.integrity, Finder::kHash, finished.error());
      return Outcome(fail(finished.error()));
    }
    if (*finished) return Outcome(hash.result());
  }
  return std::nullopt;
}

HashKvResult answer_of(const mvcc::HashKv& hash, Revision current) {
  return {.hash = hash.hash,
          .compact_revision = hash.compact_revision,
          .hash_revision = hash.revision,
          .current_revision = current,
          .other_hash = hash.other_hash};
}

}  // namespace

// By the time that this hash has its turn, the db may be newer than the question.
void Hashes::hash_db(std::int64_t deadline_ns,
                     base::UniqueFunction<void(Result<std::uint32_t>)> done) {
  parts_.inboxes.apply.push(
      WantDb{[this, deadline_ns, done = std::move(done)](const bolt::ReadTx&) mutable {
        queue_.add([this, deadline_ns, hash = std::unique_ptr<mvcc::BucketsHash>(),
                    done = std::move(done)]() mutable {
          const Status wanted = check_wanted(deadline_ns);
          if (!wanted) return done(fail(wanted.error())), true;
          if (!hash) hash = std::make_unique<mvcc::BucketsHash>(parts_.flush.begin_read());
          auto outcome = go_on_with(*hash, parts_);
          if (outcome) done(std::move(*outcome));
          return outcome.has_value();
        });
      }});
}

void Hashes::hash_keys(Revision revision, Stored stored, std::int64_t deadline_ns,
                       base::UniqueFunction<void(Result<HashKvResult>)> done) {
  queue_.add([this, revision, stored, deadline_ns, current = Revision(),
              hash = std::unique_ptr<mvcc::KeySpaceHash>(), done = std::move(done)]() mutable {
    const Status wanted = check_wanted(deadline_ns);
    if (!wanted) return done(fail(wanted.error())), true;
    if (!hash) {
      mvcc::ReadViewRef now = parts_.views.acquire();
      current = now->revision();
      if (stored == Stored::kUse) {
        const auto found = compaction_hashes_.find(revision);
        if (found) return done(answer_of(*found, current)), true;
        const bool is_compacted = revision != Revision(0) && revision <= now->compact_revision();
        is_asked_for_compactions_ = is_asked_for_compactions_ || is_compacted;
      }
      auto begun = mvcc::KeySpaceHash::begin(std::move(now), revision);
      if (!begun) return done(fail(begun.error())), true;
      hash = std::make_unique<mvcc::KeySpaceHash>(std::move(*begun));
    }
    const auto outcome = go_on_with(*hash, parts_);
    if (!outcome) return false;
    *outcome ? done(answer_of(**outcome, current)) : done(fail(outcome->error()));
    return true;
  });
}

void Hashes::list_compactions(base::UniqueFunction<void(std::vector<HashKvResult>)> done) {
  parts_.worker.inbox().push([this, done = std::move(done)]() mutable {
    is_asked_for_compactions_ = true;
    std::vector<HashKvResult> hashes;
    for (const mvcc::HashKv& hash : compaction_hashes_.all()) {
      hashes.push_back(answer_of(hash, hash.current_revision));
    }
    done(std::move(hashes));
  });
}

Status Hashes::check_wanted(std::int64_t deadline_ns) const {
  if (stopping_) return fail(Errc::kStopped);
  const bool is_late = deadline_ns != 0 && deadline_ns <= parts_.clock.monotonic_ns();
  return is_late ? Status(fail(Errc::kDeadlineExceeded)) : Status();
}

bool Hashes::wants_compactions() const {
  return options_.of_each_compaction || is_asked_for_compactions_ ||
         parts_.flush.db_size().in_use <= options_.large_db_bytes;
}

void Hashes::hash_compaction(HashCompaction job) {
  auto slice = [this, job = std::move(job),
                hash = std::unique_ptr<mvcc::KeySpaceHash>()]() mutable {
    if (!hash && !wants_compactions()) {
      parts_.inboxes.apply.push(CompactionHashed{job.revision, {}});
      return true;
    }
    if (!hash) {
      hash = std::make_unique<mvcc::KeySpaceHash>(
          mvcc::KeySpaceHash::of_compaction(std::move(job.view), job.revision, job.previous));
    }
    const auto outcome = go_on_with(*hash, parts_);
    if (!outcome && !stopping_) return false;
    CompactionHashed hashed{job.revision, {}};
    if (outcome && !*outcome) {
      parts_.logger.warn("failed to hash a compaction",
                         {{"compact-revision", job.revision}, base::LogField(outcome->error())});
    }
    if (outcome && *outcome) {
      const mvcc::HashKv& result = **outcome;
      parts_.logger.info("storing new hash", {{"hash", result.hash},
                                              {"revision", result.revision},
                                              {"compact-revision", result.compact_revision}});
      compaction_hashes_.store(result);
      hashed.hash = result.hash;
    }
    parts_.inboxes.apply.push(hashed);
    return true;
  };
  queue_.add(std::move(slice), kHashPause);
}

}  // namespace etcd::node
