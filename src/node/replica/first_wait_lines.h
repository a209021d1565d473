// What the log says of the first election's wait, which a member cuts short: etcd's lines.
#pragma once

#include <cstdint>

#include "base/go_text.h"
#include "base/log.h"
#include "cluster/member.h"

namespace etcd::node {

struct FirstWait {
  MemberId member;
  std::uint32_t election_ticks = 0;
  std::int64_t tick_ns = 0;
  bool is_alone = false;  // nobody else can be elected
  bool shortens = false;  // it ends early once others answer
};

inline base::Logger::Fields skipping_fields(const FirstWait& wait, std::uint32_t skipped) {
  const auto lasts = [&](std::uint32_t ticks) {
    return base::format_duration(base::Duration(ticks * wait.tick_ns));
  };
  return {{"local-member-id", cluster::to_hex(wait.member)},
          {"forward-ticks", skipped},
          {"forward-duration", lasts(skipped)},
          {"election-ticks", wait.election_ticks},
          {"election-timeout", lasts(wait.election_ticks)}};
}

inline void log_first_wait(const FirstWait& wait, base::Logger& logger) {
  const base::Logger::Fields ticks = {{"election-ticks", wait.election_ticks}};
  if (wait.is_alone) {
    logger.info("started as single-node; fast-forwarding election ticks",
                skipping_fields(wait, wait.election_ticks - 1));
  } else if (wait.shortens) {
    logger.info("starting initial election tick advance", ticks);
  } else {
    logger.info("skipping initial election tick advance", ticks);
  }
}

}  // namespace etcd::node
