// The canonical encoding of a request: the only one that this member proposes.
//
// Protobuf has many encodings of one message, and the versions of etcd do not agree on all of them.
// etcd 3.6.17 takes a range_end that is present but empty for "all keys from here on". It exits on
// a known field of another wire type, and of a sub-message in pieces it keeps only the last piece.
//
// In the canonical encoding, at every depth:
//   - fields come in ascending order, and only a repeated field comes more than once;
//   - a scalar with its default value is left out, unless it is the member of a oneof;
//   - varints are as short as they can be, a bool is 1, and an enum is a sign-extended int32;
//   - there are no unknown fields. Go keeps them, but another version may give them a meaning.
// Values are not checked here: see check.h, and the decoders for UTF-8.
#pragma once

#include <cstddef>
#include <limits>
#include <string>
#include <string_view>

#include "apply/request.h"
#include "base/result.h"

namespace etcd::apply {

// False also for malformed bytes. Copies nothing, and allocates only if there are sub-messages.
bool is_canonical(RequestKind kind, std::string_view request);

// The same request in the canonical encoding; kInvalid if Go's etcd 3.7 would find its wire format
// malformed, or if messages nest deeper than `max_depth`. It takes a few times the size of the
// request in memory, and about 150 bytes for each level of nesting.
Result<std::string> to_canonical(RequestKind kind, std::string_view request,
                                 std::size_t max_depth = std::numeric_limits<std::size_t>::max());

}  // namespace etcd::apply
