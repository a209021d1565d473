// ArchiveTurn: which member writes the archive, which one checks it, and which retention applies.
// It follows from the voters' reports, so that one host with stale settings cannot weaken it.
//
// The order is the leader, then the other voters by id. A member writes unless one before it does
// and keeps up. So a leader without an archive, as a Go member, or one that cannot reach the
// storage is skipped. Two that write at a time do no harm, unless both find the archive empty and
// begin a history each. A member with a key skips those without a key, which stand back.
//
// For keys and retention, a voter's silence is counted in rounds. A round ends about once a second,
// but only while this member reaches a quorum. So its own pause or partition never looks like
// another voter's failure.
//
// Owner: the ArchiveStage; any thread may call it. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>

#include "archive/retention.h"
#include "cluster/cluster.h"
#include "policy/archive/formats.h"

namespace etcd::policy {

class ArchiveTurn {
 public:
  static constexpr int kFirstAnswerRounds = 3;
  // A silent voter with a key counts as running for so many rounds, which outlast a restart.
  static constexpr int kKeyHolderRounds = 10;

  enum class KeyHolder : std::uint8_t {
    kNone,     // No other voter has reported a key.
    kUnknown,  // The first answers are still missing.
    kRunning,
    kAbsent,  // All voters that have reported a key are down or fenced.
  };

  // `saved` is the result of last_reported() in the previous process.
  ArchiveTurn(MemberId self, std::int64_t now_ns, const ArchiveSettings& own = {},
              const SettingsByVoter& saved = {});

  // Forgets the members that are not voters in `view`.
  void set_members(const cluster::View& view);
  // Another voter has answered. A voter without an archive has no report.
  void heard(MemberId member, const std::optional<ArchiveReport>& report, std::int64_t now_ns);
  void end_round();
  // As of now. `leader` 0: none is known.
  void look(const cluster::View& view, MemberId leader, std::int64_t now_ns);

  // Only the thread that calls look() may call these two.
  bool is_writer() const { return is_writer_; }
  // The last in the order that can check the archive: one that stands by, unless it is alone.
  bool is_checker() const { return is_checker_; }
  // Whether further rounds can change the result of longest(), or end KeyHolder::kUnknown.
  bool awaits_first_answers() const;
  KeyHolder key_holder() const;
  // The strictest of each limit among `own` and the last reports; nothing before the first answers.
  std::optional<archive::Keep> longest(archive::Keep own) const;
  SettingsByVoter last_reported() const;
  // Returns true once after a member has reported `wrote_wrong_state` or more `settled_disputes`.
  bool take_need_for_base();
  // Returns the `base` of another member that writes; an empty text if there is none.
  std::string base_of_other_writer(std::int64_t now_ns) const;

 private:
  struct Voter {
    std::optional<ArchiveSettings> settings = {};  // They may be from the previous process.
    bool has_answered = false;
    int silent_rounds = 0;
    ArchiveReport report = {};
    std::optional<std::int64_t> first_report_ns = {};
    std::int64_t report_ns = 0;
  };
  // Returns nullptr for a member that is silent, or that stands back for lack of a key.
  const Voter* taking_part(MemberId member, std::int64_t now_ns) const;

  const MemberId self_;
  const std::int64_t begun_ns_;
  const ArchiveSettings own_;
  mutable std::mutex mutex_;  // It guards the members below.
  std::optional<std::int64_t> first_leader_ns_;
  bool has_been_writer_ = false;
  bool is_writer_ = false;
  bool is_checker_ = false;
  bool knows_members_ = false;
  bool needs_base_ = false;
  std::map<MemberId, Voter> voters_;
};

}  // namespace etcd::policy
