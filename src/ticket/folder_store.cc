#include "ticket/folder_store.h"

#include <sys/vfs.h>

#include <array>
#include <vector>

#include "cluster/member.h"

namespace etcd::ticket {

namespace {

// They are in the order in which a ticket can pass through them, so a read misses no rename.
std::vector<Ticket> possible_states(const Name& name) {
  std::vector<Ticket> states = {{.state = Ticket::State::kOpen, .version = "open"}};
  for (const MemberId winner : {name.members[0], name.members[1], kRecovery})
    states.push_back({Ticket::State::kWon, winner, cluster::to_hex(winner)});
  return states;
}

// The file is overwritten in place. With two copies, a torn write cannot show a higher counter.
std::string counter_line(std::uint64_t counter) {
  return std::to_string(counter) + " " + std::to_string(counter) + "\n";
}

Result<std::uint64_t> read_counter(base::File& file) {
  std::array<char, 64> bytes = {};
  TRY_ASSIGN(const std::size_t size, file.pread(0, bytes.data(), bytes.size()));
  const std::string_view content(bytes.data(), size);
  const std::uint64_t counter = parse_counter(content);
  return content.starts_with(counter_line(counter)) ? counter : 0;
}

bool is_on_fuse(const std::string& folder) {
  constexpr int kFuseMagic = 0x65735546;  // Older kernel headers lack FUSE_SUPER_MAGIC.
  struct statfs found {};
  return ::statfs(folder.c_str(), &found) == 0 && found.f_type == kFuseMagic;
}

}  // namespace

std::string FolderStore::path_of(const Name& name, const std::string& version) const {
  return base::join_path(folder_, name.text + "." + version);
}

std::string FolderStore::record_of(const Name& name, MemberId winner) const {
  return path_of(name, "won-by-" + cluster::to_hex(winner));
}

// An earlier attempt may have left the record.
Status FolderStore::record_winner(const Name& name, MemberId winner) {
  const auto file = files_->open(record_of(name, winner), base::OpenMode::kCreateNew);
  if (!file && file.error().code != Errc::kExists) return fail(file.error());
  if (file) TRY((*file)->sync());
  return files_->sync_directory(folder_);
}

// The record may belong to root, so a server cannot open it.
Result<MemberId> FolderStore::find_former_winner(const Name& name) {
  for (const MemberId member : name.members) {
    const auto size = files_->file_size(record_of(name, member));
    if (size) return member;
    if (size.error().code != Errc::kNotExist) return fail(size.error());
  }
  return MemberId();
}

Status FolderStore::create(const Name& name) {
  if (is_on_fuse(folder_))
    return fail(Errc::kUnsupported, folder_ + " is a FUSE mount, whose rename may not be atomic");
  TRY_ASSIGN(const auto file, files_->open(path_of(name, "open"), base::OpenMode::kCreateNew));
  TRY(file->sync());
  return files_->sync_directory(folder_);
}

// The first sync opens the directory, which makes a client of NFS check the names that it has
// cached. The second sync covers a rename whose process has ended before its own sync.
Result<Ticket> FolderStore::read(const Name& name) {
  TRY(files_->sync_directory(folder_));
  for (Ticket& state : possible_states(name)) {
    const auto file = files_->open(path_of(name, state.version), base::OpenMode::kRead);
    if (!file && file.error().code == Errc::kNotExist) continue;
    if (!file) return fail(file.error());
    if (state.is_open()) return state;
    TRY(files_->sync_directory(folder_));
    TRY_ASSIGN(state.counter, read_counter(**file));
    if (state.is_won_by(kRecovery)) {
      TRY_ASSIGN(state.former_winner, find_former_winner(name));
    }
    return state;
  }
  return Ticket();
}

Status FolderStore::swap(const Name& name, const std::string& version, MemberId winner) {
  if (version != "open" && !cluster::parse_hex_id(version))
    return fail(Errc::kInvalid, "the version is not one of a ticket in a directory");
  for (const MemberId member : name.members) {
    if (winner == kRecovery && version == cluster::to_hex(member)) TRY(record_winner(name, member));
  }
  Status renamed = files_->rename(path_of(name, version), path_of(name, cluster::to_hex(winner)));
  if (!renamed && renamed.error().code == Errc::kNotExist) renamed.error().code = Errc::kExists;
  return renamed;
}

Status FolderStore::advance(const Name& name, const Ticket& won, std::uint64_t counter) {
  const auto file =
      files_->open(path_of(name, cluster::to_hex(won.winner)), base::OpenMode::kReadWrite);
  if (!file) return file.error().code == Errc::kNotExist ? fail(Errc::kExists) : fail(file.error());
  TRY((*file)->pwrite(0, counter_line(counter)));
  return (*file)->sync_data();
}

Status FolderStore::remove(const Name& name) {
  std::vector<std::string> paths;
  for (const Ticket& state : possible_states(name)) paths.push_back(path_of(name, state.version));
  for (const MemberId member : name.members) paths.push_back(record_of(name, member));
  for (const std::string& path : paths) {
    Status removed = files_->remove(path);
    if (!removed && removed.error().code != Errc::kNotExist) return removed;
  }
  return files_->sync_directory(folder_);
}

}  // namespace etcd::ticket
