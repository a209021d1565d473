// StateMachine: the replicated state. Committed entries go in, one after the other; replies,
// changes for the db and news for the node come out.
//
// Owned by the apply stage; everything but Flush::write_to() and what a ReadView gives is called on
// it. Pure: no threads, clocks, sockets or random sources; no call blocks. (Reads of old revisions
// may touch pages of the db that the system has to fetch.)
//
// Invariants:
// - flushed index <= applied index; applied() moves by exactly one for each new entry, also for one
//   whose request fails.
// - log_position().index <= applied(): raft counts on from the snapshot or the log that it has. The
//   state may be ahead of that, for the db of a Go member may be. Entries in between are passed
//   over; raft alone hears of the membership changes among them. Otherwise the two are equal.
// - A Flush holds the state of all buckets as of one applied index together with that index, its
//   term and the configuration: written in one transaction, they are on disk all or not at all.
// - Two members at one applied index have the same bytes in every bucket, however often each was
//   flushed or restarted. (But each compacts in its own time.)
// - raft's configuration, conf_state(), comes from the log and its snapshots. The db lists the same
//   members, and perhaps some that etcd 3.5 has left there after their removal: these do not vote.
//
// Unlike etcd, entries at or below the db's consistent index change nothing at all, not even the
// membership in memory: it is loaded from the same transaction as that index. The one exception is
// take_members().
#pragma once

#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "apply/accesses.h"
#include "apply/changed_member.h"
#include "apply/cluster_lines.h"
#include "apply/delta.h"
#include "apply/flush.h"
#include "apply/legacy_request.h"
#include "apply/operation_counts.h"
#include "apply/request.h"
#include "apply/response.h"
#include "apply/space_quota.h"
#include "auth/store.h"
#include "base/bytes.h"
#include "base/ids.h"
#include "base/result.h"
#include "bolt/read_tx.h"
#include "bolt/write_batch.h"
#include "cluster/cluster.h"
#include "cluster/v2_store.h"
#include "lease/lessor.h"
#include "mvcc/store.h"
#include "raft/types.h"

namespace etcd::apply {

struct Options {
  ClusterId cluster = {};
  MemberId member = {};  // this one
  std::int64_t quota_bytes =
      0;  // of the db file; 0 or less: none (the configuration's 0 means 2 GiB: resolve it before)
  bool manual_space_alarm = false;  // see SpaceQuota
  std::size_t max_learners = 1;
  lease::LessorOptions lease = {};
  bool persist_checkpoints = false;  // the LeaseCheckpointPersist gate; from cluster version 3.6 on they always are
  mvcc::StoreOptions store = {};
  base::Logger* logger = &base::null_logger();  // for changes of members, versions, users and roles
};

struct ApplyOptions {
  bool wants_reply = false;  // somebody waits for it here: else responses are not built and ranges not run
  std::int64_t now_ns = 0;   // monotonic; only for the expiry of leases, which is not replicated
  // gRPC cannot send more. The request is applied all the same, and gets kResponseTooLarge.
  std::size_t max_response_bytes = std::numeric_limits<std::int32_t>::max();
};

// The outcome of a request, for the one who proposed it here.
struct Reply {
  Result<base::Rope> response;  // the encoded response message, header included
};

// The outcome of a conf change.
struct ConfChangeOutcome {
  // To be applied to raft: the change itself, or, if it was refused, the same with node 0, which changes nothing.
  raft::ConfChange change;
  Status status;
  bool removed_self = false;   // this member is no longer part of the cluster: stop after a delay
  // This is empty if the change was refused, or if the state already had it.
  std::optional<ChangedMember> changed;
};

// What an entry brought about besides changed state.
struct Applied {
  std::optional<Reply> reply;  // if wanted or refused, and only for an entry that was not applied before
  std::unique_ptr<ConfChangeOutcome> conf_change;
  std::string_view operation;  // etcd's name of the request that was executed ("Put"); empty: none was
  bool succeeded = false;      // that request; a compaction that comes too late counts as a success
  // Describes a request of version 2, see apply/legacy_request.h; empty: none.
  std::string dropped_request;
  bool has_skipped_write = false;  // That request was a client's, and has had no effect here.
  bool first_of_term = false;  // the leader's empty entry: a new leader may now serve reads, and promote the lessor
  // The db is over its quota and no alarm says so yet: propose one for this member. The reply, if one is wanted, waits
  // until that is applied.
  bool raise_no_space = false;
  bool cluster_version_lowered =
      false;  // take a disk snapshot, so that the WAL holds no newer entries (a downgrade is under way)
};

class StateMachine {
 public:
  // Loads the state as of the db's consistent index. Errors: kUnsupported if the db needs what this
  // program can't do (a storage version of another minor than 3.5, 3.6 or 3.7, a cluster version
  // above the server's); kCorrupt, kIo. `index`: see mvcc::Store::open().
  static Result<std::unique_ptr<StateMachine>> open(const bolt::ReadTx& db, const Options& options,
                                                    mvcc::IndexFileReader* index = nullptr);
  StateMachine(const StateMachine&) = delete;
  StateMachine& operator=(const StateMachine&) = delete;

