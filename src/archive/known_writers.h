// KnownWriters: the server processes that have belonged to this member's cluster, and so which
// chains of an archive are the cluster's own.
//
// A cluster id cannot say that: twins, clones and members that start empty share it. Members
// exchange their lists, and keep them in the data directory. A process that was heard of since this
// one started is `live`: it follows the same raft log, so all that it writes is the cluster's own.
// A saved list may have been copied with the data, so it vouches only for the entries that the
// member had at its start. If the raft term has changed since it was saved, the data has run
// without it, perhaps as another cluster. Then it only says which histories are worth a comparison.
//
// Owner: the server; any thread may call it. docs/internals/formats.md#archive has the file's
// format.
#pragma once

#include <cstdint>
#include <mutex>
#include <string>
#include <string_view>
#include <vector>

#include "archive/catalog.h"
#include "base/ids.h"
#include "base/json_writer.h"
#include "base/result.h"

namespace etcd::archive {

struct KnownWriter {
  WriterId id = 0;
  LogIndex index = {};  // Its chains are the cluster's own at least up to this index.
  bool is_live = false;

  friend bool operator==(const KnownWriter&, const KnownWriter&) = default;
};

// The content of the file, and of a report to another member.
struct WriterList {
  std::vector<KnownWriter> writers = {};
  std::uint32_t successor_mark = 0;  // A restore sets it: see archive/succession.h.
  Term term = {};                    // The member had this term when it saved the list.

  friend bool operator==(const WriterList&, const WriterList&) = default;
};
std::string to_json(const WriterList& list);
// Writes the same fields into an object that has others, too.
void write_fields(const WriterList& list, base::JsonWriter& json);
// Errors: kInvalid.
Result<WriterList> read_writer_list(std::string_view json);

class KnownWriters {
 public:
  // `committed` and `term` are those of the member's data at its start.
  KnownWriters(WriterId self, WriterList saved, LogIndex committed, Term term);

  WriterId self() const;
  std::uint32_t successor_mark() const;
  // Returns kMaxIndex for a live writer, and 0 for an unknown one.
  LogIndex vouches_up_to(ChainId chain) const;

  // `applied` is this member's index.
  WriterList to_report(LogIndex applied) const;
  // The result changes only with the term or the mark, and when a process starts.
  WriterList to_save(Term term) const;
  // Continues as a process that has just started, with a new id.
  void restart(WriterId self, LogIndex applied);

  void add(const std::vector<KnownWriter>& writers);
  // Adds another member's writers. A member that has joined a restored cluster takes its mark, too.
  void hear(const WriterList& report);
  // Notes that the member's db contradicts a chain that this writer was thought to vouch for.
  void distrust(WriterId writer);

 private:
  mutable std::mutex mutex_;  // It guards the members below.
  std::uint32_t successor_mark_;
  WriterId self_;
  std::vector<KnownWriter> others_;  // Their number is bounded; the highest index comes first.
};

}  // namespace etcd::archive
