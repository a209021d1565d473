// World: a whole cluster in one thread, from one seed: members, network, clients, an operator, and what goes wrong. It runs for a while, then
// everything is mended, and the cluster must come to rest with nothing lost.
//
// The same profile gives the same run, to the last event.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "archive/target.h"
#include "base/rng.h"
#include "policy/quorum/recovery_files.h"
#include "sim/agreement.h"
#include "sim/alarm_check.h"
#include "sim/client.h"
#include "sim/event_log.h"
#include "sim/history.h"
#include "sim/lease_ends.h"
#include "sim/lease_holder.h"
#include "sim/local_reads.h"
#include "sim/member.h"
#include "sim/network.h"
#include "sim/pair_check.h"
#include "sim/profile.h"
#include "sim/scheduler.h"
#include "sim/tickets.h"
#include "sim/trace.h"
#include "sim/users.h"
#include "sim/watcher.h"

namespace etcd::sim {

class SoundRecords;

// What happened in a world.
struct Counts {
  std::uint64_t operations = 0;
  std::uint64_t acknowledged = 0;  // operations
  std::uint64_t ends = 0;          // of processes
  std::uint64_t snapshots = 0;
  std::uint64_t leaders = 0;
  std::uint64_t member_changes = 0;
  std::uint64_t leases_ended = 0;
  std::uint64_t renewals = 0;
  std::uint64_t user_changes = 0;   // of users and their permissions
  std::uint64_t user_requests = 0;  // executed or refused
  std::uint64_t events_told = 0;    // to watchers
  std::uint64_t progress_told = 0;
  std::uint64_t watches_compacted = 0;
  std::uint64_t damaged = 0;        // members whose damage was noticed
  std::uint64_t scenes_played = 0;  // to their end
  std::uint64_t restored = 0;       // archives, each to two states
  std::uint64_t split = 0;          // archives with a second history, for lack of proof
  std::uint64_t undecided = 0;      // keys whose history takes too long to check
};

struct Report : Counts {
  std::optional<std::string> violation;
  std::uint64_t trace_hash = 0;
  std::uint64_t events = 0;
  std::int64_t simulated_ns = 0;
  std::string trace;  // the kept part
};

class World {
 public:
  World(const Profile& profile, std::size_t kept_trace);
  ~World();

  Report run();

 private:
  void make_members();
  void make_clients();
  void play_one_history();

  // Time passes; all end early when something is violated.
  void pass(std::int64_t ns);
  bool wait_until(const std::function<bool()>& condition, std::int64_t limit_ns);
  void every(std::int64_t ns, const std::function<void()>& action);

  // The operator (operator.cc).
  void act_later();
  void act();
  void move_leader();
  void defragment();
  void compact();
  void compact_to(Member& member, Revision revision);
  void change_members();
  void add_member();
  void add_member(bool is_learner);
  void start_joining(int number, const cluster::Bootstrap& join);
  void remove_member();
  void remove_member(Member& gone);
  void promote_member();
  void propose_as_etcd_35();
  void compare_hashes();
  Member* any_up();
  std::vector<cluster::Member> members_known();
  Member* leader();

  // Trouble (trouble.cc).
  void trouble_later();
  void make_trouble();
  void end_for_a_while(Member& member, bool power_lost);
  void partition();
  void lose_disk(Member& member);

  void damage(Member& member);
  void damage_noticed(Member& member);
  void replace_damaged();
  bool is_known(const Member& member);

  // Scenes (scenes.cc, figure_eight.cc, space_scenes.cc, suspended_host.cc, damage_scenes.cc,
  // difference_scene.cc, disk_scenes.cc).
  void play();
  void play_scene();
  Member* leave_behind();
  Member* wait_for_leader();
  bool wait_for_transfer(Member& to);
  bool wait_for_catching_up(Member& member);
  void start_all();
  void snapshot_during(const std::function<void(Member& leader, Member& behind)>& act);
  void snapshot_to_learner();
  void two_snapshots();
  void sender_dies();
  void late_snapshot();
  void power_loss_during_installation();
  void alone_by_force();
  void disk_hangs();
  void db_ahead_of_log();
  void leader_stands_still();
  void restart_each_in_turn();
  void update_member(Member& member);
  bool quiet_clients();
  bool wait_for_a_quiet_second();
  Member* go_on_alone();
  std::vector<Member*> lose_random_members();  // These five are in lost_quorum.cc.
  std::optional<policy::RecoveryOrder> assess_survivor(Member& member, std::uint64_t stale_round);
  Member* recover_lost_quorum();
  Member* wait_for_orders(const std::vector<Member*>& ordered);
  void try_old_order(Member& member, policy::RecoveryOrder order);
  void grow();
  void play_figure_eight();
  void one_db_stays_full();
  void shrink_under_snapshots();
  void suspend_host();
  void damaged_snapshot();
  void rotting_db();
  void check_copies(Member& member, const std::shared_ptr<const SoundRecords>& sound);
  void damage_under_index_file();
  void one_member_differs();
  bool keep_behind(Member& leading, Member& behind);
  bool takes_a_write(Member& member);
  void log_falls_behind();
  void leader_disk_stays_slow();

  // Links that pass heartbeats, but not all else (link_scenes.cc).
  void spoil_links(Member& member, std::size_t max_bytes);
  void play_bad_links();
  bool has_sound_quorum(const Member& leading);
  bool wait_for_highest_priority();
  void check_readiness(Member& leading);
  void stay_without_a_successor(Member& leading);