  // Entries.

  // Applies the entry behind log_position(), or passes over it if it is not above applied(). One
  // that came before changes nothing; a gap is a broken invariant. An error means that this program
  // can't apply the entry (kUnsupported: an unknown request; kCorrupt: malformed, or a record of
  // the db that it needs is damaged). The process must stop without publishing or flushing the
  // state, since the other members have applied the entry.
  Result<Applied> apply(const raft::Entry& entry, const ApplyOptions& options);

  // Returns whether the last error of apply() was caused by the db, and not by the entry.
  bool has_met_damage() const { return has_met_damage_; }

  LogIndex applied() const { return state_.applied; }
  Term applied_term() const { return state_.term; }
  // The last entry that was given to apply(), or the snapshot that the log begins with.
  const raft::SnapshotMetadata& log_position() const { return position_; }
  bool is_ahead_of_log() const { return position_.index < state_.applied; }
  // raft's configuration as of log_position(), empty before the first conf change.
  const raft::ConfState& conf_state() const { return position_.conf_state; }
  // The next entry is the one behind `position`, which is not above applied() (CHECK). Before the
  // first call it is position_of_db().
  void continue_log_at(raft::SnapshotMetadata position);
  // applied(), with the members that the db lists.
  raft::SnapshotMetadata position_of_db() const;
  // True in a cluster of etcd 3.5 or 3.4. These trust their v2 store, and their db may lack
  // promotions, removals and URLs.
  bool has_unreliable_members() const;
  // Replaces the members by those of the v2 store at log_position(). The entries up to applied()
  // then change the members, too.
  void take_members(cluster::V2Store store);

  // Readers.

  // Makes everything applied so far visible to readers (once a batch), and returns the view.
  mvcc::ReadViewRef publish();
  // Where other threads get the newest view. Lives as long as the StateMachine, across installed snapshots.
  mvcc::ViewPublisher& views() { return views_; }
  // Membership, alarms, versions; the same object until one of them changes.
  std::shared_ptr<const cluster::View> cluster_view() { return state_.cluster.view(); }
  // Users, roles and what they permit; the same object until one of them changes. To be shown to readers before the keys
  // of the same batch are: see auth/view_cell.h.
  const std::shared_ptr<const auth::View>& auth_view() { return state_.auth.view(); }
  // What happened to tokens since the last call.
  std::vector<auth::TokenEvent> take_token_events() { return state_.auth.take_token_events(); }

  // Operations on the key space since the last call.
  OperationCounts take_counts() { return std::exchange(counts_, {}); }

  // The db.

  // True if the db lacks something of the state that the next take_flush() would hold.
  bool needs_flush() const;
  // Bytes of changes that wait for a flush, or for the one under way: refuse proposals above a limit.
  std::size_t unflushed_bytes() const;
  // Cuts off everything that was applied since the last cut. The flush stage writes it
  // (Flush::write_to, then commit) and gives it back to flushed(). At most one at a time (CHECK).
  // `max_places`: see mvcc::Store::take_flush().
  Flush take_flush(std::size_t max_places = SIZE_MAX);
  // `flush` is committed and durable; `db` was begun after that. Lets go of what was kept in memory for it.
  Status flushed(Flush flush, const bolt::ReadTx& db, const DbSize& size);
  // What was applied since the last call, or since the last cut if that came later. Publishes it.
  Delta take_delta();
  bool has_delta() const { return state_.applied != delta_begin_.index; }
  // The same content in another file (Defragment): `db` holds exactly what was flushed last. May come while a flush is
  // under way.
  Status move_to(const bolt::ReadTx& db, const DbSize& size);
  // The size of the db's file, as of the last of the two above.
  const DbSize& db_size() const { return state_.db_size; }
  // A leader's snapshot brings another state, see apply/snapshot.h. load() reads it from `db`, for
  // 0.4 s a million keys: on any thread, while this one goes on. take_over() makes it this one's;
  // it is not published yet. What is left of the state before takes long to free as well: it is the
  // caller's. No flush may be under way (CHECK). continue_log_at() comes next.
  struct State;
  using StatePtr = std::unique_ptr<State>;
  Result<StatePtr> load(const bolt::ReadTx& db);
  StatePtr take_over(StatePtr state);
  // The version of the db's format as the next flush stores it; see docs/internals/formats.md.
  // From 3.6 on it is stored at all.
  void set_storage_version(const cluster::Version& version);
  const std::optional<cluster::Version>& storage_version() const { return state_.storage_version; }

  // Goes on with work that needs no entry (compaction): at most about `max_keys` keys of it. True
  // if more is left. `limit`: see mvcc::Store::step_compaction().
  bool step_background(std::size_t max_keys, Revision limit = mvcc::kNeverDropped) {
    return state_.store->step_compaction(max_keys, limit);
  }

