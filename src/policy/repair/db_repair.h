// DbRepair: gets a new db for a member that has no node, and keeps its WAL and its id. README.md
// has the safety arguments.
//
// Each call changes `note` to say how the repair stands. Its pending repair is gone once the member
// can be opened, and is a kNewMember if the WAL cannot be kept. A crash at any point is safe, since
// the note is written before anything is changed, and each step may be repeated.
//
// Owner: member::Starter. All calls block.
#pragma once

#include <chrono>
#include <functional>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "datadir/kept_files.h"
#include "node/peers/probe.h"
#include "policy/repair/db_intake.h"
#include "policy/repair/member_log.h"
#include "policy/repair/repair_task.h"

namespace etcd::policy {

class DbRepair {
 public:
  struct Round {
    const std::vector<node::PeerProbe>& probes;
    bool is_alone = false;  // The member knows of no other.
    std::chrono::nanoseconds waited = {};
  };

  // The references must outlive it. After an error of any call, the process has to exit.
  DbRepair(const RepairSite& site, RepairNote& note, DbIntake& intake, node::AskPeer ask,
           std::function<void(const std::string& reason)> on_wait)
      : site_(site),
        note_(note),
        intake_(intake),
        ask_(std::move(ask)),
        on_wait_(std::move(on_wait)) {}

  // Installs the db that the running member has made ready, if there is one.
  Status take_prepared_db();
  // Call it before the functions below, unless the WAL is damaged.
  void use_log(const MemberLog& log);
  // Installs the db that a peer has sent, if there is one.
  Status take_received_db();
  Status step(const Round& round);

  // The fields about the log: `etcdutl recover` on another member has to know how far it reaches.
  const node::MemberState& log_state() const { return log_; }
  // No source was found, and the member runs as it is.
  const std::optional<node::Fault>& known_fault() const { return known_fault_; }

 private:
  using Probes = std::vector<node::PeerProbe>;
  using Containment = datadir::Containment;

  Status take_new_db(const Status& received, Containment containment);
  datadir::Cause cause() const;
  Status make_space();
  const node::PeerProbe* choose_source(const Probes& probes) const;
  void request_db_from(const node::PeerProbe& source);
  Result<bool> try_own_log();
  Result<bool> try_own_sources();
  Status install(std::string_view source, Containment containment);
  Status replace_member_instead(const std::string& reason);
  Status give_up(const std::string& reason);
  void wait(const std::string& reason) { on_wait_(wait_reason_ = reason); }
  Status save_note() { return write_note(site_.files, site_.start.data_folder, note_); }

  RepairSite site_;
  RepairNote& note_;
  DbIntake& intake_;
  node::AskPeer ask_;
  std::function<void(const std::string&)> on_wait_;
  const datadir::Paths paths_ = site_.start.paths();
  datadir::KeptFiles kept_{site_.files, paths_};
  std::mutex wal_mutex_;  // No other thread writes the WAL, but new_db.h asks for it.

  node::MemberState log_;
  LogIndex snapshot_index_;  // A new db must not be older.
  LogIndex commit_index_;
  bool is_alone_ = false;
  std::string wait_reason_;
  std::optional<node::Fault> known_fault_;
  std::string source_url_;  // The latest request went there.
  std::set<std::string> tried_sources_;
  bool is_quorum_sound_ = false;  // As of the latest round, without this member.
  bool has_tried_log_ = false;
  std::optional<Error> own_sources_error_;
};

}  // namespace etcd::policy
