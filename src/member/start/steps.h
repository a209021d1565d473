// The steps of a start. The first four end it.
#pragma once

#include <string>
#include <variant>

#include "member/start/facts.h"

namespace etcd::member {

namespace step {

// The member has a WAL.
struct Open {};
// It begins a new cluster with Peers::first_members.
struct Bootstrap {};
// It begins with an empty log, under an id that the cluster has registered.
struct Join {
  cluster::Bootstrap cluster;
};
struct Refuse {
  Error error;
  bool keeps_id = false;  // The repair is withdrawn first.
};

// An empty reason is not logged.
struct Wait {
  std::string reason;
  std::string remedy = {};  // What an operator can do if the wait lasts.
  bool is_urgent = false;  // The wait is unlikely to end by itself, so the first line has `remedy`.
};
// Probes the peers. With --join or --witness, or in a repair, the member answers them meanwhile.
struct Ask {
  node::ProbeDepth depth;
};
// Reads --initial-cluster, or asks the DNS or the registry.
struct FindMembers {};
// Compares `list` with the first members once more, by their addresses.
struct ResolveHosts {
  const node::PeerProbe* list;
  bool waits_for_dns = false;
};
struct InspectArchive {};

struct FinishRestore {};
struct RestoreAsRequested {};
// For --repair=lossy.
struct RestoreNewest {};

struct BeginRepair {
  policy::RepairNote note;
};
struct FetchDb {};
// Withdraws the repair, so that the node obeys the order of `etcdutl recover`.
struct ContinueAlone {};
// Asks the member of `list` whether its history contains the db.
struct CompareHistories {
  const node::PeerProbe* list;
};
// Each of these two is proposed through the member of `via`.
struct Remove {
  MemberId id;
  const node::PeerProbe* via;
};
struct AddLearner {
  const node::PeerProbe* via;
};

}  // namespace step

// Pointers lead into Peers::probes.
using Step =
    std::variant<step::Open, step::Bootstrap, step::Join, step::Refuse, step::Wait, step::Ask,
                 step::FindMembers, step::ResolveHosts, step::InspectArchive, step::FinishRestore,
                 step::RestoreAsRequested, step::RestoreNewest, step::BeginRepair, step::FetchDb,
                 step::ContinueAlone, step::CompareHistories, step::Remove, step::AddLearner>;

inline step::Refuse refuse(std::string reason, Errc code = Errc::kInvalid) {
  return {Error{code, std::move(reason)}};
}

}  // namespace etcd::member
