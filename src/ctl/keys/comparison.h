// Parses a comparison of `txn`: `mod("key") > "0"`.
#pragma once

#include <string_view>

#include "base/result.h"
#include "client/messages.h"

namespace etcd::ctl {

// The targets are value, version, create, mod and lease, with etcd's short names for them. The
// operators are = != < > and, for versions and revisions, <= >=. Errors: kInvalid with etcd's text.
Result<client::Compare> parse_comparison(std::string_view line);

}  // namespace etcd::ctl
