#include "api/requests/search.h"

#include <algorithm>
#include <cstring>

#include "api/requests/describe.h"
#include "base/json_writer.h"
#include "base/time_text.h"
#include "base/whole_number.h"
#include "text/typed_time.h"

namespace etcd::api {

namespace {

using List = RequestQuery::List;

constexpr std::size_t kMaxListBytes = std::size_t{2} << 20;
constexpr std::string_view kLineStart = R"({"time":")";

// string_view::find() stops at each occurrence of the first character, and JSON is full of quotes.
std::size_t position_of(std::string_view text, std::string_view line) {
  if (text.empty()) return 0;
  if (line.empty()) return std::string_view::npos;
  const void* const at = ::memmem(line.data(), line.size(), text.data(), text.size());
  if (at == nullptr) return std::string_view::npos;
  return static_cast<std::size_t>(static_cast<const char*>(at) - line.data());
}

// Returns the value after `start`, up to its end. Quotes in clients' texts are escaped, so those
// texts cannot pass for `start`.
std::string_view value_after(std::string_view line, std::string_view start) {
  const std::size_t at = position_of(start, line);
  if (at == std::string_view::npos) return {};
  line.remove_prefix(at + start.size());
  return line.substr(0, line.find_first_of("\",}"));
}

// Returns a text that a line has if one of its strings begins with `text`.
std::string needle_for(std::string_view text) {
  const auto is_plain = [](char c) {
    return c >= ' ' && c <= '~' && !std::string_view("\"\\<>&").contains(c);
  };
  return '"' + std::string(text.begin(), std::ranges::find_if_not(text, is_plain));
}

std::string identity_of(const std::string& time, const RequestRecord& record) {
  return time + record.method + record.host + ':' + std::to_string(record.port) + ' ' +
         std::to_string(record.revision.value);
}

// Records have only the beginning of such a key, which other keys may share.
bool is_truncated(const RecordFilter& filter) {
  return filter.key && filter.key->size() >= kMaxRecordedKeyBytes;
}

void mark_unconfirmed(std::string& lines) {
  lines.insert(lines.rfind('}'), R"(,"key_unconfirmed":true)");
}

// The log has all writes, but the list of deletions has only these.
bool is_in_list_of_deletions(const RequestRecord& record) {
  if (record.deleted.count() > 0 || record.host.empty()) return true;
  if (class_of(record.method, {}) == MethodClass::kRemoval)
    return record.status.ok() || record.is_outcome_unknown;
  return record.is_outcome_unknown && record.has(RecordedOperation::Type::kDelete);
}

}  // namespace

RequestSearch::RequestSearch(RequestQuery query, RecordList::Contents memory)
    : query_(std::move(query)),
      memory_(std::move(memory)),
      log_filter_(query_.filter),
      complete_since_(base::utc_time(memory_.complete_since_wall_ns)) {
  if (const auto& key = query_.filter.key) {
    log_filter_.key = recorded_part(*key);
    key_needle_ = needle_for(recorded_part(*key));
    const bool is_whole = key_needle_.size() > key->size() && key->size() < kMaxRecordedKeyBytes;
    if (is_whole && !query_.filter.is_prefix) key_needle_ += '"';
  }
  if (const auto& client = query_.filter.client; client && !client->starts_with('['))
    client_needle_ = needle_for(client->substr(0, client->find_first_of("@:")));
}

// The time is like 2027-01-31T10:14:59.123456Z, and parse_time_ms() drops the last three digits.
std::string RequestSearch::end_time_in(std::string_view line) {
  const std::string_view arrival = value_after(line, kLineStart);
  const auto arrival_ms = text::parse_time_ms(arrival);
  if (!arrival_ms) return {};
  const auto more_us = base::whole_number<std::uint16_t>(arrival.substr(arrival.size() - 4, 3));
  const auto took_us = base::whole_number<std::uint64_t>(value_after(line, R"("took_us":)"));
  const std::uint64_t end_us =
      1000 * static_cast<std::uint64_t>(*arrival_ms) + more_us.value_or(0) + took_us.value_or(0);
  return base::utc_time(static_cast<std::int64_t>(1000 * end_us));
}

bool RequestSearch::matches(const RequestRecord& record, const RecordFilter& filter) const {
  switch (query_.list) {
    case List::kSlow: return filter.matches(record);
    case List::kDeleted: return filter.matches_deletion(record);
    case List::kChanged: return filter.matches_change(record);
  }
  return false;
}

