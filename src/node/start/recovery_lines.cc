#include "node/start/recovery_lines.h"

#include "base/go_text.h"

namespace etcd::node {

void log_opened(const OpenedDb& opened, base::Logger& logger) {
  mvcc::Store& store = opened.machine.store();
  logger.info("opened backend db",
              {{"path", opened.db.path()},
               {"took", base::format_duration(base::Duration(opened.took_ns))}});
  logger.info("restore consistentIndex", {{"index", opened.machine.applied()}});
  const mvcc::CompactionProgress compaction = store.compaction();
  if (compaction.finished > Revision(0)) {
    logger.info("restored last compact revision",
                {{"meta-bucket-name-key", "finishedCompactRev"},
                 {"restored-compact-revision", compaction.finished}});
  }
  logger.info("kvstore restored", {{"current-rev", store.revision()}});
  if (compaction.scheduled > compaction.finished) {
    logger.info("resume scheduled compaction",
                {{"scheduled-compact-revision", compaction.scheduled}});
  }
}

void log_index(const RestoredIndex& restored, base::Logger& logger) {
  const FoundIndex& found = restored.found;
  base::Logger::Fields fields{{"keys", restored.store.index().key_count()},
                              {"took", base::format_duration(base::Duration(restored.took_ns))}};
  if (!found.status) {
    fields.emplace_back(found.status.error());
    return logger.warn("ignored the index file and read the whole database", fields);
  }
  if (!found.reader && restored.store.index().key_count() == 0) return;
  if (!found.reader)
    return logger.info("read the whole database, which names no index file", fields);
  fields.emplace_back("file-revision", found.reader->revision());
  fields.emplace_back("file-bytes", found.reader->file_bytes());
  logger.info("loaded the index file", fields);
}

void log_member(const Recovery& recovery, bool has_log, base::Logger& logger) {
  const base::LogField member("local-member-id", cluster::to_hex(recovery.member_id));
  const base::LogField cluster("cluster-id", cluster::to_hex(recovery.cluster_id));
  if (!has_log) return logger.info("starting local member", {member, cluster});
  logger.info("restarting local member",
              {cluster, member, {"commit-index", recovery.raft.hard_state.commit}});
}

}  // namespace etcd::node
