#include "sim/settings_check.h"

#include <algorithm>
#include <utility>

#include "sim/scheduler.h"

namespace etcd::sim {

namespace {

// The manual says ten seconds, but the member counts rounds, and each new leader adds a round.
constexpr std::int64_t kKeyHolderCountsNs = 4 * kSecond;
constexpr int kMinQuestionsToSilentVoter = 2;

std::vector<const archive::Base*> complete_bases(const std::vector<archive::Chain>& catalog) {
  std::vector<const archive::Base*> bases;
  for (const archive::Chain& chain : catalog) {
    for (const archive::Base& base : chain.bases) {
      if (base.is_complete) bases.push_back(&base);
    }
  }
  return bases;
}

bool has_only_encrypted_bases(const std::vector<archive::Chain>& catalog) {
  const auto bases = complete_bases(catalog);
  return !bases.empty() && std::ranges::all_of(bases, [](const archive::Base* base) {
    return base->lock == archive::Lock::kEncrypted;
  });
}

// Returns the flag that still demands the base `gone`; nullptr if there is none.
const char* flag_that_keeps(const policy::ArchiveSettings& settings, const archive::Base& gone,
                            const std::vector<const archive::Base*>& others, std::int64_t now_ms) {
  const auto is_old = [&](auto* base) { return base->stored_ms <= now_ms - settings.keep.count(); };
  const auto is_checked = [&](auto* base) { return base->is_checked && base->index >= gone.index; };
  if (std::ranges::none_of(others, is_old)) return "--archive-keep";
  if (others.size() < settings.keep_bases) return "--archive-keep-bases";
  if (settings.checks && std::ranges::none_of(others, is_checked)) return "--archive-check";
  return nullptr;
}

}  // namespace

SettingsCheck::SettingsCheck(MemberId self, const policy::ArchiveSettings& own,
                             const policy::SettingsByVoter& remembered)
    : self_(self), own_(own) {
  for (const auto& [id, settings] : remembered) voters_[id].settings = settings;
}

void SettingsCheck::see_members(const cluster::View& view, std::int64_t now_ns) {
  std::map<MemberId, Voter> before = std::exchange(voters_, {});
  knows_key_holder_ = false;
  for (const cluster::Member& member : view.members) {
    if (member.is_learner || member.id == self_) continue;
    const Voter& voter = voters_[member.id] = before[member.id];
    if (now_ns < voter.holds_key_until_ns) knows_key_holder_ = true;
  }
}

void SettingsCheck::see_question(MemberId voter) {
  ++voters_.at(voter).questions;
}

void SettingsCheck::see_report(MemberId voter, const policy::ArchiveReport& report,
                               std::int64_t now_ns) {
  if (!voters_.contains(voter)) return;
  const bool holds_key = report.settings && report.settings->has_key && !report.wrote_wrong_state;
  voters_[voter] = {.settings = report.settings,
                    .has_answered = true,
                    .holds_key_until_ns = holds_key ? now_ns + kKeyHolderCountsNs : 0};
}

policy::SettingsByVoter SettingsCheck::last_reported() const {
  policy::SettingsByVoter reported;
  for (const auto& [id, voter] : voters_) {
    if (voter.settings) reported[id] = *voter.settings;
  }
  return reported;
}

bool SettingsCheck::lacks_first_answers() const {
  return std::ranges::any_of(voters_, [](const auto& voter) {
    return !voter.second.has_answered && voter.second.questions < kMinQuestionsToSilentVoter;
  });
}

std::optional<std::string> SettingsCheck::judge_beginning(
    const std::vector<archive::Chain>& catalog) {
  began_before_encryption_ = !has_only_encrypted_bases(catalog);
  if (std::exchange(has_begun_, true) || own_.has_key || !lacks_first_answers()) return {};
  return "begins to archive without a key before the voters could answer";
}

// A writer that has begun earlier finds an encrypted base only with its next survey.
std::optional<std::string> SettingsCheck::judge_change(const std::vector<archive::Chain>& catalog,
                                                       const std::string& name) const {
  if (own_.has_key) return {};
  if (knows_key_holder_) return "lacks the key of a running voter, but changes " + name;
  if (began_before_encryption_ || !has_only_encrypted_bases(catalog)) return {};
  return "lacks the key of the encrypted archive, but changes " + name;
}

std::optional<std::string> SettingsCheck::judge_removal(const std::vector<archive::Chain>& catalog,
                                                        const std::string& name,
                                                        std::int64_t now_ms) const {
  std::vector<const archive::Base*> others = complete_bases(catalog);
  const auto found = std::ranges::find_if(others, [&](const archive::Base* base) {
    return name.starts_with(base->folder + std::string(archive::kBaseDescription));
  });
  if (found == others.end()) return {};
  const archive::Base& gone = **found;
  others.erase(found);
  // A side branch's base restores nothing that an earlier base does not.
  if (std::ranges::any_of(others, [&](auto* base) { return base->index <= gone.index; })) return {};
  if (lacks_first_answers()) return "removes " + name + " before the voters could answer";
  policy::SettingsByVoter all = last_reported();
  all[self_] = own_;
  for (const auto& [id, settings] : all) {
    if (const char* const flag = flag_that_keeps(settings, gone, others, now_ms))
      return "removes " + name + " against " + flag + " of " + cluster::to_hex(id);
  }
  return {};
}

}  // namespace etcd::sim
