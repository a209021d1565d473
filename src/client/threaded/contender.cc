#include "client/threaded/contender.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <utility>

#include "client/deletion_watch.h"
#include "client/threaded/handles.h"
#include "client/threaded/loop_request.h"
#include "client/threaded/promise.h"

namespace etcd::client::detail {

namespace {

constexpr const char* kKeyWasDeleted = "the key was deleted, or its lease was revoked";

// A key that a contender has left behind would block the lock for as long as the session lasts.
// Either its deletion has failed, or its creation got no response, and a member that was paused may
// still execute that. The sweeper looks for such keys at growing intervals, and deletes them.
//
// A session has at most one sweeper for each lock, which finds all its keys with one read.
class KeySweeper final : public Activity {
 public:
  // All keys of the session for this lock begin with `stem`, also those that are in use.
  KeySweeper(Runtime& runtime, std::string stem, std::shared_ptr<Tenure> session)
      : Activity(runtime), stem_(std::move(stem)), session_(std::move(session)) {}
  ~KeySweeper() override { session_->sweepers().erase(stem_); }

  static void sweep(Runtime& runtime, const std::shared_ptr<Tenure>& session,
                    const std::string& stem, const std::string& key, bool may_appear_late) {
    std::weak_ptr<Activity>& known = session->sweepers()[stem];
    auto sweeper = std::static_pointer_cast<KeySweeper>(known.lock());
    if (!sweeper) {
      known = sweeper = std::make_shared<KeySweeper>(runtime, stem, session);
      runtime.launch(sweeper);
    }
    sweeper->add(key, may_appear_late);
  }

  void begin() override {
    session_end_ = session_->subscribe(remote(*this).poster(&KeySweeper::cancel));
  }

 private:
  static constexpr std::chrono::milliseconds kMaxInterval = std::chrono::seconds(10);

  // A read in flight is canceled, because it may be older than the key.
  void add(const std::string& key, bool may_appear_late) {
    may_appear_late_[key] = may_appear_late;
    request_.cancel();
    interval_ = kRetryBackoff;
    start(timer_, interval_);
  }

  void look() {
    RangeRequest request = op::get(Keys::prefix(stem_));
    request.keys_only = true;
    request_.send(request, Retry::kUntilAnswered, [this](const Result<RangeResponse>& found) {
      if (!found) return look_later();
      for (const KeyValue& kv : found->kvs) {
        if (may_appear_late_.contains(kv.key)) return remove(kv.key);
      }
      std::erase_if(may_appear_late_, [](const auto& entry) { return !entry.second; });
      if (may_appear_late_.empty()) return retire();
      look_later();
    });
  }

  void remove(const std::string& key) {
    may_appear_late_[key] = false;
    request_.send(op::del(key), Retry::kUntilAnswered,
                  [this](const Result<DeleteRangeResponse>& deleted) {
                    if (!deleted) return look_later();
                    look();
                  });
  }

  void look_later() {
    interval_ = std::min(interval_ * 2, kMaxInterval);
    start(timer_, interval_);
  }

  const std::string stem_;
  const std::shared_ptr<Tenure> session_;
  std::map<std::string, bool> may_appear_late_;  // It has an entry for each key to delete.
  Tenure::Subscription session_end_;
  std::chrono::milliseconds interval_ = kRetryBackoff;
  rpc::Timer timer_{[this] { look(); }};
  LoopRequest request_{runtime_};
};

class Contender final : public Activity {
 public:
  Contender(Runtime& runtime, Promise<Lock> promise, const Session& session, Bid bid)
      : Activity(runtime),
        promise_(std::move(promise)),
        bid_(std::move(bid)),
        session_(session.handle()),
        session_tenure_(session.handle()->tenure->shared_from_this()),
        lease_(session.lease()),
        ttl_(session.ttl()) {}
  ~Contender() override {
    if (tenure_) tenure_->abandon("the client is closed");
  }

  void begin() override {
    session_end_ = session_tenure_->subscribe(remote(*this).poster(&Contender::on_session_end));
    if (bid_.timeout) start(deadline_, *bid_.timeout);
    create_key();
  }

