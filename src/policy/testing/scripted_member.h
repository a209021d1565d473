// ScriptedMember: the follower "one" of three voters. The test answers for "b" and "c".
//
// The log has the puts of "4" to "7" at those indexes, committed in term 2. Until run() is called,
// the database is empty.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "apply/testing/encode.h"
#include "base/testing/kept_lines.h"
#include "node/testing/single_node.h"
#include "policy/repair/db_intake.h"
#include "policy/repair/member_log.h"
#include "policy/repair/note.h"
#include "policy/running_member.h"

namespace etcd::policy::testing {

class ScriptedMember {
 public:
  ScriptedMember() {
    start.data_folder = paths.data;
    start.name = "one";
    start.initial_cluster = {{"one", {"http://one"}}, {"b", {"http://b"}}, {"c", {"http://c"}}};
    start.db.map_bytes = 64 << 20;
    start.db.growth_bytes = start.wal.segment_bytes = 64 << 10;
    options.restart = options.restart_for_recovery = [this] { ++restarts; };
    const node::Recovery first = node::recover(disk, start, base::null_logger()).value();
    ids = {first.member_id, first.cluster_id};
    entries = first.raft.entries;
    for (std::uint64_t index = 4; index <= 7; ++index)
      entries.push_back(put_at(LogIndex(index), std::to_string(index)));
    const std::vector<raft::Entry> puts(entries.begin() + 3, entries.end());
    const raft::HardState state{.term = Term(2), .vote = MemberId(0), .commit = LogIndex(7)};
    CHECK(first.wal->save(state, raft::Entries(puts)).has_value());
    for (const raft::Entry& entry : entries) CHECK(first.machine->apply(entry, {}).has_value());
    members = first.machine->cluster_view()->members;
    for (const cluster::Member& other : members) {
      if (other.id == ids.member) continue;
      peers[other.peer_urls.front()] = {.cluster = ids.cluster,
                                        .member = other.id,
                                        .has_sound_log = true,
                                        .term = Term(2),
                                        .last_index = LogIndex(7),
                                        .last_term = Term(2),
                                        .applied = LogIndex(7)};
    }
    disk.sync_all();
  }

  static raft::Entry put_at(LogIndex index, const std::string& key) {
    apply::PutRequest put;
    put.key = key;
    const std::string request =
        apply::encode_internal(index.value, apply::RequestKind::kPut, apply::testing::encode(put));
    return {.term = Term(2), .index = index, .data = base::SharedBytes(request)};
  }

  // Returns the file of a database that has applied these entries.
  std::string db_after(const std::vector<raft::Entry>& applied) const {
    base::CrashFs scratch;
    const auto db = bolt::Db::open(scratch, "/db", start.db).value();
    const auto machine = apply::StateMachine::open(db->begin_read(), {}).value();
    for (const raft::Entry& entry : applied) CHECK(machine->apply(entry, {}).has_value());
    const apply::Flush flush = machine->take_flush();
    bolt::WriteTx tx = db->begin_write().value();
    CHECK(flush.write_to(tx).has_value() && tx.commit().has_value());
    return scratch.contents("/db");
  }

  Status send_db(DbIntake& intake, const std::vector<raft::Entry>& applied) const {
    TRY_ASSIGN(const auto receiver, intake.begin_receiving({.conf_state = voters(),
                                                            .index = applied.back().index,
                                                            .term = applied.back().term}));
    TRY(receiver->write(db_after(applied)));
    return receiver->finish();
  }

  // Records a snapshot at index 6 in the WAL. A `digest` of 0 is unknown, and any other is wrong.
  void save_snapshot(std::uint64_t digest) {
    const wal::Snapshot snapshot{
        .index = LogIndex(6), .term = Term(2), .conf_state = voters(), .digest = digest};
    CHECK(MemberLog::read(disk, start).value().opened.wal->save_snapshot(snapshot).has_value());
  }

  // Makes this kind of call fail for each path that contains `part`.
  void fail_calls(base::FileCall call, const std::string& part, Errc code = Errc::kIo) {
    disk.set_fault_rule([=](const base::FileOperation& one) -> std::optional<base::Fault> {
      if (one.call != call || one.path.find(part) == std::string_view::npos) return std::nullopt;
      return base::Fault{.code = code};
    });
  }

  // Opens the node, which applies the log but finds no leader.
  const RunningMember& run() {
    node_ = node::testing::SingleNode::open(disk, {}).value();
    pass(std::chrono::seconds(1));
    return running_.emplace(RunningMember{node_->node().access(), ask, site(), ids.cluster,
                                          ids.member, std::chrono::seconds(1), [] {}});
  }
  void pass(std::chrono::nanoseconds time) { node_->pass(time.count()); }

  base::Clock& clock() { return node_ ? node_->clock() : clock_; }
  RepairSite site() { return {disk, start, options, clock(), logged.logger}; }
  RepairNote stored_note() { return read_note(disk, paths.data).value(); }

  base::CrashFs disk;
  base::KeptLog logged;
  const datadir::Paths paths{"/one.etcd"};
  node::StartOptions start;
  RepairOptions options{.peer_urls = {"http://one"}};
  wal::Metadata ids;
  std::vector<raft::Entry> entries;
  std::vector<cluster::Member> members;
  std::map<std::string, node::MemberState> peers;   // The members that answer, by URL.
  std::map<std::string, node::PeerResponse> pages;  // Their answers other than the state, by path.
  std::vector<std::string> db_requests;             // The URLs that were asked for a database.
  int restarts = 0;
  const node::AskPeer ask = [this](const node::PeerRequest& request, const auto& done) {
    done(answer(request));
  };

 private:
  raft::ConfState voters() const {
    raft::ConfState state;
    for (const cluster::Member& member : members) state.voters.push_back(member.id);
    return state;
  }

  Result<node::PeerResponse> answer(const node::PeerRequest& request) {
    const auto peer = peers.find(request.urls.front());
    if (peer == peers.end()) return fail(Errc::kTimeout);
    if (request.target == node::kDbRequestPath) db_requests.push_back(peer->first);
    if (pages.contains(request.target)) return pages.at(request.target);
    return node::PeerResponse{200, node::member_state_json(peer->second), ids.cluster};
  }

  node::testing::ManualClock clock_;
  std::unique_ptr<node::testing::SingleNode> node_;
  std::optional<RunningMember> running_;
};

}  // namespace etcd::policy::testing
