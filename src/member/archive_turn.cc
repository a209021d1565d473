#include "member/archive_turn.h"

#include <algorithm>
#include <utility>

#include "base/json_reader.h"

namespace etcd::member {

namespace {

constexpr std::int64_t kReportLastsNs = 3'000'000'000;
constexpr std::int64_t kMaxBehindMs = 5'000;

std::vector<MemberId> order_of(const cluster::View& view, MemberId leader) {
  std::vector<MemberId> order;
  for (const cluster::Member& member : view.members) {
    if (!member.is_learner) order.push_back(member.id);
  }
  std::ranges::sort(order, {}, [&](MemberId id) { return std::pair(id != leader, id); });
  return order;
}

}  // namespace

// The fields of the list of writers follow in the same object.
std::string to_json(const ArchiveReport& report) {
  base::JsonWriter json;
  json.begin_object().field("writing", report.is_writing);
  json.field("behindMilliseconds", report.behind_ms).field_if("base", report.base);
  json.field_if("settledDisputes", report.settled_disputes);
  if (report.settings) write_settings(*report.settings, json);
  write_fields(report.writers, json.field_if("wroteWrongState", report.wrote_wrong_state));
  return json.end_object().str() + "\n";
}

std::optional<ArchiveReport> read_archive_report(std::string_view json) {
  const auto reader = base::JsonReader::parse(json);
  ArchiveReport report;
  if (!reader || !reader->read("writing", report.is_writing)) return std::nullopt;
  if (!reader->read("behindMilliseconds", report.behind_ms)) return std::nullopt;
  if (!reader->read("wroteWrongState", report.wrote_wrong_state)) return std::nullopt;
  if (!reader->read("settledDisputes", report.settled_disputes)) return std::nullopt;
  if (!reader->read("base", report.base)) return std::nullopt;
  // Earlier releases report no writers.
  report.writers = archive::read_writer_list(json).value_or(archive::WriterList());
  report.settings = read_settings(*reader);
  return report;
}

void ArchiveTurn::heard(MemberId member, const ArchiveReport& report, std::int64_t now_ns) {
  const std::lock_guard lock(mutex_);
  Heard& heard = heard_.try_emplace(member, Heard{{}, now_ns, now_ns}).first->second;
  if (report.wrote_wrong_state && !heard.report.wrote_wrong_state) needs_base_ = true;
  if (report.settled_disputes > heard.report.settled_disputes) needs_base_ = true;
  heard = {report, now_ns, heard.first_ns};
}

bool ArchiveTurn::take_need_for_base() {
  const std::lock_guard lock(mutex_);
  return std::exchange(needs_base_, false);
}

std::string ArchiveTurn::base_of_other_writer(std::int64_t now_ns) const {
  const std::lock_guard lock(mutex_);
  for (const auto& [member, heard] : heard_) {
    if (now_ns - heard.at_ns <= kReportLastsNs && !heard.report.base.empty())
      return heard.report.base;
  }
  return {};
}

std::optional<ArchiveReport> ArchiveTurn::report_of(MemberId member, std::int64_t now_ns) const {
  const std::lock_guard lock(mutex_);
  const auto found = heard_.find(member);
  if (found == heard_.end() || now_ns - found->second.at_ns > kReportLastsNs) return std::nullopt;
  const ArchiveReport& report = found->second.report;
  if (own_.has_key && report.settings && !report.settings->has_key) return std::nullopt;
  return report;
}

// Under a leader without an archive, members that have started together would begin together.
bool ArchiveTurn::is_about_to_write(MemberId member, std::int64_t now_ns) const {
  const auto report = report_of(member, now_ns);
  if (has_been_writer_ || !report || report->is_writing) return false;
  const std::lock_guard lock(mutex_);
  return now_ns - std::max(heard_.at(member).first_ns, *first_leader_ns_) < 2 * kReportLastsNs;
}

void ArchiveTurn::look(const cluster::View& view, MemberId leader, std::int64_t now_ns) {
  if (leader == MemberId(0)) return;  // nothing is committed: all stays as it is
  if (!first_leader_ns_) first_leader_ns_ = now_ns;
  const std::vector<MemberId> order = order_of(view, leader);
  const auto self = std::ranges::find(order, self_);
  const bool has_asked = now_ns - begun_ns_ > kReportLastsNs;
  is_writer_ = self != order.end() && (self == order.begin() || has_asked);
  for (auto before = order.begin(); before != self; ++before) {
    const auto report = report_of(*before, now_ns);
    if (report && report->is_writing && report->behind_ms < kMaxBehindMs) is_writer_ = false;
    if (is_about_to_write(*before, now_ns)) is_writer_ = false;
  }
  has_been_writer_ = has_been_writer_ || is_writer_;
  is_checker_ = self != order.end() && has_asked;
  for (auto after = self; is_checker_ && after != order.end(); ++after) {
    const auto report = report_of(*after, now_ns);
    if (*after != self_ && report && (!report->settings || report->settings->checks))
      is_checker_ = false;
  }
}

}  // namespace etcd::member
