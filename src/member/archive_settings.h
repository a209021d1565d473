// VoterSettings: the archive settings that the other voters last reported, and what they allow this
// member to do. With them, one host with stale settings cannot weaken the archive.
//
// A voter's silence is counted in rounds, not in time. A round ends about once a second, but only
// while this member reaches a quorum. So its own pause or partition never looks like another
// voter's failure.
//
// Owner: the archive thread; any thread may call it. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string_view>

#include "archive/retention.h"
#include "base/ids.h"
#include "base/json_reader.h"
#include "base/json_writer.h"
#include "cluster/cluster.h"

namespace etcd::member {

struct ArchiveSettings {
  bool has_key = false;
  std::chrono::milliseconds keep = {};
  std::uint64_t keep_bases = 0;
  bool checks = false;

  friend bool operator==(const ArchiveSettings&, const ArchiveSettings&) = default;
};
using SettingsByVoter = std::map<MemberId, ArchiveSettings>;

// These write and read the field "settings" of an object. Invalid settings count as missing.
void write_settings(const ArchiveSettings& settings, base::JsonWriter& json);
std::optional<ArchiveSettings> read_settings(const base::JsonReader& json);
// The same for the field "voters" of member/archive.json.
void write_voters(const SettingsByVoter& voters, base::JsonWriter& json);
SettingsByVoter read_voters(std::string_view json);

class VoterSettings {
 public:
  // A voter gets so many rounds for its first answer.
  static constexpr int kFirstAnswerRounds = 3;
  // A silent voter with a key counts as running for so many rounds, which outlast a restart.
  static constexpr int kKeyHolderRounds = 10;

  struct Answer {
    std::optional<ArchiveSettings> settings = {};  // Go's etcd and older releases report nothing.
    bool is_fenced = false;                        // A fenced voter writes nothing.
  };
  enum class KeyHolder : std::uint8_t {
    kNone,     // No other voter has reported a key.
    kUnknown,  // The first answers are still missing.
    kRunning,
    kAbsent,  // All voters that have reported a key are down or fenced.
  };

  // `saved` is the result of last_reported() in the previous process.
  VoterSettings(MemberId self, const SettingsByVoter& saved);

  // Forgets the members that are not voters in `view`.
  void set_members(const cluster::View& view);
  void heard(MemberId member, const Answer& answer);
  void end_round();
  // Whether further rounds can change the result of longest(), or end KeyHolder::kUnknown.
  bool awaits_first_answers() const;

  KeyHolder key_holder() const;
  // Returns the strictest of each limit among `own` and the voters' last reports. Returns nothing
  // before the first answers.
  std::optional<archive::Keep> longest(archive::Keep own) const;
  SettingsByVoter last_reported() const;

 private:
  struct Voter {
    Answer last = {};
    bool has_answered = false;
    int silent_rounds = 0;
  };

  const MemberId self_;
  mutable std::mutex mutex_;  // It guards the members below.
  bool knows_members_ = false;
  std::map<MemberId, Voter> voters_;
};

}  // namespace etcd::member
