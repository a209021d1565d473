#include "proxy/shared_watches.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <list>

#include "base/rng.h"
#include "client/encoding.h"

namespace etcd::proxy {
namespace {

// Records what a watcher gets.
struct Recorder : SharedWatches::Watcher {
  explicit Recorder(std::int64_t start) : first(start) { next_revision = start; }

  void on_created(const client::WatchResponse& response) override {
    if (first == 0) first = response.header.revision + 1;
    if (response.canceled) outcome = "refused";
  }
  void on_events(const EventBatch& batch, std::int64_t first_revision) override {
    for (const WatchMessage& message : batch) {
      for (const auto& event : message.events) {
        if (event.revision >= first_revision) revisions.push_back(event.revision);
      }
    }
  }
  void on_notification(const client::ResponseHeader&) override {}
  void on_progress(const client::ResponseHeader& header) override { progress = header.revision; }
  void on_canceled(const client::WatchResponse&) override { outcome = "compacted"; }
  void on_failure(const rpc::GrpcStatus& status) override { outcome = name_of(status.code); }

  std::int64_t first;
  std::vector<std::int64_t> revisions;
  std::int64_t progress = 0;
  std::string outcome;
};

// Simulates a member with one key. Its streams send a response only when the test steps them.
class SharedWatchesTest : public ::testing::Test {
 protected:
  struct FakeStream {
    std::int64_t start = 0;
    std::int64_t next = 0;
    UpstreamCall::Events events;
    bool is_created = false;
    bool owes_progress = false;
    bool is_held = false;
  };
  struct Handle : SharedWatches::Stream {
    void request_progress() override { stream->owes_progress = true; }
    void hold_responses(bool is_held) override { stream->is_held = is_held; }
    std::shared_ptr<FakeStream> stream = std::make_shared<FakeStream>();
  };
  using Revisions = std::vector<std::int64_t>;

  ~SharedWatchesTest() override { remove_all(); }

  Recorder& watch(std::int64_t start, const WatchKey& key = {"k"}) {
    shared_.add(key, recorders_.emplace_back(start));
    return recorders_.back();
  }
  void remove_all() {
    for (Recorder& recorder : recorders_) shared_.remove(recorder);
    recorders_.clear();
  }
  void write() { history_.push_back(++revision_); }
  std::vector<std::shared_ptr<FakeStream>> streams() {
    std::erase_if(streams_, [](const auto& stream) { return stream.expired(); });
    return {streams_.begin(), streams_.end()};
  }
  bool has_started(const FakeStream& stream) const {
    return stream.start <= (is_go_member_ ? revision_ : revision_ + 1);
  }
  // Sends the stream's next response, and returns false if there is none.
  bool step(FakeStream& stream, std::size_t max_events = 100) {
    if (stream.is_held) return false;
    client::WatchResponse response;
    response.header.revision = revision_;
    auto event = std::ranges::lower_bound(history_, stream.next);
    if (!std::exchange(stream.is_created, true)) {
      response.created = true;
      response.canceled = refuses_;
      if (stream.next == 0) stream.next = revision_ + 1;
    } else if (stream.next < compacted_) {
      response.canceled = true;
      response.compact_revision = compacted_;
    } else if (event != history_.end()) {
      for (; event != history_.end() && response.events.size() < max_events; ++event)
        response.events.emplace_back().kv.mod_revision = *event;
      stream.next = response.events.back().kv.mod_revision + 1;
    } else if (std::exchange(stream.owes_progress, false) && has_started(stream)) {
      response.watch_id = kNoWatchId;
    } else {
      return false;
    }
    stream.events.on_message(base::SharedBytes(client::encode(response)));
    return true;
  }
  void settle() {
    for (bool is_busy = true; std::exchange(is_busy, false);) {
      for (const auto& stream : streams()) is_busy |= step(*stream);
    }
  }
  void end_streams(const UpstreamCall::End& end = {.status = {}, .is_interruption = true}) {
    for (const auto& stream : streams()) stream->events.on_end(end);
  }
  void compact_after_writes_of_other_keys() {
    revision_ += 10;
    compacted_ = revision_;
    for (const auto& stream : streams()) stream->next = revision_ + 1;
  }