// Parsing takes far longer than this test.
bool RequestSearch::may_match(std::string_view line) const {
  const auto has = [&](std::string_view text) {
    return position_of(text, line) != std::string_view::npos;
  };
  if (!has(client_needle_)) return false;
  if (has(R"("outcome_unknown":)")) return true;
  const auto deleted = base::whole_number<std::uint64_t>(value_after(line, R"("deleted":)"));
  if (deleted > DeletedKeys::kMaxNamedKeys) return true;
  if (query_.list == List::kChanged)
    return (has(key_needle_) || has(R"("omitted_operations":)")) && has(R"("revision":)");
  if (deleted || query_.filter.key) return deleted && has(key_needle_);
  return !has(R"("host":)") ||
         class_of(value_after(line, R"("method":")"), {}) == MethodClass::kRemoval;
}

bool RequestSearch::may_hide_key(const LoggedRecord& logged) const {
  if (!logged.has_unnamed_keys || !log_filter_.key) return false;
  const std::string& key = *log_filter_.key;
  const bool is_within = (logged.lowest <= key && key <= logged.highest.value_or(key)) ||
                         (log_filter_.is_prefix && logged.lowest.starts_with(key));
  // The filter knows which keys a request can have deleted whose outcome is unknown.
  RequestRecord doubted = logged.record;
  doubted.is_outcome_unknown = true;
  if (doubted.method != "DeleteRange") doubted.method = "LeaseRevoke";
  return is_within && log_filter_.matches_deletion(doubted);
}

void RequestSearch::take_line(std::string_view line) {
  if (line.starts_with(R"({"dropped":)")) {
    file_has_gap_ = true;
    file_complete_since_.clear();
    return;
  }
  if (file_complete_since_.empty()) file_complete_since_ = end_time_in(line);
  if (!may_match(line)) return;
  // After a crash, a record can follow the beginning of another.
  const std::size_t start = line.rfind(kLineStart);
  if (start == std::string_view::npos) return;
  candidate_bytes_ += candidates_.emplace_back(line.substr(start)).size();
  for (; candidate_bytes_ > kMaxCandidateBytes; candidates_.pop_front()) {
    candidate_bytes_ -= candidates_.front().size();
    has_lost_candidates_ = true;
  }
}

// Returns false if the search has found enough.
bool RequestSearch::take_candidate(std::string_view line) {
  const auto logged = parse_logged_record(line);
  if (!logged) {
    cover_since(std::max(end_time_in(line), file_complete_since_));
    limit_coverage("its request log has a damaged line");
    return true;
  }
  const RequestRecord& record = logged->record;
  if (query_.list == List::kDeleted && !is_in_list_of_deletions(record)) return true;
  const bool is_match = matches(record, log_filter_);
  if (!is_match && !may_hide_key(*logged)) return true;
  // The record in memory knows all keys that its request has deleted.
  if (!known_.insert(identity_of(logged->time, record)).second) return true;
  std::string text = std::string(line) + '\n';
  if (!is_match || is_truncated(query_.filter)) mark_unconfirmed(text);
  found_bytes_ += text.size();
  found_.emplace_back(logged->time, std::move(text));
  return found_.size() <= query_.limit && found_bytes_ < kMaxListBytes;
}

bool RequestSearch::end_file() {
  if (known_.empty()) {
    for (const SharedRecord& record : memory_.records)
      known_.insert(identity_of(base::utc_time(record->wall_ns), *record));
  }
  bool wants_more = true;
  std::string oldest_taken;
  for (; wants_more && !candidates_.empty(); candidates_.pop_back()) {
    oldest_taken = std::move(candidates_.back());
    wants_more = take_candidate(oldest_taken);
  }
  const std::string reached = end_time_in(oldest_taken);
  const bool is_whole = wants_more && !has_lost_candidates_;
  // A file that ends with a gap covers nothing.
  if (!file_complete_since_.empty())
    cover_since(is_whole ? file_complete_since_ : std::max(file_complete_since_, reached));
  if (file_has_gap_) limit_coverage("its request log has dropped records");
  if (!wants_more) limit_coverage("the list is full");
  if (!is_whole) limit_coverage("too many requests resemble the wanted ones");
  candidates_.clear();
  candidate_bytes_ = 0;
  file_complete_since_.clear();
  has_lost_candidates_ = file_has_gap_ = false;
  return wants_more;
}

void RequestSearch::cover_since(std::string_view time) {
  if (limited_by_.empty() && !time.empty() && time < complete_since_) complete_since_ = time;
}

void RequestSearch::limit_coverage(std::string reason) {
  if (limited_by_.empty()) limited_by_ = std::move(reason);
}

std::string RequestSearch::page() const {
  std::vector<const RequestRecord*> records;
  for (const SharedRecord& record : memory_.records) {
    if (matches(*record, query_.filter)) records.push_back(record.get());
  }
  std::ranges::stable_sort(records, {}, &RequestRecord::wall_ns);
  auto logged = found_;
  std::ranges::sort(logged);
  std::string lines;
  for (std::size_t shown = 0; shown < query_.limit && lines.size() < kMaxListBytes; ++shown) {
    if (!records.empty() &&
        (logged.empty() || logged.back().first <= base::utc_time(records.back()->wall_ns))) {
      append_json_line(lines, *records.back());
      if (is_truncated(query_.filter) && !records.back()->deleted.has(*query_.filter.key))
        mark_unconfirmed(lines);
      records.pop_back();
    } else if (!logged.empty()) {
      lines += logged.back().second;
      logged.pop_back();
    } else {
      break;
    }
  }
  base::JsonWriter head;
  head.begin_object().field("complete_since", complete_since_);
  head.field("omitted", records.size() + logged.size());
  head.field_if("limited_by", limited_by_);
  return head.end_object().take() + '\n' + lines;
}

}  // namespace etcd::api
