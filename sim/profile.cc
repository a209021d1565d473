#include "sim/profile.h"

#include <algorithm>
#include <cstdio>
#include <iterator>

#include "base/rng.h"
#include "sim/scheduler.h"

namespace etcd::sim {

namespace {

class Draw {
 public:
  // The generator counts on from its seed, so that neighbours would draw nearly the same numbers, one place on: the seed is stirred first.
  explicit Draw(std::uint64_t seed) : rng_(base::Rng(seed).next()) {}

  std::uint64_t between(std::uint64_t low, std::uint64_t high) { return low + rng_.below(high - low + 1); }
  std::int64_t ns(std::int64_t low, std::int64_t high) {
    return static_cast<std::int64_t>(between(static_cast<std::uint64_t>(low), static_cast<std::uint64_t>(high)));
  }
  bool one_in(std::uint64_t n) { return rng_.one_in(n); }
  // Every kind of trouble is absent from half of the worlds, so that each is also met without the others.
  std::uint64_t weight(std::uint64_t most) { return rng_.one_in(2) ? 0 : between(1, most); }

 private:
  base::Rng rng_;
};

void draw_cluster(Draw& draw, Profile& profile) {
  constexpr int kSizes[] = {3, 3, 3, 3, 5, 5, 1, 2, 4, 7};
  profile.members = kSizes[draw.between(0, 9)];
  profile.heartbeat_ns = draw.ns(50 * kMillisecond, 100 * kMillisecond);
  profile.pre_vote = !draw.one_in(5);
  profile.snapshot_count = draw.one_in(3) ? draw.between(5, 50) : draw.between(50, 1000);
  profile.forget_interval = draw.between(1, 100);
  profile.catchup_entries = draw.one_in(3) ? draw.between(0, 20) : draw.between(20, 500);
  profile.flush_interval_ns = draw.one_in(4) ? draw.ns(500 * kMillisecond, 3 * kSecond) : draw.ns(50 * kMillisecond, 200 * kMillisecond);
  profile.segment_bytes = draw.between(4, 256) * 1024;
  profile.max_message_bytes = draw.one_in(3) ? draw.between(1, 500) : 1 << 20;
}

void draw_work(Draw& draw, Profile& profile) {
  profile.clients = static_cast<int>(draw.between(2, 6));
  profile.keys = static_cast<int>(draw.between(1, 8));
  profile.lease_holders = static_cast<int>(draw.between(0, 3));
  profile.lease_checkpoints = draw.one_in(3);
  profile.watchers = static_cast<int>(draw.between(0, 4));
  profile.reads = draw.between(10, 70);
  profile.think_ns = draw.one_in(4) ? draw.ns(kMillisecond, 20 * kMillisecond) : draw.ns(20 * kMillisecond, 400 * kMillisecond);
  profile.duration_ns = draw.ns(20 * kSecond, 60 * kSecond);
  profile.value_bytes = draw.one_in(4) ? draw.between(1000, 20'000) : draw.between(10, 400);
}

void draw_machine(Draw& draw, Profile& profile) {
  profile.sync_ns = draw.one_in(4) ? draw.ns(2 * kMillisecond, 20 * kMillisecond) : draw.ns(100 * kMicrosecond, 2 * kMillisecond);
  profile.latency_ns = draw.one_in(4) ? draw.ns(2 * kMillisecond, 20 * kMillisecond) : draw.ns(100 * kMicrosecond, kMillisecond);
  profile.jitter_ns = draw.one_in(3) ? profile.latency_ns * 5 : profile.latency_ns / 2;
  profile.clock_drift_ppm = draw.one_in(3) ? draw.between(1000, 200'000) : draw.between(0, 100);
  profile.lose_one_in = draw.one_in(3) ? draw.between(5, 200) : 0;
  profile.repeat_one_in = draw.one_in(3) ? draw.between(5, 200) : 0;
  profile.reorders = draw.one_in(3);
  profile.encodes_messages = draw.one_in(4);
}

void draw_trouble(Draw& draw, Profile& profile) {
  profile.trouble_every_ns = draw.ns(300 * kMillisecond, 8 * kSecond);
  profile.trouble_lasts_ns = 2 * kSecond;
  profile.kill = draw.weight(10);
  profile.power_loss = draw.weight(10);
  profile.power_loss_in_write = draw.weight(10);
  profile.cluster_power_loss = draw.weight(4);
  profile.pause = draw.weight(8);
  profile.slow_disk = draw.weight(6);
  profile.failing_disk = draw.weight(6);
  profile.failing_sync = draw.weight(6);
  profile.partition = draw.weight(10);
  profile.one_way_cut = draw.weight(8);
  profile.isolate = draw.weight(10);
  profile.slow_link = draw.weight(6);
  profile.clock_jump = draw.weight(4);
  profile.lost_disk = draw.weight(4);
  profile.bit_flip = draw.weight(4);
  profile.act_every_ns = draw.ns(500 * kMillisecond, 8 * kSecond);
  profile.move_leader = draw.weight(6);
  profile.defragment = draw.weight(6);
  profile.compact = draw.weight(10);
  profile.change_members = draw.weight(6);
}

void draw_disks(Draw& draw, Profile& profile) {
  profile.apply_ahead_bytes = draw.one_in(4) ? draw.between(0, 5000) : std::uint64_t{64} << 20;
  if (profile.scene == Scene::kLogFallsBehind || profile.scene == Scene::kLeaderDiskStaysSlow) {
    profile.apply_ahead_bytes = std::uint64_t{64} << 20;
  }
  if (profile.scene != Scene::kNone) return;
  if (Draw apart(~profile.seed); apart.one_in(6))
    profile.raft_log_bytes = static_cast<std::int64_t>(apart.between(2'000, 50'000));
  profile.slow_sync_ns = draw.one_in(2) ? draw.ns(5 * kMillisecond, 40 * kMillisecond) : 0;
  profile.stalled_disk = draw.weight(8);
}

void draw_priorities(Draw& draw, Profile& profile) {
  for (int i = 0; i < profile.members; ++i)
    profile.priorities.push_back(static_cast<std::int64_t>(draw.between(0, 3)) - 1);
}

// Leaders come and go faster than they can replicate: what one leaves behind on a few members meets what the next does there.
void draw_storm(Draw& draw, Profile& profile) {
  profile.members = draw.one_in(2) ? 5 : 3;
  profile.heartbeat_ns = 50 * kMillisecond;
  profile.pre_vote = false;
  profile.max_message_bytes = 1;
  profile.think_ns = draw.ns(2 * kMillisecond, 30 * kMillisecond);
  profile.lose_one_in = draw.between(2, 4);
  profile.hunts_leaders = true;
  profile.trouble_every_ns = draw.ns(100 * kMillisecond, 800 * kMillisecond);
  profile.trouble_lasts_ns = 500 * kMillisecond;
  profile.cluster_power_loss = profile.pause = profile.slow_disk = profile.failing_disk = profile.failing_sync = 0;
  profile.isolate = 10;
  profile.change_members = 0;
}

// The history fills the dbs of some members, until there is a compaction.
void draw_small_quota(Draw& draw, Profile& profile) {
  profile.quota_bytes = 1'400'000;
  profile.value_bytes = 60'000;
  profile.reads = draw.between(5, 20);
  profile.think_ns = draw.ns(10 * kMillisecond, 50 * kMillisecond);
  profile.compact = draw.between(0, 1);
}

// Nothing goes wrong but what the scene does.
void draw_stage(Draw& draw, Profile& profile, Scene scene) {
  profile.scene = scene;
  profile.members = scene == Scene::kFigureEight ? 5 : 3;
  profile.think_ns = draw.ns(2 * kMillisecond, 20 * kMillisecond);
  profile.lose_one_in = profile.repeat_one_in = 0;
  profile.clock_drift_ppm = std::min<std::uint64_t>(profile.clock_drift_ppm, 1000);
  profile.trouble_every_ns = profile.act_every_ns = 1000 * kSecond;
  profile.duration_ns = 10 * kSecond;
  if (scene == Scene::kRottingDb && draw.one_in(3)) {
    draw_small_quota(draw, profile);  // With such values, pages move after a compaction.
    profile.quota_bytes = 0;
  }
  if (scene == Scene::kOneDbStaysFull || scene == Scene::kShrinkUnderSnapshots) {
    draw_small_quota(draw, profile);
    if (scene == Scene::kShrinkUnderSnapshots) profile.quota_bytes = 0;
    if (scene == Scene::kOneDbStaysFull) profile.duration_ns = 30 * kSecond;
    profile.snapshot_count = 1000;  // no member needs a snapshot, which would replace its db
    profile.catchup_entries = 500;
    return;
  }
  if (scene == Scene::kBadLinks) {
    profile.members = draw.one_in(4) ? 5 : 3;
    profile.think_ns = draw.ns(50 * kMillisecond, 400 * kMillisecond);
    profile.pre_vote = true;  // Without it, a member that is cut off causes elections.
    profile.reorders = false;
    profile.duration_ns = kSecond;
    if (draw.one_in(2)) draw_priorities(draw, profile);
    return;
  }
  if (scene == Scene::kSuspendedHost) {
    profile.duration_ns = 60 * kSecond;
    profile.reorders = false;  // a straggler or a snapshot may cost a request its answer
    profile.snapshot_count = 1000;
    profile.catchup_entries = 500;
    return;
  }
  if (scene == Scene::kLogFallsBehind || scene == Scene::kLeaderDiskStaysSlow) {
    profile.sync_ns = std::min(profile.sync_ns, 2 * kMillisecond);
    profile.latency_ns = std::min(profile.latency_ns, kMillisecond);
    profile.jitter_ns = profile.latency_ns / 2;
    profile.reorders = false;  // After a straggler, a follower needs its disk to get entries again.
    profile.catchup_entries = 500;
    return;
  }
  if (scene == Scene::kOneMemberDiffers) {
    profile.members = draw.one_in(3) ? 5 : 3;
    profile.pre_vote = true;
    // A snapshot before the verdict would repair the difference, or spread it.
    profile.reorders = false;
    profile.catchup_entries = profile.members == 5 ? 200 : 2000;
    profile.watchers = 0;  // They would be told of the wrong value before the verdict.
    profile.lease_checkpoints = false;  // Those of its long lease would never let the cluster rest.
    return;
  }
  if (scene == Scene::kFigureEight) {
    profile.max_message_bytes = 1;
    profile.snapshot_count = 1000;
    profile.catchup_entries = 500;
    return;
  }
  profile.snapshot_count = draw.between(2, 20);
  // A Go leader may name any of these as the place of its db: an older one than in its last
  // snapshot.
  profile.catchup_entries =
      scene == Scene::kLateSnapshot ? draw.between(10, 40) : draw.between(0, 5);
  profile.forget_interval = 1;
  if (scene == Scene::kLeaderStandsStill) profile.lease_holders = 3;
  // Who goes on alone keeps what it knows to be committed: so all is at rest before, and nobody has leases that end meanwhile.
  if (scene == Scene::kAloneByForce) profile.lease_holders = 0;
  // Only an even number of voters can lose its quorum and provably no write.
  if (scene == Scene::kAloneByForce) profile.members = static_cast<int>(draw.between(2, 5));
}

// These worlds are short and lightly loaded, so that tens of thousands can be run.
void draw_repairs(Draw& draw, Profile& profile) {
  profile.repairs = profile.pre_vote = true;
  profile.go_members = false;
  profile.duration_ns = 3 * kSecond;
  profile.trouble_lasts_ns = 2 * kSecond;
  profile.heartbeat_ns = 100 * kMillisecond;
  // A founder may join with an empty log. As in the server and in etcd, the entries that add the
  // founders then reach it in one message: with a part of them it would count a wrong quorum.
  profile.max_message_bytes = std::max<std::uint64_t>(profile.max_message_bytes, 2000);
  profile.snapshot_count = draw.between(5, 40);
  profile.think_ns = draw.ns(40 * kMillisecond, 300 * kMillisecond);
  profile.value_bytes = std::min<std::uint64_t>(profile.value_bytes, 3000);
  profile.keys = std::min(profile.keys, 3);
  profile.lease_holders = draw.one_in(6) ? 1 : 0;
  profile.watchers = std::min(profile.watchers, 1);
  profile.archive = draw.one_in(10);
  profile.compaction_deletes = 1000;
  profile.joins = profile.scene == Scene::kStatefulSet || !draw.one_in(4);
  if (profile.scene == Scene::kSecondHistory) return;
  if (profile.scene == Scene::kStatefulSet) {
    profile.remove_absent_after_ns = draw.ns(2 * kSecond, 6 * kSecond);
    profile.interrupts_repairs = draw.one_in(2);
    return;
  }
  profile.members = draw.one_in(4) ? 5 : 3;
  if (draw.one_in(4)) profile.rot = static_cast<RotPattern>(draw.between(1, 4));
  if (profile.rot == RotPattern::kDifference) {
    // Before the verdict, a snapshot, a watch or the archive would pass the difference on.
    profile.catchup_entries = 2000;
    profile.watchers = 0;
    profile.archive = profile.reorders = false;
    profile.lease_checkpoints = false;  // Those of its long lease would never let the cluster rest.
  }
  if (profile.rot != RotPattern::kMinority) return;
  draw_trouble(draw, profile);
  profile.trouble_every_ns = draw.ns(500 * kMillisecond, 4 * kSecond);
  profile.act_every_ns = draw.ns(500 * kMillisecond, 4 * kSecond);
  profile.lost_disk = profile.bit_flip = profile.change_members = 0;
  profile.lose_one_in = draw.one_in(3) ? draw.between(10, 200) : 0;
  profile.interrupts_repairs = draw.one_in(2);
  if (profile.joins && draw.one_in(4))
    profile.members_with_pages = static_cast<int>(draw.between(1, 2));
}

// The scene writes its own keys, since the checks of the clients know one history only.
void draw_second_history(Draw& draw, Profile& profile) {
  profile.accident = static_cast<Accident>(draw.between(0, 3));
  profile.members = draw.one_in(4) ? 5 : 3;
  profile.joins = !draw.one_in(3);
  // No member is absent for so long, but with the flag the members expect removals.
  if (profile.joins && draw.one_in(2)) profile.remove_absent_after_ns = 3600 * kSecond;
  profile.catchup_entries = draw.one_in(2) ? draw.between(0, 5) : 2000;
  profile.clients = profile.lease_holders = profile.watchers = 0;
  profile.archive = false;
}

// These worlds are short, too. They have no faults of disks, which other worlds cover.
void draw_stale_reads(Draw& draw, Profile& profile) {
  profile.members = static_cast<int>(draw.one_in(2) ? 3 : draw.between(2, 5));
  profile.duration_ns = kSecond;
  profile.think_ns = draw.ns(20 * kMillisecond, 300 * kMillisecond);
  profile.reads = 70;
  profile.keys = std::min(profile.keys, 2);
  profile.value_bytes = 100;
  profile.lease_holders = profile.watchers = 0;
  profile.archive = false;
  profile.snapshot_count = 1000;
  profile.catchup_entries = 500;
  profile.repeat_one_in = draw.between(5, 50);
  profile.lose_one_in = draw.one_in(3) ? draw.between(10, 200) : 0;
  profile.reorders = draw.one_in(2);
  profile.trouble_every_ns = draw.ns(500 * kMillisecond, 4 * kSecond);
  profile.act_every_ns = draw.ns(500 * kMillisecond, 4 * kSecond);
  profile.trouble_lasts_ns = 2 * kSecond;
  for (std::uint64_t* weight : {&profile.kill, &profile.power_loss, &profile.pause,
                                &profile.partition, &profile.one_way_cut, &profile.slow_link,
                                &profile.clock_jump, &profile.move_leader, &profile.change_members})
    *weight = draw.between(1, 10);
}

// These worlds are short, too. Three in five have random faults beside those of the scene.
void draw_pair(Draw& draw, Profile& profile) {
  profile.members = draw.one_in(6) ? 3 : 2;
  profile.replicas = draw.one_in(2);
  profile.pre_vote = true;
  profile.go_members = profile.archive = false;
  profile.duration_ns = 10 * kSecond;
  profile.clients = 3;
  profile.think_ns = draw.ns(20 * kMillisecond, 400 * kMillisecond);
  profile.keys = std::min(profile.keys, 2);
  profile.value_bytes = 100;
  profile.lease_holders = draw.one_in(3) ? 1 : 0;
  profile.lease_checkpoints = false;
  profile.watchers = std::min(profile.watchers, 1);
  profile.compaction_deletes = 1000;
  profile.snapshot_count = draw.one_in(2) ? draw.between(5, 40) : 1000;
  profile.reorders = false;
  if (draw.between(1, 5) <= 2) return;
  draw_trouble(draw, profile);
  profile.kill = std::max<std::uint64_t>(profile.kill, 1);
  profile.trouble_every_ns = draw.ns(kSecond, 10 * kSecond);
  profile.lost_disk = profile.bit_flip = profile.change_members = 0;
  profile.stalled_disk = draw.weight(8);
  profile.bad_links = draw.weight(10);
  profile.lose_one_in = draw.one_in(3) ? draw.between(10, 200) : 0;
  profile.repeat_one_in = draw.one_in(3) ? draw.between(5, 50) : 0;
  profile.reorders = draw.one_in(3);
}

// One world in five plays a scene, each in its turn. A disk that hangs also comes as slow_disk.
Scene scene_in_turn(std::uint64_t seed) {
  constexpr std::uint64_t kEvery = 5;
  constexpr Scene kTurns[] = {Scene::kDbAheadOfLog,
                              Scene::kFigureEight,
                              Scene::kSnapshotDuringDefragmentation,
                              Scene::kSnapshotDuringCompaction,
                              Scene::kSnapshotToLearner,
                              Scene::kTwoSnapshots,
                              Scene::kSenderDies,
                              Scene::kLateSnapshot,
                              Scene::kPowerLossDuringInstallation,
                              Scene::kAloneByForce,
                              Scene::kLeaderStandsStill,
                              Scene::kLogFallsBehind};
  return seed % kEvery == 0 ? kTurns[seed / kEvery % std::size(kTurns)] : Scene::kNone;
}

}  // namespace

// These worlds are short and lightly loaded, so that tens of thousands can be run.
void draw_lost_proposals(Draw& draw, Profile& profile) {
  profile.members = draw.one_in(4) ? 5 : 3;
  profile.duration_ns = 4 * kSecond;
  profile.clients = 6;
  profile.think_ns = draw.ns(20 * kMillisecond, 100 * kMillisecond);
  profile.reads = 10;
  profile.value_bytes = 100;
  profile.lease_holders = profile.watchers = 0;
  profile.archive = false;
  profile.reorders = draw.one_in(2);
}

Profile draw_scene(std::uint64_t seed, Scene scene) {
  Draw draw(seed);
  Profile profile;
  profile.seed = seed;
  draw_cluster(draw, profile);
  draw_work(draw, profile);
  draw_machine(draw, profile);
  draw_stage(draw, profile, scene);
  // Go's etcd has no index files, and cannot notice a lost record.
  profile.go_members = draw.one_in(2) && scene != Scene::kDamageUnderIndexFile;
  if (scene == Scene::kRottingDb) profile.go_members = false;  // They write pages without sums.
  profile.archive = draw.one_in(4);
  if (scene == Scene::kOneMemberDiffers) profile.go_members = profile.archive = false;
  if (scene == Scene::kBadLinks) profile.go_members = false;
  profile.index_revisions = static_cast<std::int64_t>(draw.between(5, 200));
  profile.compaction_deletes = draw.one_in(4) ? draw.between(1, 4) : 1000;
  draw_disks(draw, profile);
  if (scene == Scene::kRottingDisks || scene == Scene::kStatefulSet ||
      scene == Scene::kSecondHistory)
    draw_repairs(draw, profile);
  if (scene == Scene::kSecondHistory) draw_second_history(draw, profile);
  if (scene == Scene::kStaleReads) draw_stale_reads(draw, profile);
  if (scene == Scene::kLostProposals) draw_lost_proposals(draw, profile);
  if (scene == Scene::kPair) draw_pair(draw, profile);
  return profile;
}

Profile draw_profile(std::uint64_t seed) {
  if (seed % 25 == 24) return draw_scene(seed, Scene::kSecondHistory);
  if (seed % 25 == 12) return draw_scene(seed, Scene::kBadLinks);
  if (seed % 25 == 18) return draw_scene(seed, Scene::kRottingDisks);
  if (const Scene scene = scene_in_turn(seed); scene != Scene::kNone)
    return draw_scene(seed, scene);
  Draw draw(seed);
  Profile profile;
  profile.seed = seed;
  draw_cluster(draw, profile);
  draw_work(draw, profile);
  draw_machine(draw, profile);
  draw_trouble(draw, profile);
  if (draw.one_in(8)) draw_storm(draw, profile);
  profile.users = draw.one_in(3);
  profile.go_members = draw.one_in(3);
  profile.archive = draw.one_in(4);
  if (draw.one_in(15)) draw_small_quota(draw, profile);
  profile.index_revisions = static_cast<std::int64_t>(draw.between(5, 200));
  profile.compaction_deletes = draw.one_in(4) ? draw.between(1, 4) : 1000;
  draw_disks(draw, profile);
  profile.bad_links = draw.weight(10);
  if (draw.one_in(3)) draw_priorities(draw, profile);
  return profile;
}

std::string describe(const Profile& profile) {
  static constexpr const char* kSceneNames[kScenes] = {"",
                                                       ", figure eight",
                                                       ", a snapshot during a defragmentation",
                                                       ", a snapshot during a compaction",
                                                       ", a snapshot to a learner",
                                                       ", two snapshots",
                                                       ", the sender of a snapshot dies",
                                                       ", a late snapshot",
                                                       ", power losses during an installation",
                                                       ", all others are lost",
                                                       ", the leader's disk hangs",
                                                       ", a db ahead of its log",
                                                       ", a leader stands still",
                                                       ", all members are restarted in turn",
                                                       ", one db stays full",
                                                       ", a db shrinks under snapshots",
                                                       ", the host is suspended",
                                                       ", a damaged snapshot",
                                                       ", damage under an index file",
                                                       ", a log falls behind",
                                                       ", the leader's disk stays slow",
                                                       ", a db rots",
                                                       ", one member differs",
                                                       ", disks rot and members repair themselves",
                                                       ", a StatefulSet",
                                                       ", a second history",
                                                       ", bad links",
                                                       ", stale reads",
                                                       ", lost proposals",
                                                       ", a pair with a witness"};
  char text[400];
  std::snprintf(text, sizeof text, "seed %llu%s: %d members, %d clients on %d keys for %.0f s, snapshots every %llu entries, trouble every %.1f s",
                static_cast<unsigned long long>(profile.seed), kSceneNames[static_cast<std::size_t>(profile.scene)], profile.members, profile.clients, profile.keys,
                static_cast<double>(profile.duration_ns) / 1e9, static_cast<unsigned long long>(profile.snapshot_count),
                static_cast<double>(profile.trouble_every_ns) / 1e9);
  return text;
}

}  // namespace etcd::sim
