#include "archive/catalog.h"

#include <algorithm>
#include <cstdio>
#include <iterator>
#include <map>
#include <optional>
#include <tuple>
#include <utility>

#include "archive/time_stamp.h"
#include "base/plant.h"
#include "base/rng.h"
#include "base/url.h"
#include "base/whole_number.h"
#include "cluster/member.h"

namespace etcd::archive {

namespace {

constexpr std::string_view kCompressed = ".zst";
constexpr std::string_view kLogOrigin = "log";
constexpr std::string_view kBaseOrigin = "base";
constexpr std::string_view kIdleFolder = "idle";

template <typename Number>
std::string padded(Number number) {
  char text[32];
  std::snprintf(text, sizeof text, "%016llu", static_cast<unsigned long long>(number));
  return text;
}

Lock take_lock(std::string_view& name) {
  for (const auto& [suffix, lock] : {std::pair(kEncryptedSuffix, Lock::kEncrypted),
                                     std::pair(kNotEncryptedSuffix, Lock::kNotEncrypted)}) {
    if (!name.ends_with(suffix)) continue;
    name.remove_suffix(suffix.size());
    return lock;
  }
  return Lock::kNone;
}

std::optional<LogFile> parse_unlocked_log_name(std::string_view name) {
  if (!name.ends_with(kCompressed)) return std::nullopt;
  const auto parts = base::split(name.substr(0, name.size() - kCompressed.size()), '-');
  if (parts.size() != 5) return std::nullopt;
  const auto from = base::whole_number<std::uint64_t>(parts[0]);
  const auto to = base::whole_number<std::uint64_t>(parts[1]);
  const auto revision = base::whole_number<std::int64_t>(parts[2]);
  const auto time_ms = parse_time(parts[3]);
  const auto writer = base::whole_number<std::uint32_t>(parts[4], 16);
  if (!from || !to || !revision || !time_ms || !writer || *from >= *to) return std::nullopt;
  return LogFile{.from = LogIndex(*from),
                 .to = LogIndex(*to),
                 .revision = Revision(*revision),
                 .time_ms = *time_ms,
                 .writer = *writer};
}

std::optional<Base> parse_base_name(std::string_view name) {
  const auto parts = base::split(name, '-');
  if (parts.size() != 4) return std::nullopt;
  const auto index = base::whole_number<std::uint64_t>(parts[0]);
  const auto revision = base::whole_number<std::int64_t>(parts[1]);
  const auto time_ms = parse_time(parts[2]);
  const auto writer = base::whole_number<std::uint32_t>(parts[3], 16);
  if (!index || !revision || !time_ms || !writer) return std::nullopt;
  return Base{.index = LogIndex(*index),
              .revision = Revision(*revision),
              .time_ms = *time_ms,
              .writer = *writer};
}

std::optional<Origin> parse_origin(std::string_view kind, std::string_view chain,
                                   std::string_view index) {
  const auto id = base::whole_number<ChainId>(chain, 16);
  const auto at = base::whole_number<std::uint64_t>(index);
  if (!id || !at || (kind != kLogOrigin && kind != kBaseOrigin)) return std::nullopt;
  return Origin{kind == kLogOrigin ? Origin::Kind::kLog : Origin::Kind::kBase, *id, LogIndex(*at)};
}

std::optional<Chain> parse_chain_name(std::string_view cluster, std::string_view name) {
  const auto cluster_id = base::whole_number<std::uint64_t>(cluster, 16);
  const auto parts = base::split(name, '-');
  if (!cluster_id || (parts.size() != 2 && parts.size() != 4 && parts.size() != 7)) return {};
  const auto number = base::whole_number<std::uint32_t>(parts[0]);
  const auto member = base::whole_number<std::uint64_t>(parts[1], 16);
  if (!number || !member) return std::nullopt;
  Chain chain{.cluster = ClusterId(*cluster_id), .number = *number, .member = MemberId(*member)};
  if (parts.size() == 2) {
    chain.id = base::Rng(base::Rng(*cluster_id ^ *number).next() ^ *member).next();
    chain.history = *cluster_id;
    return chain;
  }
  const auto history = base::whole_number<std::uint64_t>(parts[2], 16);
  const auto id = base::whole_number<ChainId>(parts[3], 16);
  const auto origin = parts.size() == 7 ? parse_origin(parts[4], parts[5], parts[6]) : Origin();
  if (!history || !id || !origin) return std::nullopt;
  chain.version = 2;
  chain.history = *history;
  chain.id = *id;
  chain.origin = *origin;
  return chain;
}

bool is_part(std::string_view file) {
  return file.ends_with(kCompressed) &&
         base::whole_number<std::uint32_t>(file.substr(0, file.size() - kCompressed.size()));
}

// Sorts the objects of one chain into it.
class ChainReader {
 public:
  explicit ChainReader(Chain chain) : chain_(std::move(chain)) {}

