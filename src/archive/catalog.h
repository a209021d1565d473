// Catalog: what an archive holds, from the names of its objects alone.
// docs/internals/formats.md#archive has the names. Pure.
//
// A base is a copy of the db, and a log file holds deltas. A chain is a folder of bases and log
// files that one process writes. Its name says which chain it continues: see archive/history.h.
// Log files may overlap: a reader skips what it has.
#pragma once

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/store.h"
#include "base/ids.h"

namespace etcd::archive {

// Each server process draws a random writer id.
using WriterId = std::uint32_t;
// The high half is the id of the chain's writer. Version 1 has no ids, so they are derived from the
// folder's name.
using ChainId = std::uint64_t;
constexpr WriterId writer_of(ChainId chain) {
  return static_cast<WriterId>(chain >> 32);
}

inline constexpr LogIndex kMaxIndex{std::numeric_limits<std::uint64_t>::max()};

// Why an object cannot be read with the keys that were given.
enum class Lock : std::uint8_t { kNone, kEncrypted, kNotEncrypted };

// A state of the cluster.
struct Reach {
  LogIndex index = {};
  Revision revision = {};
  std::int64_t time_ms = 0;
};

// Returns a text like "revision 17, of 2027-01-31T10:14:59.000Z".
std::string describe_state(const Reach& state);

// The file has the entries in (from, to]. Its revision and time are those of its end.
struct LogFile {
  std::string name = {};
  LogIndex from = {};
  LogIndex to = {};
  Revision revision = {};
  std::int64_t time_ms = 0;
  WriterId writer = 0;
  std::uint64_t size = 0;
  std::int64_t stored_ms = 0;  // The storage's clock gives this time.
  ChainId chain = 0;
  int version = 1;
  Lock lock = Lock::kNone;
  bool is_clipped = false;  // The object continues after `to`, into another branch.

  Reach end() const { return {to, revision, time_ms}; }
};

struct Base {
  std::string folder = {};  // It ends with a slash.
  LogIndex index = {};
  Revision revision = {};
  std::int64_t time_ms = 0;
  WriterId writer = 0;
  std::vector<std::string> parts = {};  // These objects hold the db, in this order.
  std::vector<std::string> notes = {};  // These are the folder's other objects.
  std::uint64_t size = 0;
  std::int64_t stored_ms = 0;  // Its last object was stored at this time.
  bool is_complete = false;    // Its base.json is there; without that, a base does not count.
  bool is_checked = false;     // A server has read it back, and found the HashKV of base.json.
  bool is_damaged = false;     // A server could not read it back.
  ChainId chain = 0;
  Lock lock = Lock::kNone;

  Reach state() const { return {index, revision, time_ms}; }
};

// Where a chain leaves its predecessor.
struct Origin {
  enum class Kind : std::uint8_t {
    kNone,  // The chain begins a history.
    kLog,   // Its log continues at `index`.
    kBase,  // It begins with a base of its own; the changes before that base may be missing.
  };
  Kind kind = Kind::kNone;
  ChainId chain = 0;
  LogIndex index = {};

  friend bool operator==(const Origin&, const Origin&) = default;
};

// A server's statement that another chain, up to an index, was written by its own cluster.
struct Inclusion {
  ChainId chain = 0;
  LogIndex index = {};
  std::string name = {};
};

// A server's statement that the state at an index was still the newest one at a time.
struct IdleMark {
  LogIndex index = {};
  std::int64_t time_ms = 0;
  std::string name = {};
};

// A server's statement that the log file of the entries in (from, to] is too large for joining.
struct FinishedMark {
  LogIndex from = {};
  LogIndex to = {};
  std::string name = {};
};

struct Chain {
  ClusterId cluster = {};
  std::uint32_t number = 0;  // It is above the numbers of all chains that were there before.
  MemberId member = {};
  int version = 1;
  ChainId id = 0;
  std::uint64_t history = 0;  // A chain passes this id on to its successors.
  Origin origin = {};
  std::vector<Base> bases = {};    // They are sorted by index, and include unfinished ones.
  std::vector<LogFile> logs = {};  // They are sorted by `from`, then by `to`.
  std::vector<Inclusion> inclusions = {};
  std::vector<IdleMark> idle_marks = {};
  std::vector<FinishedMark> finished_marks = {};
  LogIndex listed_from = {};  // Log files before this index may exist without being in `logs`.
};

inline constexpr std::string_view kBaseDescription = "base.json";
inline constexpr std::string_view kBaseChecked = "verified.json";
inline constexpr std::string_view kBaseDamaged = "damaged.json";
// A store lists the objects that it cannot read under names with these endings.
inline constexpr std::string_view kEncryptedSuffix = ".age";
inline constexpr std::string_view kNotEncryptedSuffix = ".plain";

// These give the names of folders, with a slash at the end, and of new objects.
std::string cluster_folder(ClusterId cluster);
std::string chain_folder(const Chain& chain);
std::string base_folder(const Chain& chain, const Base& base);
std::string part_name(const Base& base, std::size_t number);
std::string log_name(const Chain& chain, const LogFile& file);
std::string inclusion_name(const Chain& chain, const Inclusion& inclusion);
std::string finished_mark_name(const Chain& chain, const LogFile& file);
std::string idle_mark_name(ClusterId cluster, ChainId chain, const IdleMark& mark);
// Sorts before the names of the chain's log files from `index` on, and after those of the others.
std::string log_name_from(const Chain& chain, LogIndex index);
// Reads the last part of a log file's name. Returns nothing for any other name.
std::optional<LogFile> parse_log_name(std::string_view name);

// Sorts the chains by cluster, then by number. Ignores names that are not an archive's.
std::vector<Chain> read_catalog(const std::vector<StoredObject>& objects);
// Both return nullptr if the catalog has no such chain.
const Chain* find_chain(const std::vector<Chain>& catalog, ChainId id);
const Chain* predecessor_of(const std::vector<Chain>& catalog, const Chain& chain);
// Restores the order of `bases` and `logs`.
void sort_files(Chain& chain);

// The log files that lead from a state at `index` as far as the chain goes, in their order: as few
// as possible. Each fits the state that those before it leave.
std::vector<const LogFile*> logs_from(const Chain& chain, LogIndex index);
// The same, but it continues after each gap.
std::vector<const LogFile*> all_logs_from(const Chain& chain, LogIndex index);
// The newest complete base for which `wanted(base)` is true; nullptr if there is none.
template <typename Wanted>
const Base* newest_base(const Chain& chain, Wanted wanted) {
  for (auto base = chain.bases.rbegin(); base != chain.bases.rend(); ++base) {
    if (base->is_complete && wanted(*base)) return &*base;
  }
  return nullptr;
}
const Base* newest_base(const Chain& chain);
// The oldest complete base; nullptr if there is none.
const Base* first_base(const Chain& chain);

// In a chain of version 1, two machines of which one is a clone of the other may have written one
// revision differently. Returns what `writer` has written, and what it has built on. Other chains
// stay as they are.
Chain written_by(Chain chain, WriterId writer);

// How far the log brings a base.
Reach reach_of(const Chain& chain, const Base& base);
// The oldest and the newest state that an object names, whether it can be restored or not. The
// newest has the last time at which it is known to have lasted.
Reach beginning_of(const Chain& chain);
Reach end_of(const Chain& chain);
// When the chain's last object was stored, by the storage's clock.
std::int64_t last_stored_ms(const Chain& chain);

}  // namespace etcd::archive
