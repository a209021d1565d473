#include "member/archive_settings.h"

#include <algorithm>
#include <string>

#include "base/whole_number.h"
#include "cluster/member.h"

namespace etcd::member {

void write_settings(const ArchiveSettings& settings, base::JsonWriter& json) {
  json.key("settings").begin_object().field("hasKey", settings.has_key);
  json.field("keepMilliseconds", settings.keep.count()).field("keepBases", settings.keep_bases);
  json.field("checks", settings.checks).end_object();
}

std::optional<ArchiveSettings> read_settings(const base::JsonReader& json) {
  const auto fields = json.object("settings");
  ArchiveSettings settings;
  std::int64_t keep_ms = -1;
  if (!fields || !fields->read("hasKey", settings.has_key) ||
      !fields->read("keepMilliseconds", keep_ms) || keep_ms < 0 ||
      !fields->read("keepBases", settings.keep_bases) || !fields->read("checks", settings.checks)) {
    return std::nullopt;
  }
  settings.keep = std::chrono::milliseconds(keep_ms);
  return settings;
}

void write_voters(const SettingsByVoter& voters, base::JsonWriter& json) {
  json.key("voters").begin_array();
  for (const auto& [id, settings] : voters) {
    write_settings(settings, json.begin_object().field("id", cluster::to_hex(id)));
    json.end_object();
  }
  json.end_array();
}

SettingsByVoter read_voters(std::string_view json) {
  const auto file = base::JsonReader::parse(json);
  if (!file) return {};
  const auto listed = file->objects("voters");
  if (!listed) return {};
  SettingsByVoter voters;
  for (const base::JsonReader& voter : *listed) {
    std::string hex;
    if (!voter.read("id", hex)) continue;
    const auto id = base::whole_number<std::uint64_t>(hex, 16);
    const auto settings = read_settings(voter);
    if (id && settings) voters[MemberId(*id)] = *settings;
  }
  return voters;
}

VoterSettings::VoterSettings(MemberId self, const SettingsByVoter& saved) : self_(self) {
  for (const auto& [id, settings] : saved) voters_[id].last.settings = settings;
}

void VoterSettings::set_members(const cluster::View& view) {
  const std::lock_guard lock(mutex_);
  std::map<MemberId, Voter> voters;
  for (const cluster::Member& member : view.members) {
    if (member.id != self_ && !member.is_learner) voters[member.id] = voters_[member.id];
  }
  voters_.swap(voters);
  knows_members_ = true;
}

void VoterSettings::heard(MemberId member, const Answer& answer) {
  const std::lock_guard lock(mutex_);
  const auto found = voters_.find(member);
  if (found != voters_.end()) found->second = {.last = answer, .has_answered = true};
}

void VoterSettings::end_round() {
  const std::lock_guard lock(mutex_);
  for (auto& [id, voter] : voters_)
    voter.silent_rounds = std::min(voter.silent_rounds + 1, kKeyHolderRounds);
}

bool VoterSettings::awaits_first_answers() const {
  const std::lock_guard lock(mutex_);
  return !knows_members_ || std::ranges::any_of(voters_, [](const auto& voter) {
    return !voter.second.has_answered && voter.second.silent_rounds < kFirstAnswerRounds;
  });
}

VoterSettings::KeyHolder VoterSettings::key_holder() const {
  const bool is_unknown = awaits_first_answers();
  const std::lock_guard lock(mutex_);
  KeyHolder holder = KeyHolder::kNone;
  for (const auto& [id, voter] : voters_) {
    if (!voter.last.settings || !voter.last.settings->has_key) continue;
    if (!voter.last.is_fenced && voter.silent_rounds < kKeyHolderRounds) return KeyHolder::kRunning;
    holder = KeyHolder::kAbsent;
  }
  return is_unknown ? KeyHolder::kUnknown : holder;
}

std::optional<archive::Keep> VoterSettings::longest(archive::Keep own) const {
  if (awaits_first_answers()) return std::nullopt;
  for (const auto& [id, settings] : last_reported()) {
    own.age_ms = std::max(own.age_ms, settings.keep.count());
    own.bases = std::max<std::size_t>(own.bases, settings.keep_bases);
    own.needs_check = own.needs_check || settings.checks;
  }
  return own;
}

SettingsByVoter VoterSettings::last_reported() const {
  const std::lock_guard lock(mutex_);
  SettingsByVoter reported;
  for (const auto& [id, voter] : voters_) {
    if (voter.last.settings) reported[id] = *voter.last.settings;
  }
  return reported;
}

}  // namespace etcd::member
