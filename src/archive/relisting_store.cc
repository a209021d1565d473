#include "archive/relisting_store.h"

#include <algorithm>

#include "archive/log_format.h"
#include "archive/zstd.h"
#include "base/wire.h"

namespace etcd::archive {

namespace {

constexpr std::uint32_t kDeltaToField = 2;  // See archive.proto.
// A joined file may itself be joined and removed, but only once in ten minutes.
constexpr int kMaxRelistings = 3;

bool holds_deltas_of(const LogFile& file, const LogFile& part) {
  return file.chain == part.chain && file.name != part.name && file.lock == Lock::kNone &&
         file.from <= part.from && file.to >= part.to;
}

LogIndex end_of_delta(std::string_view delta) {
  base::WireReader fields(delta);
  while (const auto field = fields.next()) {
    if (field->number == kDeltaToField) return LogIndex(field->varint);
  }
  return {};
}

// The reader checks the result as it checks any log file.
std::string part_of_log(std::string_view log, const LogFile& part) {
  std::string deltas;
  base::WireReader fields(log);
  while (const auto field = fields.next()) {
    const LogIndex end = end_of_delta(field->bytes);
    if (end > part.from && end <= part.to)
      base::WireWriter(deltas).bytes(field->number, field->bytes);
  }
  return compress(deltas);
}

}  // namespace

Result<std::string> RelistingStore::get(const std::string& name) {
  auto content = inner_->get(name);
  if (content || content.error().code != Errc::kNotExist) return content;
  const std::vector<Chain> named = read_catalog({StoredObject{.name = name}});
  if (named.empty() || named.front().version == 1 || named.front().logs.empty()) return content;
  const LogFile& part = named.front().logs.front();
  TRY_ASSIGN(const bool is_joined, fetch_joined(part));
  if (!is_joined) return content;
  return part_of_log(joined_->log, part);
}

Result<bool> RelistingStore::fetch_joined(const LogFile& part) {
  if (joined_ && holds_deltas_of(joined_->file, part)) return true;
  joined_.reset();
  for (int attempt = 0; attempt < kMaxRelistings; ++attempt) {
    TRY(list_folder_of(part));
    const auto file = std::ranges::find_if(
        relisted_->logs, [&](const LogFile& one) { return holds_deltas_of(one, part); });
    if (file == relisted_->logs.end()) return false;
    const auto frames = inner_->get(file->name);
    if (!frames && frames.error().code == Errc::kNotExist) {
      relisted_.reset();
      continue;
    }
    auto log = frames ? decompress(*frames, kMaxLogBytes) : fail(frames.error());
    if (!log) return fail(log.error().code, file->name + ": " + describe(log.error()));
    joined_ = Joined{.file = *file, .log = std::move(*log)};
    return true;
  }
  return false;
}

// A listing that already lacks the part has the file that replaced it, if there is one.
Status RelistingStore::list_folder_of(const LogFile& part) {
  if (relisted_ && relisted_->id == part.chain &&
      std::ranges::count(relisted_->logs, part.name, &LogFile::name) == 0) {
    return {};
  }
  TRY_ASSIGN(const auto objects, inner_->list(part.name.substr(0, part.name.rfind('/') + 1)));
  std::vector<Chain> chains = read_catalog(objects);
  relisted_ = chains.empty() ? Chain{.id = part.chain} : std::move(chains.front());
  return {};
}

Result<std::vector<StoredObject>> RelistingStore::list(const std::string& prefix) {
  relisted_.reset();
  return inner_->list(prefix);
}

Result<ListingPage> RelistingStore::list_after(const std::string& prefix, const std::string& after,
                                               std::size_t enough) {
  relisted_.reset();
  return inner_->list_after(prefix, after, enough);
}

}  // namespace etcd::archive