  // A creation in flight is not canceled: only its response shows whether there is a key.
  void cancel() override {
    if (step_ == Step::kQueued) delete_key();
  }

 private:
  enum class Step : std::uint8_t { kCreating, kQueued, kOwner, kDeleting };

  std::string key_stem() const {
    char lease[16];
    char* const end = std::to_chars(lease, lease + sizeof lease, std::uint64_t(lease_), 16).ptr;
    return bid_.prefix + std::string(lease, end) + "-";
  }

  RangeRequest newest_keys(std::int64_t count) const {
    RangeRequest request = op::get(Keys::prefix(bid_.prefix));
    request.sort_target = SortTarget::kCreate;
    request.sort_order = SortOrder::kDescend;
    request.keys_only = true;
    request.limit = count;
    return request;
  }

  void create_key() {
    if (session_tenure_->loss()) return on_session_end();
    if (promise_.is_finished()) return retire();
    step_ = Step::kCreating;
    key_ = key_stem() + std::to_string(session_tenure_->next_serial());
    Txn txn;
    if (!bid_.waits) txn.when(create_revision_of(Keys::prefix(bid_.prefix)) == 0);
    txn.then(op::put(key_, bid_.value, lease_), newest_keys(2));
    // If the member hangs after it has created the key, all other contenders wait for this one.
    const Retry retry = bid_.waits ? Retry::kByCaller : Retry::kIfSafe;
    request_.send(txn.request(), retry, [this](const Result<TxnResponse>& response) {
      if (!response) return on_creation_failed(response.error());
      on_created(*response);
    });
  }

  void on_created(const TxnResponse& response) {
    if (!response.succeeded) return fail(errors::locked());
    step_ = Step::kQueued;
    created_ = response.header.revision;
    if (promise_.is_finished()) return delete_key();
    own_key_watch_.emplace(runtime_.client(), key_, created_, [this] { on_key_deleted(); });
    take_turn(response);
  }

  void on_creation_failed(const Error& error) {
    if (error.kind() == ErrorKind::kLeaseNotFound) {
      session_tenure_->lose("the lease was revoked or has expired");
      return on_session_end();
    }
    if (!error.is_outcome_unknown()) return fail(error);
    may_appear_late_ = errors::is_transient(error);
    if (!may_appear_late_ || !bid_.waits) promise_.fail(error);
    delete_key();
  }

  // The last operation of `response` has read the newest keys, down from the own one.
  void take_turn(const TxnResponse& response) {
    if (response.responses.empty() || !response.responses.back().response_range)
      return give_up(errors::malformed());
    const std::vector<KeyValue>& kvs = response.responses.back().response_range->kvs;
    if (kvs.empty() || kvs[0].key != key_) return give_up(errors::malformed());
    if (kvs.size() == 1) return become_owner();
    predecessor_watch_.emplace(
        runtime_.client(), kvs[1].key, kvs[1].create_revision, [this] { read_queue(); },
        response.header.revision);
    // If the member of the watch hangs, this contender must not block all others forever.
    start(recheck_, ttl_);
  }

  void read_queue() {
    recheck_.cancel();
    RangeRequest queue = newest_keys(2);
    queue.max_create_revision = created_;
    Txn txn;
    txn.when(create_revision_of(key_) == created_).then(std::move(queue));
    request_.send(txn.request(), Retry::kUntilAnswered, [this](const Result<TxnResponse>& read) {
      if (!read) return give_up(read.error());
      if (!read->succeeded) return on_key_deleted();
      take_turn(*read);
    });
  }

  void become_owner() {
    auto session = session_.lock();
    if (!session || session_tenure_->loss()) return on_session_end();
    step_ = Step::kOwner;
    stop_waiting();
    deadline_.cancel();
    start(recheck_, ttl_);
    tenure_ = Tenure::of_lock(session_tenure_);
    tenure_end_ = tenure_->subscribe(remote(*this).poster(&Contender::release));
    promise_.finish(Lock(std::make_unique<LockHandle>(
        LockHandle{Session(std::move(session)), key_, created_, TenureOwner(tenure_)})));
  }