  void add(const StoredObject& object, const std::vector<std::string_view>& parts) {
    std::string_view file = parts.back();
    const std::string_view folder(object.name.data(), object.name.size() - file.size());
    const Lock lock = take_lock(file);
    if (lock != Lock::kNone && PLANTED(archive_overlooks_encrypted_files)) return;
    if (parts.size() == 4 && parts[2] == "log") add_log(object, file, lock);
    if (parts.size() == 4 && parts[2] == "includes") add_inclusion(object, file);
    if (parts.size() == 4 && parts[2] == "finished") add_finished_mark(object, file);
    if (parts.size() != 5 || parts[2] != "base") return;
    if (Base* const base = base_in(folder, parts[3], lock)) add_to_base(*base, object, file);
  }

  Chain finish() {
    for (auto& [folder, base] : bases_) chain_.bases.push_back(std::move(base));
    sort_files(chain_);
    return std::move(chain_);
  }

 private:
  void add_log(const StoredObject& object, std::string_view file_name, Lock lock) {
    auto file = parse_unlocked_log_name(file_name);
    // A file of another process has been copied into this folder.
    if (!file || (chain_.version > 1 && file->writer != writer_of(chain_.id))) return;
    file->name = object.name;
    file->size = object.size;
    file->stored_ms = object.time_ms;
    file->chain = chain_.id;
    file->version = chain_.version;
    file->lock = lock;
    chain_.logs.push_back(std::move(*file));
  }

  void add_inclusion(const StoredObject& object, std::string_view file_name) {
    const auto parts = base::split(file_name, '-');
    if (parts.size() != 2) return;
    const auto id = base::whole_number<ChainId>(parts[0], 16);
    const auto index = base::whole_number<std::uint64_t>(parts[1]);
    if (id && index) chain_.inclusions.push_back({*id, LogIndex(*index), object.name});
  }

  void add_finished_mark(const StoredObject& object, std::string_view file_name) {
    const auto parts = base::split(file_name, '-');
    if (parts.size() != 2) return;
    const auto from = base::whole_number<std::uint64_t>(parts[0]);
    const auto to = base::whole_number<std::uint64_t>(parts[1]);
    if (from && to && *from < *to)
      chain_.finished_marks.push_back({LogIndex(*from), LogIndex(*to), object.name});
  }

  Base* base_in(std::string_view folder, std::string_view name, Lock lock) {
    auto parsed = parse_base_name(name);
    if (!parsed || (chain_.version > 1 && parsed->writer != writer_of(chain_.id))) return nullptr;
    parsed->folder = folder;
    parsed->chain = chain_.id;
    parsed->lock = lock;
    return &bases_.try_emplace({std::string(name), lock}, std::move(*parsed)).first->second;
  }

  static void add_to_base(Base& base, const StoredObject& object, std::string_view file) {
    base.size += object.size;
    base.stored_ms = std::max(base.stored_ms, object.time_ms);
    if (file == kBaseDescription || PLANTED(archive_counts_unfinished_bases))
      base.is_complete = true;
    if (file == kBaseChecked) base.is_checked = true;
    if (file == kBaseDamaged) base.is_damaged = true;
    (is_part(file) ? base.parts : base.notes).push_back(object.name);
  }

