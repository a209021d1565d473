// Turns facts into findings. Pure.
//
// Problems come before warnings and advice, and causes before their effects. A finding hides the
// checks that would only report its symptoms. A finding rests on a count, never on one outlier.
// A check passes only if it had something to look at on each member that answers.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "doctor/facts.h"

namespace etcd::doctor {

enum class Severity : std::uint8_t { kProblem, kWarning, kAdvice };

struct Finding {
  Severity severity = Severity::kProblem;
  std::string text = {};
  // The commands are right only under this condition. It is set if they remove something.
  std::string only_if = {};
  std::vector<std::vector<std::string>> commands = {};  // Each is a list of words.
  std::string manual = {};                              // It names a page and perhaps a section.
  std::string check = {};
};

struct SkippedCheck {
  std::string check;
  std::string reason;
};

struct Diagnosis {
  std::vector<Finding> findings;
  std::vector<std::string> passed;
  std::vector<SkippedCheck> skipped;
  std::vector<std::string> unexamined;  // No check has looked at these members.
  std::vector<std::string> notes = {};  // They describe a witness, replicas and a rotation.

  bool has_problem() const {
    return !findings.empty() && findings.front().severity == Severity::kProblem;
  }
};

Diagnosis diagnose(const Facts& facts);

}  // namespace etcd::doctor
