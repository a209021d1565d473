// The doctor's output, for people and for programs. Pure.
#pragma once

#include <string>

#include "ctl/doctor/diagnosis.h"
#include "ctl/doctor/facts.h"

namespace etcd::ctl::doctor {

// The text has no control characters except for the ends of its own lines.
std::string report_text(const Diagnosis& diagnosis);

// Returns one object with the diagnosis and the facts. Ids are hexadecimal texts, because
// JavaScript's numbers cannot hold them.
std::string report_json(const Facts& facts, const Diagnosis& diagnosis);

}  // namespace etcd::ctl::doctor
