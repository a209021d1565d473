#include "archive/fetched_log.h"

#include <algorithm>

namespace etcd::archive {

namespace {

Delta head_of(const Delta& delta) {
  return {.from = delta.from,
          .to = delta.to,
          .moments = delta.moments,
          .whole = delta.whole,
          .chain = delta.chain,
          .term = delta.term,
          .compacted = delta.compacted};
}

Status read_content(FetchedLog& log, const LogFile& file, const VisitDelta& visit,
                    std::string_view wanted) {
  const ChainId chain = file.version == 1 ? 0 : file.chain;
  LogIndex reached = file.from;
  bool is_connected = true;
  const auto take = [&](const Delta& delta) -> Status {
    is_connected = is_connected && delta.chain == chain && delta.from <= reached;
    if (is_connected) reached = std::max(reached, delta.to);
    if (delta.to > file.to) return {};
    log.last = head_of(delta);
    return visit(delta);
  };
  Decompressor pieces = log.decompress();
  TRY(visit_log([&] { return pieces.next(); }, take, {.wanted = wanted}));
  log.log_bytes = pieces.returned_bytes();
  // An object may have been copied over another object.
  if (file.is_clipped ? reached >= file.to : reached == file.to) return {};
  return fail(Errc::kCorrupt, "it has other changes than its name says");
}

}  // namespace

Status FetchedLog::for_each(const VisitDelta& visit) {
  Decompressor pieces = decompress();
  return visit_log([&] { return pieces.next(); },
                   [&](const Delta& delta) { return delta.to > to ? Status() : visit(delta); });
}

Result<FetchedLog> fetch_log(Store& store, const LogFile& file) {
  return search_log(store, file, [](const Delta&) { return Status(); });
}

Result<FetchedLog> search_log(Store& store, const LogFile& file, const VisitDelta& visit,
                              std::string_view wanted) {
  if (const Status open = check_unlocked(file.lock); !open) return fail_at(file.name, open.error());
  FetchedLog log{.frames = FetchedObject(store, file.name, file.size), .to = file.to};
  const Status read = read_content(log, file, visit, wanted);
  if (!read) return blame(file.name, read.error());
  return log;
}

Status check_unlocked(Lock lock) {
  if (lock == Lock::kNone) return {};
  return fail(Errc::kUnsupported,
              lock == Lock::kEncrypted
                  ? "this part of the archive is encrypted; name the key with --key-file"
                  : "this part of the archive is not encrypted; read it with --key-file=''");
}

std::vector<const LogFile*> last_files_with_changes(const Chain& chain, std::size_t count) {
  const std::vector<const LogFile*> logs = all_logs_from(chain, LogIndex());
  std::vector<const LogFile*> chosen;
  for (std::size_t i = logs.size(); i-- > 0 && chosen.size() <= count;) {
    if (chosen.empty() || i == 0 || logs[i - 1]->revision < logs[i]->revision)
      chosen.push_back(logs[i]);
  }
  return chosen;
}

}  // namespace etcd::archive
