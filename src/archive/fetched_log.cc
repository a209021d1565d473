#include "archive/fetched_log.h"

#include <algorithm>
#include <cstring>
#include <utility>

#include "archive/zstd.h"

namespace etcd::archive {

namespace {

bool contains(std::string_view text, std::string_view part) {
  return part.empty() || ::memmem(text.data(), text.size(), part.data(), part.size()) != nullptr;
}

// An object may have been copied over another one.
Status check_fits_name(const std::vector<Delta>& deltas, const LogFile& file) {
  const ChainId chain = file.version == 1 ? 0 : file.chain;
  LogIndex reached = file.from;
  for (const Delta& delta : deltas) {
    if (delta.chain != chain || delta.from > reached) break;
    reached = std::max(reached, delta.to);
  }
  if (file.is_clipped ? reached >= file.to : reached == file.to) return {};
  return fail(Errc::kCorrupt, "it has other changes than its name says");
}

Result<FetchedLog> read_content(std::string_view content, const LogFile& file,
                                std::string_view wanted) {
  TRY_ASSIGN(std::string log, decompress(content, kMaxLogBytes));
  FetchedLog fetched{.bytes = std::make_unique<const std::string>(std::move(log)), .deltas = {}};
  const Changes changes = contains(*fetched.bytes, wanted) ? Changes::kRead : Changes::kSkip;
  TRY_ASSIGN(fetched.deltas, read_log(*fetched.bytes, changes));
  TRY(check_fits_name(fetched.deltas, file));
  std::erase_if(fetched.deltas, [&](const Delta& delta) { return delta.to > file.to; });
  return fetched;
}

}  // namespace

Result<FetchedLog> fetch_log(Store& store, const LogFile& file, std::string_view wanted) {
  if (const Status open = check_unlocked(file.lock); !open) return fail_at(file.name, open.error());
  TRY_ASSIGN(const std::string content, fetch_object(store, file.name));
  auto fetched = read_content(content, file, wanted);
  if (!fetched) return fail_at(file.name, fetched.error());
  return fetched;
}

Result<std::string> fetch_object(Store& store, const std::string& name) {
  auto content = store.get(name);
  if (content || !is_unreadable(content.error()) || content.error().path == name) return content;
  return fail_at(name, content.error());
}

tl::unexpected<Error> fail_at(const std::string& name, Error error) {
  error.detail = name + ": " + describe(error);
  error.path = name;
  return fail(std::move(error));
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

bool is_unreadable(const Error& error) {
  return error.code == Errc::kCorrupt || error.code == Errc::kUnsupported ||
         error.code == Errc::kNotExist;
}

}  // namespace etcd::archive
