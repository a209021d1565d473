// SettingsCheck: one process keeps the promises for members with different archive settings
// (docs/operate/backup.md#members-with-different-settings).
//
// It judges the process's calls to the storage by the reports that the network has delivered to it.
// It does not read the state of the ArchiveStage. Each judging function returns what is wrong.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "cluster/cluster.h"
#include "policy/archive/formats.h"

namespace etcd::sim {

class SettingsCheck {
 public:
  // `remembered` has the reports that an earlier process of the member had to save.
  SettingsCheck(MemberId self, const policy::ArchiveSettings& own,
                const policy::SettingsByVoter& remembered);

  // Call it before each ArchiveStage::step().
  void see_members(const cluster::View& view, std::int64_t now_ns);
  void see_question(MemberId voter);
  // A voter without an archive gives an empty report.
  void see_report(MemberId voter, const policy::ArchiveReport& report, std::int64_t now_ns);
  policy::SettingsByVoter last_reported() const;

  // The writer lists the archive before it begins.
  std::optional<std::string> judge_beginning(const std::vector<archive::Chain>& catalog);
  // The process is about to store or remove the object `name`.
  std::optional<std::string> judge_change(const std::vector<archive::Chain>& catalog,
                                          const std::string& name) const;
  std::optional<std::string> judge_removal(const std::vector<archive::Chain>& catalog,
                                           const std::string& name, std::int64_t now_ms) const;

 private:
  struct Voter {
    std::optional<policy::ArchiveSettings> settings = {};
    bool has_answered = false;
    int questions = 0;
    std::int64_t holds_key_until_ns = 0;
  };

  bool lacks_first_answers() const;

  MemberId self_;
  policy::ArchiveSettings own_;
  std::map<MemberId, Voter> voters_;
  bool knows_key_holder_ = false;  // This is as of the last step.
  bool has_begun_ = false;
  bool began_before_encryption_ = false;
};

}  // namespace etcd::sim