  Chain chain_;
  std::map<std::pair<std::string, Lock>, Base> bases_;
};

void add_idle_mark(std::vector<Chain>& chains, const StoredObject& object) {
  const auto folders = base::split(object.name, '/');
  if (folders.size() != 3 || folders[1] != kIdleFolder) return;
  std::string_view file = folders[2];
  take_lock(file);
  const auto parts = base::split(file, '-');
  if (parts.size() != 3) return;
  const auto id = base::whole_number<ChainId>(parts[0], 16);
  const auto index = base::whole_number<std::uint64_t>(parts[1]);
  const auto time_ms = parse_time(parts[2]);
  if (!id || !index || !time_ms) return;
  const auto chain = std::ranges::find(chains, *id, &Chain::id);
  if (chain != chains.end() && object.name.starts_with(cluster_folder(chain->cluster)))
    chain->idle_marks.push_back({LogIndex(*index), *time_ms, object.name});
}

bool begins_after(const Chain& chain, const Reach& end) {
  const Reach first = beginning_of(chain);
  return first.index >= end.index && first.revision >= end.revision &&
         (chain.logs.empty() || chain.logs.front().from >= end.index);
}

// A chain of version 1 names no predecessor. It gets the longest one that has ended before it.
void link_chains_of_version_1(std::vector<Chain>& chains) {
  std::vector<std::pair<const Chain*, Reach>> earlier;
  for (Chain& chain : chains) {
    if (chain.version > 1) continue;
    for (const auto& [before, end] : earlier) {
      if (before->cluster == chain.cluster && end.index >= chain.origin.index &&
          begins_after(chain, end)) {
        chain.origin = {Origin::Kind::kBase, before->id, end.index};
      }
    }
    earlier.emplace_back(&chain, end_of(chain));
  }
}

}  // namespace

std::string describe_state(const Reach& state) {
  return "revision " + std::to_string(state.revision.value) + ", of " + time_text(state.time_ms);
}

std::string cluster_folder(ClusterId cluster) {
  return cluster::to_hex(cluster) + "/";
}

std::string chain_folder(const Chain& chain) {
  char number[16];
  std::snprintf(number, sizeof number, "%08u", chain.number);
  std::string folder = cluster_folder(chain.cluster) + number + "-" + cluster::to_hex(chain.member);
  if (chain.version == 1) return folder + "/";
  folder += "-" + cluster::to_hex(chain.history) + "-" + cluster::to_hex(chain.id);
  const Origin& origin = chain.origin;
  if (origin.kind == Origin::Kind::kNone) return folder + "/";
  return folder + "-" + std::string(origin.kind == Origin::Kind::kLog ? kLogOrigin : kBaseOrigin) +
         "-" + cluster::to_hex(origin.chain) + "-" + std::to_string(origin.index.value) + "/";
}

std::string base_folder(const Chain& chain, const Base& base) {
  return chain_folder(chain) + "base/" + padded(base.index.value) + "-" +
         padded(base.revision.value) + "-" + time_stamp(base.time_ms) + "-" +
         cluster::to_hex(std::uint64_t{base.writer}) + "/";
}

std::string part_name(const Base& base, std::size_t number) {
  char text[32];
  std::snprintf(text, sizeof text, "%06zu", number);
  return base.folder + text + std::string(kCompressed);
}

std::string log_name(const Chain& chain, const LogFile& file) {
  return chain_folder(chain) + "log/" + padded(file.from.value) + "-" + padded(file.to.value) +
         "-" + padded(file.revision.value) + "-" + time_stamp(file.time_ms) + "-" +
         cluster::to_hex(std::uint64_t{file.writer}) + std::string(kCompressed);
}

std::string inclusion_name(const Chain& chain, const Inclusion& inclusion) {
  return chain_folder(chain) + "includes/" + cluster::to_hex(inclusion.chain) + "-" +
         std::to_string(inclusion.index.value);
}

std::string finished_mark_name(const Chain& chain, const LogFile& file) {
  return chain_folder(chain) + "finished/" + padded(file.from.value) + "-" + padded(file.to.value);
}

std::string idle_mark_name(ClusterId cluster, ChainId chain, const IdleMark& mark) {
  return cluster_folder(cluster) + std::string(kIdleFolder) + "/" + cluster::to_hex(chain) + "-" +
         padded(mark.index.value) + "-" + time_stamp(mark.time_ms);
}

std::optional<LogFile> parse_log_name(std::string_view name) {
  take_lock(name);
  return parse_unlocked_log_name(name);
}

std::string log_name_from(const Chain& chain, LogIndex index) {
  return chain_folder(chain) + "log/" + padded(index.value);
}

std::vector<Chain> read_catalog(const std::vector<StoredObject>& objects) {
  std::map<std::pair<std::string_view, std::string_view>, ChainReader> readers;
  std::vector<const StoredObject*> outside_chains;
  for (const StoredObject& object : objects) {
    const auto parts = base::split(object.name, '/');
    if (parts.size() == 3) outside_chains.push_back(&object);
    if (parts.size() < 4) continue;
    auto chain = parse_chain_name(parts[0], parts[1]);
    if (!chain) continue;
    const auto reader = readers.try_emplace({parts[0], parts[1]}, std::move(*chain)).first;
    reader->second.add(object, parts);
  }
  std::vector<Chain> chains;
  for (auto& [folder, reader] : readers) {
    Chain chain = reader.finish();
    if (!chain.logs.empty() || !chain.bases.empty()) chains.push_back(std::move(chain));
  }
  std::ranges::stable_sort(
      chains, {}, [](const Chain& chain) { return std::pair(chain.cluster, chain.number); });
  link_chains_of_version_1(chains);
  for (const StoredObject* object : outside_chains) add_idle_mark(chains, *object);
  return chains;
}

const Chain* find_chain(const std::vector<Chain>& catalog, ChainId id) {
  const auto found = std::ranges::find(catalog, id, &Chain::id);
  return found == catalog.end() ? nullptr : &*found;
}

const Chain* predecessor_of(const std::vector<Chain>& catalog, const Chain& chain) {
  if (chain.origin.kind == Origin::Kind::kNone) return nullptr;
  const Chain* const before = find_chain(catalog, chain.origin.chain);
  const bool is_earlier = before != nullptr && before->cluster == chain.cluster &&
                          (before->number < chain.number || chain.version == 1);
  return is_earlier ? before : nullptr;
}

void sort_files(Chain& chain) {
  std::ranges::stable_sort(chain.bases, {}, &Base::index);
  std::ranges::sort(chain.logs, {}, [](const LogFile& file) {
    return std::tie(file.from, file.to, file.lock, file.name);
  });
}

std::vector<const LogFile*> logs_from(const Chain& chain, LogIndex index) {
  std::vector<const LogFile*> path;
  const LogFile* farthest = nullptr;
  for (const LogFile& file : chain.logs) {
    if (file.from > index && farthest != nullptr) {
      path.push_back(farthest);
      index = std::exchange(farthest, nullptr)->to;
    }
    if (file.from > index) break;  // a gap
    if (file.to > index && (farthest == nullptr || file.to > farthest->to)) farthest = &file;
  }
  if (farthest != nullptr) path.push_back(farthest);
  return path;
}

std::vector<const LogFile*> all_logs_from(const Chain& chain, LogIndex index) {
  std::vector<const LogFile*> logs = logs_from(chain, index);
  for (;;) {
    const LogIndex end = logs.empty() ? index : logs.back()->to;
    const auto next = std::ranges::upper_bound(chain.logs, end, {}, &LogFile::from);
    if (next == chain.logs.end()) return logs;
    std::ranges::copy(logs_from(chain, next->from), std::back_inserter(logs));
  }
}

const Base* newest_base(const Chain& chain) {
  return newest_base(chain, [](const Base&) { return true; });
}

const Base* first_base(const Chain& chain) {
  const auto found = std::ranges::find(chain.bases, true, &Base::is_complete);
  return found == chain.bases.end() ? nullptr : &*found;
}

Chain written_by(Chain chain, WriterId writer) {
  const auto own = std::ranges::find(chain.logs, writer, &LogFile::writer);
  if (own == chain.logs.end() || chain.version > 1) return chain;
  const LogIndex begin = own->from;
  std::erase_if(chain.logs,
                [&](const LogFile& file) { return file.writer != writer && file.to > begin; });
  std::erase_if(chain.bases,
                [&](const Base& base) { return base.writer != writer && base.index > begin; });
  return chain;
}

Reach reach_of(const Chain& chain, const Base& base) {
  const auto path = logs_from(chain, base.index);
  return path.empty() ? base.state() : path.back()->end();
}

Reach beginning_of(const Chain& chain) {
  Reach first = chain.logs.empty() ? end_of(chain) : chain.logs.front().end();
  if (!chain.bases.empty() && chain.bases.front().index <= first.index)
    first = chain.bases.front().state();
  return first;
}

std::int64_t last_stored_ms(const Chain& chain) {
  std::int64_t last_ms = 0;
  for (const Base& base : chain.bases) last_ms = std::max(last_ms, base.stored_ms);
  for (const LogFile& file : chain.logs) last_ms = std::max(last_ms, file.stored_ms);
  return last_ms;
}

// An idle cluster stores bases and no log files, so a base may name the same state at a later time.
Reach end_of(const Chain& chain) {
  Reach end;
  for (const LogFile& file : chain.logs) {
    if (file.to > end.index) end = file.end();
  }
  for (const Base& base : chain.bases) {
    if (base.index > end.index || (base.index == end.index && base.time_ms > end.time_ms))
      end = base.state();
  }
  for (const IdleMark& mark : chain.idle_marks) {
    if (mark.index == end.index) end.time_ms = std::max(end.time_ms, mark.time_ms);
  }
  return end;
}

}  // namespace etcd::archive
