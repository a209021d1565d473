#include "node/containment.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <optional>
#include <utility>

#include "bolt/check.h"
#include "mvcc/hash.h"
#include "node/peers/hash_kv_page.h"

namespace etcd::node {

namespace {

constexpr std::chrono::seconds kPeerHashTimeout{10};

// Walks the keys that exist at `at` and were last written at `written_by` or before.
class KeysWrittenBy {
 public:
  KeysWrittenBy(const mvcc::ReadView& view, Revision at, Revision written_by)
      : cursor_(view.index().seek("", at)), at_(at), written_by_(written_by) {
    settle();
  }

  bool valid() const { return cursor_.valid(); }
  std::string_view key() { return cursor_.key(); }
  bool has_record_of(KeysWrittenBy& other) {
    return key() == other.key() && state_->modified == other.state_->modified &&
           state_->sum == other.state_->sum;
  }
  void next() {
    cursor_.next();
    settle();
  }

 private:
  // The record that bumps a revision has an empty key.
  void settle() {
    for (; cursor_.valid(); cursor_.next()) {
      state_ = cursor_.history().state(at_);
      if (state_ && state_->modified.main <= written_by_ && !key().empty()) return;
    }
  }

  mvcc::IndexCursor cursor_;
  Revision at_;
  Revision written_by_;
  std::optional<mvcc::KeyState> state_;
};

using HashDone = std::function<void(Result<HashKvResult>)>;

void ask_hash(const AskPeer& ask, const std::string& url, std::string request, HashDone done) {
  ask({.urls = {url},
       .target = kHashKvPath,
       .body = std::move(request),
       .timeout = kPeerHashTimeout},
      [done = std::move(done)](const Result<PeerResponse>& response) {
        if (!response) return done(fail(response.error()));
        done(read_hash_kv_answer(response->status, response->body));
      });
}

}  // namespace

Containment compare_histories(const mvcc::ReadView& earlier, const mvcc::ReadView& later) {
  using enum Containment;
  const Revision revision = earlier.revision();
  if (later.revision() < revision) return kRefuted;
  KeysWrittenBy before(earlier, revision, revision);
  KeysWrittenBy after(later, std::max(revision, later.compact_revision()), revision);
  bool lacks_keys = false;
  for (; after.valid(); after.next(), before.next()) {
    for (; before.valid() && before.key() < after.key(); before.next()) lacks_keys = true;
    if (!before.valid() || !before.has_record_of(after)) return kRefuted;
  }
  if (!lacks_keys && !before.valid()) return kProven;
  return later.compact_revision() > revision ? kUnknown : kRefuted;
}

void ask_containment(const AskPeer& ask, const std::string& url, const HashKvResult& own,
                     std::function<void(Containment)> done) {
  using enum Containment;
  // The hash that the peer has stored at that compaction covers records which this member lacks.
  const bool is_compacted = own.hash_revision == own.compact_revision;
  ask_hash(ask, url, (is_compacted ? computed_hash_kv_request : hash_kv_request)(own.hash_revision),
           [ask, url, own, done = std::move(done)](const Result<HashKvResult>& theirs) {
             if (!theirs)
               return done(theirs.error().code == Errc::kFutureRevision ? kRefuted : kUnknown);
             const Revision compacted = theirs->compact_revision;
             if (compacted == own.compact_revision)
               return done(own.agrees_with(*theirs) ? kProven : kRefuted);
             // The peer has compacted less than this member, unless its answer is the hash that it
             // has stored at a compaction: that one names the compaction before. The revision below
             // shows which.
             const Revision below(own.compact_revision.value - 1);
             if (compacted >= below || below < Revision(1)) return done(kUnknown);
             ask_hash(ask, url, hash_kv_request(below), [done](const Result<HashKvResult>& older) {
               done(older ? kRefuted : kUnknown);
             });
           });
}

Result<SoundDb> SoundDb::open(base::FileSystem& files, const std::string& path,
                              const bolt::Options& options) {
  TRY_ASSIGN(const bolt::CheckReport report, bolt::check_file(files, path));
  if (!report.faults.empty()) return fail(Errc::kCorrupt, path + ": " + report.faults.front());
  SoundDb sound;
  TRY_ASSIGN(sound.db, bolt::Db::open_existing(files, path, options));
  TRY_ASSIGN(sound.machine, apply::StateMachine::open(sound.db->begin_read(), {}));
  return sound;
}

Result<HashKvResult> SoundDb::hash() {
  machine->publish();
  TRY_ASSIGN(auto hashing, mvcc::KeySpaceHash::begin(machine->views().acquire(), Revision(0)));
  for (bool is_done = false; !is_done;) {
    TRY_ASSIGN(is_done, hashing.step(std::numeric_limits<std::size_t>::max()));
  }
  const mvcc::HashKv result = hashing.result();
  return HashKvResult{result.hash, result.compact_revision, result.revision,
                      result.current_revision, result.other_hash};
}

}  // namespace etcd::node
