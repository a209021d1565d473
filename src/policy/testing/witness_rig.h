// WitnessRig: the parts of a witness on one thread. The test plays the partner, and sets the view.
//
// The node is the only voter, and the partner is its learner, so that entries commit.
#pragma once

#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/testing/kept_lines.h"
#include "node/testing/single_node.h"
#include "policy/witness/pairing.h"
#include "ticket/folder_store.h"

namespace etcd::policy::witness_testing {

using NoteState = WitnessNote::State;
using Standing = OwnTicket::Standing;
using Endings = std::vector<std::string>;

inline constexpr MemberId kPartner(0xb);
inline constexpr const char* kTicket = "77777777777777777777777777777777";
inline constexpr const char* kNextTicket = "88888888888888888888888888888888";
inline constexpr const char* kWord = "99999999999999999999999999999999";

inline void fail_calls(base::CrashFs& files, base::FileCall call) {
  files.set_fault_rule([call](const base::FileOperation& operation) {
    return operation.call == call ? std::optional(base::Fault{}) : std::nullopt;
  });
}

inline node::PeerResponse answer_with(const WitnessReply& reply) {
  return {200, witness_reply_json(reply)};
}

struct WitnessRig {
  // The member has a note of kTicket, which is open.
  explicit WitnessRig(NoteState state = NoteState::kPaired, std::uint64_t counter = 0) {
    CHECK(single->wait_ready());
    change_members(raft::ConfChangeType::kAddLearnerNode, kPartner);
    start.data_folder = "/data";
    note.state = state;
    note.counter = counter;
    CHECK(disk.make_directories("/data/member") && write_witness_note(disk, "/data", note));
    CHECK(share->make_directory("/tickets") && store->create(note.name()));
    view.partner = kPartner;
    view.raft.term = single->node().status().term;
    view.raft.applied = LogIndex(member.board.applied.load());
  }

  void change_members(raft::ConfChangeType type, MemberId id) const {
    const cluster::Member learner{.id = id, .peer_urls = {"http://b:1"}, .is_learner = true};
    single->node().change_membership(
        {.type = type, .node_id = id, .context = base::SharedBytes(cluster::member_json(learner))},
        single->clock().now_ns + 5'000'000'000,
        [](const Status& done) { CHECK(done.has_value()); });
    single->settle();
  }

  // A step takes a tenth of the election timeout.
  void run(int steps) {
    for (; steps > 0; --steps) {
      own.follow_voters(view);
      admission.step(view);
      own.read_if_due();
      storage.test_if_due(kPartner);
      pairing.step(view, true);
      single->pass(100'000'000);
    }
  }

  void award(MemberId winner) const {
    CHECK(store->swap(note.name(), store->read(note.name())->version, winner).has_value());
  }
  ticket::Ticket stored_ticket() const { return store->read(note.name()).value(); }
  void set_counter(std::uint64_t counter) const {
    CHECK(store->advance(note.name(), stored_ticket(), counter).has_value());
  }
  // The endings of kTicket's files.
  Endings endings() const {
    Endings found;
    const std::vector<std::string> names = share->list("/tickets").value();
    for (const std::string& name : names) {
      if (name.starts_with(kTicket)) found.push_back(name.substr(name.find('.') + 1));
    }
    return found;
  }
  std::optional<WitnessNote> stored_note() { return read_witness_note(disk, "/data").value(); }

  RepairOptions make_options() const {
    RepairOptions made;
    made.witness = {"/tickets", store};
    made.witness.random = [count = std::uint64_t{0}]() mutable { return ++count; };
    made.witness.access.open = [this](const std::string&) { return store; };
    made.witness.access.run_apart = [](const auto& work, const auto& deliver) {
      work();
      deliver();
    };
    return made;
  }
  node::NodeAccess make_access() {
    node::NodeAccess access = single->node().access();
    access.set_ignores_partner = [this](bool is_set) { ignores_partner = is_set; };
    access.set_hold = [this](raft::Hold given, auto done) {
      hold = given;
      done(view);
    };
    return access;
  }

  base::CrashFs nodes_disk;
  base::CrashFs disk;  // It has only the note.
  std::shared_ptr<base::CrashFs> share = std::make_shared<base::CrashFs>();
  std::shared_ptr<ticket::Store> store = std::make_shared<ticket::FolderStore>(share, "/tickets");
  std::unique_ptr<node::testing::SingleNode> single =
      node::testing::SingleNode::open(nodes_disk, {}).value();
  base::KeptLog log;
  PairView view;
  bool ignores_partner = false;
  raft::Hold hold;
  Result<node::PeerResponse> answer = fail(Errc::kTimeout);
  node::AskPeer ask = [this](const node::PeerRequest&, const auto& done) { done(answer); };
  node::StartOptions start;
  RepairOptions options = make_options();
  RunningMember member{make_access(),
                       ask,
                       {disk, start, options, single->clock(), log.logger},
                       single->node().status().cluster_id,
                       single->node().status().member_id,
                       std::chrono::seconds(1)};
  WitnessNote note{"/tickets", member.cluster_id, member.id, kPartner, 0, kTicket};
  WitnessStorage storage{member, store};
  TicketRetirement retirement{member};
  OwnTicket own{member, storage, retirement};
  Admission admission{member, storage, own};
  Pairing pairing{member, storage, own, admission, [] {}};
};

}  // namespace etcd::policy::witness_testing