  // The owner's watch misses the loss of the key if its member hangs, or after a restore.
  void check_own_key() {
    RangeRequest request = op::get(key_);
    request.keys_only = true;
    request_.send(request, Retry::kUntilAnswered, [this](const Result<RangeResponse>& read) {
      if (read && (read->kvs.empty() || read->kvs[0].create_revision != created_))
        return on_key_deleted();
      start(recheck_, ttl_);
    });
  }

  void stop_waiting() {
    predecessor_watch_.reset();
    recheck_.cancel();
  }

  void release() {
    if (runtime_.request_timeout().count() > 0) start(deadline_, runtime_.request_timeout());
    delete_key();
  }

  void delete_key() {
    step_ = Step::kDeleting;
    stop_waiting();
    own_key_watch_.reset();
    request_.send(op::del(key_), Retry::kUntilAnswered,
                  [this](const Result<DeleteRangeResponse>& deleted) { on_deleted(deleted); });
  }

  void on_deleted(const Result<DeleteRangeResponse>& deleted) {
    const bool was_gone = deleted && deleted->deleted == 0 && !request_.was_retried();
    if (tenure_ && was_gone) return on_key_deleted();
    const bool may_appear_late = std::exchange(may_appear_late_, false);
    if (!deleted || (may_appear_late && deleted->deleted == 0))
      KeySweeper::sweep(runtime_, session_tenure_, key_stem(), key_, may_appear_late);
    if (tenure_) tenure_->settle(deleted ? Result<void>() : tl::unexpected(deleted.error()));
    if (!deleted) return fail(deleted.error());
    if (promise_.is_finished()) return retire();
    start(backoff_, kRetryBackoff);
  }

  void on_deadline() {
    const Error error = errors::timed_out(step_ == Step::kQueued
                                              ? "the lock has another owner"
                                              : runtime_.client().core().connections().trouble());
    if (tenure_) return tenure_->settle(tl::unexpected(error));
    give_up(error);
  }

  void on_key_deleted() {
    if (tenure_) tenure_->abandon(kKeyWasDeleted);
    fail(session_tenure_->loss().value_or(errors::lock_lost(kKeyWasDeleted)));
  }

  // The key disappears with the lease.
  void on_session_end() {
    const Error loss =
        session_tenure_->loss().value_or(errors::session_lost("the session was closed"));
    if (tenure_) tenure_->abandon(loss.reason);
    fail(loss);
  }

  void give_up(Error error) {
    promise_.fail(std::move(error));
    cancel();
  }

  // Unlike give_up(), this is for when there is no key to delete.
  void fail(Error error) {
    promise_.fail(std::move(error));
    retire();
  }

  Promise<Lock> promise_;
  const Bid bid_;
  // A call that still waits does not keep the session open.
  const std::weak_ptr<SessionHandle> session_;
  const std::shared_ptr<Tenure> session_tenure_;
  const std::int64_t lease_;
  const std::chrono::seconds ttl_;

  Step step_ = Step::kCreating;
  std::string key_;
  std::int64_t created_ = 0;
  bool may_appear_late_ = false;
  std::shared_ptr<Tenure> tenure_;  // It exists once the contender has become the owner.

  Tenure::Subscription session_end_;
  Tenure::Subscription tenure_end_;
  std::optional<DeletionWatch> own_key_watch_;
  std::optional<DeletionWatch> predecessor_watch_;
  rpc::Timer deadline_{[this] { on_deadline(); }};  // It limits the wait, and later the release.
  rpc::Timer recheck_{[this] { step_ == Step::kOwner ? check_own_key() : read_queue(); }};
  rpc::Timer backoff_{[this] { create_key(); }};
  LoopRequest request_{runtime_};
};

}  // namespace

Call<Lock> contend(const Session& session, Bid bid) {
  return launch<Lock, Contender>(session.client().handle()->runtime(), session, std::move(bid));
}

}  // namespace etcd::client::detail