  // Members that lack an acknowledged write are asked to read (read_scenes.cc).
  void play_stale_reads();
  bool writes_through(Member& member);
  void read_for(Member& asker, std::int64_t ns);
  void read_through_an_old_leader(Member& old, Member& asker);
  void read_through_a_new_leader(Member& old, Member& asker);
  void read_with_answers_from_before_a_restart(Member& leading, Member& asker);

  // Proposals whose fate is open when the leader changes (proposal_scenes.cc).
  void play_lost_proposals();
  void write_through(Member& member);
  bool hand_over_to(Member& successor);
  void delay_proposals(Member& old, Member& sender);
  void hide_entries(Member& old, Member& sender);
  void lose_proposals(Member& old, Member& sender);

  // Two voters with a witness (pair_scenes.cc).
  void play_pair();
  std::vector<Member*> pair_voters();
  bool wait_for_pair(std::int64_t limit_ns);
  Member* wait_for_new_ticket();
  void expect_writes_alone(Member& survivor);
  void cut_both_ways(Member& one, Member& other);
  void fail_over(Member& lost, Member& survivor);
  void fail_inside_a_pairing();
  void split_pair(Member& one, Member& other);
  void disturb_a_pairing(Member& one, Member& other);
  void lose_a_win(Member& holder, Member& loser);
  void roll_back_a_disk(Member& one, Member& other);
  void promote_unnoticed();
  void shrink_to_a_pair();
  void restart_a_holder(Member& holder, Member& other);
  bool delay_an_offer(Member& follower);
  void go_alone_during_an_offer(Member& holder, Member& other);
  void repeat_an_offer_after_a_rollback(Member& follower, Member& other);
  void expect_no_lead_from(const DiskImage& early, Member& one, Member& other);
  void replace_partner(Member& lost, Member& survivor);

  // Members that repair themselves (repair_scenes.cc).
  void play_rotting_disks();
  std::vector<Member*> choose_victims(std::size_t count);
  bool has_published(const Member& member);
  void damage_db_of(Member& member);
  void damage_log_of(Member& member);
  void rot_in_a_minority();
  void rot_in_all_but_one();
  void rot_beside_a_lagging_member();
  void rot_again_and_again();
  void differ_and_repair();
  void zero_the_note_of_a_sound_member();
  void remove_a_member_with_data();
  void check_departure(const Member& member);
  void play_stateful_set();
  void scale_to(std::size_t count);
  void lose_a_volume();
  void stop_one_of_three();
  void start_pods(std::size_t count);
  void wait_for_voters(std::size_t count);
  void tell_the_removed();

  // A second history under the same ids (second_history.cc).
  void play_second_history();
  bool write_keys(const std::string& history, int first, int end);
  std::vector<DiskImage> stop_and_copy_disks();
  std::size_t begin_second_history(const std::vector<DiskImage>& early);
  void stop_forced_member(int keys);
  void choose_second_history(std::size_t first_keeper, int keys);

  // The end (settle.cc).
  void settle();
  void mend();
  void retire_strangers();
  void make_room();
  void serve_again();
  void come_to_rest();
  void tell_watchers();
  void compare_states();
  LogIndex applied_everywhere();
  std::map<int, std::uint32_t> hash_all();
  void read_everything(bool through_each);
  void check_archive();
  Member* promised_writer();
  Member* wait_for_archive();
  bool check_restored(const bolt::ReadTx& member, const archive::Target& target);
  bool check_restored_from(const bolt::ReadTx& member, const archive::Source& source);
  void check_leases(Revision newest, archive::Target target);
  void restart_all();
  bool is_at_rest();

  void observe(Member& member);
  void member_ends(Member& member);
  void member_ended(Member& member);
  void violate(const Member* member, const std::string& what);

  Profile profile_;
  base::Rng rng_;
  Scheduler scheduler_;
  Trace trace_;
  Network network_;
  SharedArchive archive_;
  Tickets tickets_;
  Surroundings around_;
  std::vector<std::unique_ptr<Member>> members_;
  History history_;
  Service service_;
  std::vector<std::unique_ptr<Client>> clients_;
  std::vector<std::unique_ptr<LeaseHolder>> lease_holders_;
  Users users_;
  EventLog event_log_;
  std::vector<std::unique_ptr<Watcher>> watchers_;
  Agreement agreement_;
  LeaseEnds lease_ends_;
  AlarmCheck alarm_check_;
  LocalReads local_reads_;
  PairCheck pair_check_;
  std::optional<std::string> violation_;
  std::set<MemberId> removed_ids_;
  std::map<int, std::uint64_t> told_lives_;  // The life in which each member heard of its removal.
  std::map<MemberId, std::string> old_dbs_;
  ClusterId cluster_id_;
  bool troubled_ = true;  // trouble and acts go on
  bool changing_members_ = false;
  int numbers_ = 0;  // given to members so far
  std::uint64_t ends_ = 0;
  std::uint64_t member_changes_ = 0;
  std::uint64_t damaged_ = 0;  // members whose damage was noticed
  Member* hit_ = nullptr;          // whose disk was damaged
  Member* to_be_replaced_ = nullptr;
  std::uint64_t scenes_played_ = 0;
  std::uint64_t restored_ = 0;
};

}  // namespace etcd::sim
