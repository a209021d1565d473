// The doctor's output, for people and for programs. Pure.
#pragma once

#include <string>

#include "doctor/diagnosis.h"
#include "doctor/facts.h"

namespace etcd::doctor {

// The text has no control characters except for the ends of its own lines.
std::string report_text(const Diagnosis& diagnosis);

// Returns one object with the diagnosis and the facts. Ids are hexadecimal texts, because
// JavaScript's numbers cannot hold them.
std::string report_json(const Facts& facts, const Diagnosis& diagnosis);

}  // namespace etcd::doctor