  // Parts, for the primary's duties and for questions.

  lease::Lessor& lessor() { return state_.lessor; }
  const lease::Lessor& lessor() const { return state_.lessor; }
  const auth::Store& auth() const { return state_.auth; }
  const cluster::Cluster& cluster() const { return state_.cluster; }
  mvcc::Store& store() { return *state_.store; }
  const mvcc::Store& store() const { return *state_.store; }

  // All that a snapshot replaces; not for users.
  struct State {
    LogIndex applied;
    Term term;
    std::optional<cluster::Version> storage_version;
    lease::Lessor lessor;
    auth::Store auth;
    std::unique_ptr<mvcc::Store> store;
    cluster::Cluster cluster;
    bolt::WriteBatch changes;  // of the buckets that are not the store's, since the last cut
    DbSize db_size;
    // Set by take_members(): the members, also removed ones, that the db had known before.
    std::optional<std::set<MemberId>> ids_in_db;
    std::set<MemberId> uncounted_learners;  // see max_learners()
  };

 private:
  // The entry at work.
  struct Call {
    const ApplyOptions& options;
    ResponseHeader header;  // its revision is filled in when the response is made
    auth::Who who;
    LogIndex index;
    Applied& applied;
  };

  // Where the next delta begins. `others`: how many of the changes for the next cut are before it.
  // `bytes`: the same of the key space.
  struct DeltaBegin {
    LogIndex index;
    Revision revision;
    std::size_t others = 0;
    std::size_t bytes = 0;
  };

  explicit StateMachine(const Options& options) : options_(options) {}
  ClusterLines cluster_lines() const {
    return ClusterLines(*options_.logger, options_.cluster, options_.member);
  }
  static Result<State> read_state(const bolt::ReadTx& db, const Options& options,
                                  mvcc::ViewPublisher& views, base::Logger& logger,
                                  mvcc::IndexFileReader* index = nullptr);

  void begin_delta(std::size_t others);
  void note_revision_of_others();
  Result<Applied> apply_normal(const raft::Entry& entry, const ApplyOptions& options);
  Result<Applied> apply_legacy(const LegacyRequest& request, bool is_new);
  Result<Applied> pass_over(const raft::Entry& entry);
  void set_cluster_version(std::string_view text, Applied& applied);
  Status set_attributes(const ClusterMemberAttrSetRequest& request);
  std::size_t max_learners(MemberId added) const;
  void note_update(const cluster::Member& member);
  Result<Applied> apply_conf_change(const raft::Entry& entry);
  Status change_membership(const raft::ConfChange& change, ConfChangeOutcome& outcome);
  Status recall(const raft::ConfChange& change) const;
  Status check_applicable(const AnyRequest& request) const;
  Status check_alarms(const AnyRequest& request, std::int64_t cost) const;
  Status check_permissions(const AnyRequest& request, const auth::Who& who);
  Result<base::Rope> execute_within_limits(const AnyRequest& request, const Call& call);

  Result<base::Rope> execute(std::monostate, const Call& call);
  Result<base::Rope> execute(const RangeRequest& request, const Call& call);
  Result<base::Rope> execute(const PutRequest& request, const Call& call);
  Result<base::Rope> execute(const DeleteRangeRequest& request, const Call& call);
  Result<base::Rope> execute(const TxnRequest& request, const Call& call);
  Result<base::Rope> execute(const CompactionRequest& request, const Call& call);
  Result<base::Rope> execute(const LeaseGrantRequest& request, const Call& call);
  Result<base::Rope> execute(const LeaseRevokeRequest& request, const Call& call);
  Result<base::Rope> execute(const LeaseCheckpointRequest& request, const Call& call);
  Result<base::Rope> execute(const AlarmRequest& request, const Call& call);
  Result<base::Rope> execute(const ClusterVersionSetRequest& request, const Call& call);
  Result<base::Rope> execute(const ClusterMemberAttrSetRequest& request, const Call& call);
  Result<base::Rope> execute(const DowngradeInfoSetRequest& request, const Call& call);
  Result<base::Rope> execute(const DowngradeVersionTestRequest& request, const Call& call);
  Result<base::Rope> execute(const auth::Request& request, const Call& call);
  ResponseHeader header_now(const Call& call) const;

  Options options_;
  mvcc::ViewPublisher views_;  // outlives the store
  State state_;
  raft::SnapshotMetadata position_;
  LogIndex cut_;  // applied() at the last take_flush()
  DeltaBegin delta_begin_;
  std::vector<Revision> revisions_of_others_;  // The next delta gets them.
  bool has_met_damage_ = false;
  bool flushing_ = false;
  bool storage_version_changed_ = false;  // since the last cut
  std::size_t flushing_bytes_ = 0;        // of the other buckets, in the flush under way
  OperationCounts counts_;                // take_counts() has not told of yet
  Accesses accesses_;                     // of the request at work; kept for its memory
};

}  // namespace etcd::apply
