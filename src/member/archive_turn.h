// ArchiveTurn: which member writes the archive, and which one checks it.
//
// The order is the leader, then the other voters by id. A member writes unless one before it does
// and keeps up. So a leader without an archive, as a Go member, or one that cannot reach the
// storage is skipped. Two that write at a time do no harm, unless both find the archive empty and
// begin a history each. Members learn about each other from GET /archive on the peer port.
// A member with a key skips those without a key, which stand back (member/archive_settings.h).
//
// Owner: the archive thread; heard() and base_of_other_writer() are for any thread. Pure.
#pragma once

#include <cstdint>
#include <map>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/known_writers.h"
#include "base/ids.h"
#include "cluster/cluster.h"
#include "member/archive_settings.h"

namespace etcd::member {

// What a member with an archive says about itself.
struct ArchiveReport {
  bool is_writing = false;
  std::int64_t behind_ms = 0;
  archive::WriterList writers = {};
  // The member is fenced and has written before, so the archive may end with a wrong state.
  bool wrote_wrong_state = false;
  // While members differed, the writer may have continued the log of another state.
  std::uint64_t settled_disputes = 0;
  std::string base = {};  // The folder of the copy of the db that its log continues, if it writes.
  std::optional<ArchiveSettings> settings = {};  // Releases up to 1.3.0 do not report them.
};
std::string to_json(const ArchiveReport& report);
std::optional<ArchiveReport> read_archive_report(std::string_view json);

class ArchiveTurn {
 public:
  ArchiveTurn(MemberId self, std::int64_t now_ns, const ArchiveSettings& own = {})
      : self_(self), begun_ns_(now_ns), own_(own) {}

  // Another member has answered.
  void heard(MemberId member, const ArchiveReport& report, std::int64_t now_ns);
  // As of now. `leader` 0: none is known.
  void look(const cluster::View& view, MemberId leader, std::int64_t now_ns);
  bool is_writer() const { return is_writer_; }
  // The last in the order that can check the archive: one that stands by, unless it is alone.
  bool is_checker() const { return is_checker_; }
  // Returns true once after a member has reported `wrote_wrong_state` or more `settled_disputes`.
  // The writer then needs a new copy of the db.
  bool take_need_for_base();
  // Returns the `base` of another member that writes; an empty text if there is none.
  std::string base_of_other_writer(std::int64_t now_ns) const;

 private:
  struct Heard {
    ArchiveReport report;
    std::int64_t at_ns;
    std::int64_t first_ns;
  };
  bool is_about_to_write(MemberId member, std::int64_t now_ns) const;
  // Returns nothing for a member that is silent, or that stands back for lack of a key.
  std::optional<ArchiveReport> report_of(MemberId member, std::int64_t now_ns) const;

  MemberId self_;
  std::int64_t begun_ns_;
  ArchiveSettings own_;
  std::optional<std::int64_t> first_leader_ns_;
  bool has_been_writer_ = false;
  bool is_writer_ = false;
  bool is_checker_ = false;
  mutable std::mutex mutex_;  // It guards the members below.
  std::map<MemberId, Heard> heard_;
  bool needs_base_ = false;
};

}  // namespace etcd::member
