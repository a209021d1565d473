// RequestSearch: one question for recorded requests. It takes the records in memory, and then the
// files of the request log, from the newest to the oldest. Pure.
//
// Owner: one thread at a time.
// Invariant: no matching request of this member is missing after `complete_since`, except for
// those that the limit omits.
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "api/requests/logged_record.h"
#include "api/requests/record_list.h"

namespace etcd::api {

struct RequestQuery {
  enum class List : std::uint8_t { kSlow, kDeleted, kChanged };

  List list = List::kSlow;
  RecordFilter filter = {};
  std::size_t limit = 100;
};

class RequestSearch {
 public:
  // A file's lines are only parsed if a quick test lets them pass. At most so many bytes of them
  // are kept for each file, the newest.
  static constexpr std::size_t kMaxCandidateBytes = std::size_t{8} << 20;

  RequestSearch(RequestQuery query, RecordList::Contents memory);

  // Returns when a line's request has ended, which orders the lines; or an empty text.
  static std::string end_time_in(std::string_view line);

  // Takes the lines of one file in their order, without their line breaks.
  void take_line(std::string_view line);
  // Ends that file. Returns false if older files are of no use.
  bool end_file();
  // Says why the log does not tell what happened before the files that have ended. The first reason
  // stays. Older files may still add requests.
  void limit_coverage(std::string reason);

  // Returns a line that describes the list, and then the newest requests, the newest first.
  std::string page() const;

 private:
  bool matches(const RequestRecord& record, const RecordFilter& filter) const;
  bool may_match(std::string_view line) const;
  bool may_hide_key(const LoggedRecord& logged) const;
  bool take_candidate(std::string_view line);
  void cover_since(std::string_view time);

  const RequestQuery query_;
  const RecordList::Contents memory_;
  RecordFilter log_filter_;  // Its key is truncated like those of the log.
  std::string key_needle_;
  std::string client_needle_;

  // These five describe the current file.
  std::deque<std::string> candidates_;
  std::size_t candidate_bytes_ = 0;
  bool has_lost_candidates_ = false;
  std::string file_complete_since_;
  bool file_has_gap_ = false;

  std::set<std::string> known_;  // It identifies the requests in memory and in `found_`.
  std::vector<std::pair<std::string, std::string>> found_;  // Times and lines from the log.
  std::size_t found_bytes_ = 0;
  std::string complete_since_;
  std::string limited_by_;
};

}  // namespace etcd::api
