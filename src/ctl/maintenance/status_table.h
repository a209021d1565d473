// A member's status as a row of `endpoint status`.
#pragma once

#include <string>
#include <vector>

#include "client/messages.h"

namespace etcd::ctl {

std::string text_of(bool value);

extern const std::vector<std::string> kStatusHeadings;
std::vector<std::string> status_row(const std::string& endpoint,
                                    const client::StatusResponse& status);

}  // namespace etcd::ctl
