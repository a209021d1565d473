#include "ctl/maintenance/status_table.h"

#include "base/go_text.h"
#include "base/hex.h"
#include "base/url.h"
#include "ctl/answers.h"

namespace etcd::ctl {

namespace {

std::string size_text(std::int64_t bytes) {
  return base::human_bytes(static_cast<std::uint64_t>(bytes));
}

// In whole percent, rounded like in Go's etcdctl.
std::string unused_part(const client::StatusResponse& status) {
  if (status.dbSize <= 0) return "0%";
  return std::to_string(100 - status.dbSizeInUse * 100 / status.dbSize) + "%";
}

}  // namespace

std::string text_of(bool value) {
  return value ? "true" : "false";
}

const std::vector<std::string> kStatusHeadings = {"endpoint",
                                                  "ID",
                                                  "version",
                                                  "storage version",
                                                  "db size",
                                                  "in use",
                                                  "percentage not in use",
                                                  "quota",
                                                  "is leader",
                                                  "is learner",
                                                  "raft term",
                                                  "raft index",
                                                  "raft applied index",
                                                  "errors",
                                                  "downgrade target version",
                                                  "downgrade enabled"};

std::vector<std::string> status_row(const std::string& endpoint,
                                    const client::StatusResponse& status) {
  const client::DowngradeInfo downgrade = status.downgradeInfo.value_or(client::DowngradeInfo{});
  return {endpoint,
          base::hex_number(status.header.member_id),
          status.version,
          status.storageVersion,
          size_text(status.dbSize),
          size_text(status.dbSizeInUse),
          unused_part(status),
          size_text(status.dbSizeQuota),
          text_of(status.leader == status.header.member_id),
          text_of(status.isLearner),
          std::to_string(status.raftTerm),
          std::to_string(status.raftIndex),
          std::to_string(status.raftAppliedIndex),
          base::join(status.errors, ", "),
          downgrade.targetVersion,
          text_of(downgrade.enabled)};
}

}  // namespace etcd::ctl