  std::int64_t revision_ = 1;
  std::int64_t compacted_ = 0;
  Revisions history_;
  bool refuses_ = false;
  bool is_go_member_ = false;
  std::vector<std::weak_ptr<FakeStream>> streams_;
  base::Metrics metrics_;
  SharedWatches shared_{
      [this](const SharedWatches::OpenRequest& request, UpstreamCall::Events events) {
        auto handle = std::make_unique<Handle>();
        handle->stream->start = handle->stream->next = request.start_revision;
        handle->stream->events = std::move(events);
        streams_.push_back(handle->stream);
        return handle;
      },
      metrics_};
  std::list<Recorder> recorders_;
};

TEST_F(SharedWatchesTest, DeliversEachEventOnceAndEndsUpWithOneSource) {
  for (std::uint64_t seed = 1; seed <= 100; ++seed) {
    base::Rng rng(seed);
    revision_ = 1;
    history_.clear();
    for (int i = 0; i < 200; ++i) {
      const auto open = streams();
      const std::uint64_t choice = rng.below(10);
      if (choice < 2) {
        write();
      } else if (choice < 4 || open.empty()) {
        watch(static_cast<std::int64_t>(rng.below(static_cast<std::uint64_t>(revision_) + 4)));
      } else if (choice == 4) {
        open[rng.below(open.size())]->events.on_end({.status = {}, .is_interruption = true});
      } else {
        step(*open[rng.below(open.size())], 1 + rng.below(5));
      }
    }
    for (int i = 0; i < 4; ++i) {
      write();
      settle();
    }
    EXPECT_EQ(shared_.sources(), 1U) << seed;
    for (const Recorder& recorder : recorders_) {
      const Revisions expected(std::ranges::lower_bound(history_, recorder.first), history_.end());
      EXPECT_EQ(recorder.revisions, expected) << seed;
    }
    remove_all();
    EXPECT_TRUE(streams().empty());
  }
}

TEST_F(SharedWatchesTest, DoesNotDelayAWatcherWithTheHistoryOfAnother) {
  for (int i = 0; i < 10; ++i) write();
  watch(2);
  step(*streams().at(0));
  const Recorder& current = watch(0);
  step(*streams().at(1));
  write();
  step(*streams().at(1));
  EXPECT_EQ(current.revisions, Revisions{12});
}

TEST_F(SharedWatchesTest, CancelsOnlyTheWatchersThatNeedCompactedRevisions) {
  const Recorder& old = watch(0);
  settle();
  compact_after_writes_of_other_keys();
  const Recorder& recent = watch(0);
  settle();
  ASSERT_EQ(shared_.sources(), 1U);
  end_streams();
  write();
  settle();
  EXPECT_EQ(old.outcome, "compacted");
  EXPECT_EQ(recent.revisions, Revisions{revision_});
}

TEST_F(SharedWatchesTest, ResumesAQuietWatchThatWasRefreshed) {
  const Recorder& quiet = watch(0);
  settle();
  compact_after_writes_of_other_keys();
  shared_.refresh(1);
  settle();
  end_streams();
  write();
  settle();
  EXPECT_EQ(quiet.revisions, Revisions{revision_});
  EXPECT_EQ(quiet.progress, 0);
}

TEST_F(SharedWatchesTest, ReportsACompactedStartRevisionDespiteAnOlderSource) {
  watch(0);
  settle();
  compact_after_writes_of_other_keys();
  const Recorder& late = watch(5);
  settle();
  EXPECT_EQ(late.outcome, "compacted");
}

TEST_F(SharedWatchesTest, ChecksEachNewWatcherAndBreaksTheStreamsOfThoseThatCannotResume) {
  const Recorder& old = watch(0);
  settle();
  refuses_ = true;
  const Recorder& recent = watch(0);
  settle();
  EXPECT_EQ(recent.outcome, "refused");
  EXPECT_EQ(old.outcome, "");
  end_streams();
  settle();
  EXPECT_EQ(old.outcome, "Unavailable");
}

TEST_F(SharedWatchesTest, PassesAMembersErrorToAllWatchers) {
  const Recorder& one = watch(0);
  const Recorder& two = watch(0);
  settle();
  end_streams({{rpc::GrpcCode::kResourceExhausted, "too large"}});
  EXPECT_EQ(one.outcome, "ResourceExhausted");
  EXPECT_EQ(two.outcome, "ResourceExhausted");
  EXPECT_EQ(shared_.sources(), 0U);
}

TEST_F(SharedWatchesTest, IgnoresProgressThatWasRequestedEarlier) {
  Recorder& recorder = watch(0);
  settle();
  shared_.refresh(1);
  shared_.request_progress(recorder);
  step(*streams().at(0));
  EXPECT_EQ(recorder.progress, 0);
  ++revision_;
  settle();
  EXPECT_EQ(recorder.progress, revision_);
}

TEST_F(SharedWatchesTest, GetsProgressFromAQuietGoMemberAfterResuming) {
  is_go_member_ = true;
  Recorder& recorder = watch(0);
  settle();
  write();
  settle();
  end_streams();
  settle();
  shared_.request_progress(recorder);
  settle();
  ASSERT_EQ(recorder.progress, 0);
  shared_.retry_progress(recorder);
  settle();
  EXPECT_EQ(recorder.progress, revision_);
  EXPECT_EQ(recorder.revisions, Revisions{revision_});
}

TEST_F(SharedWatchesTest, DeliversNoPartOfAnInterruptedResponse) {
  const Recorder& recorder = watch(0);
  settle();
  write();
  client::WatchResponse fragment;
  fragment.fragment = true;
  fragment.events.emplace_back().kv.mod_revision = revision_;
  streams().at(0)->events.on_message(base::SharedBytes(client::encode(fragment)));
  end_streams();
  settle();
  EXPECT_EQ(recorder.revisions, Revisions{revision_});
}

TEST_F(SharedWatchesTest, KeepsUsersApart) {
  watch(0, {"k", {.token = "one"}});
  watch(0, {"k", {.token = "two"}});
  settle();
  EXPECT_EQ(shared_.sources(), 2U);
}

TEST_F(SharedWatchesTest, FeedsNoOtherWatcherFromAHeldSource) {
  Recorder& slow = watch(0);
  settle();
  shared_.pause(slow);
  const Recorder& other = watch(0);
  settle();
  write();
  settle();
  EXPECT_EQ(other.revisions, Revisions{revision_});
  EXPECT_TRUE(slow.revisions.empty());
  refuses_ = true;
  shared_.resume({"k"}, slow);
  settle();
  EXPECT_EQ(slow.revisions, Revisions{revision_});
  EXPECT_EQ(shared_.sources(), 1U);
}

}  // namespace
}  // namespace etcd::proxy
