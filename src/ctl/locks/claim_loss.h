// The text with which `lock` and `elect` report that they have lost their claim.
#pragma once

#include <string>

#include "client/claim.h"

namespace etcd::ctl {

// Go's words, and the cause if it is known: "session expired (the key was deleted, ...)".
inline std::string describe_loss(const client::Claim& claim) {
  const std::optional<client::Error>& loss = claim.loss();
  return loss ? "session expired (" + loss->reason + ")" : "session expired";
}

}  // namespace etcd::ctl
