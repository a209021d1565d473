#include "ctl/doctor/source.h"

#include <algorithm>
#include <utility>

#include "base/clock.h"
#include "base/go_text.h"

namespace etcd::doctor {

namespace {

constexpr std::size_t kMaxReasonBytes = 200;

Duration wall_time() {
  return Duration(base::system_clock().wall_ns());
}

Duration monotonic_time() {
  return Duration(base::system_clock().monotonic_ns());
}

// The cause of a timeout says more than the timeout.
std::string cause_of(const client::Error& error) {
  return error.reason.empty() ? reach::with_login_hint(error.message) : error.reason;
}

bool is_denial(const client::Error& error) {
  return error.code != client::Code::kUnavailable && error.code != client::Code::kDeadlineExceeded;
}

// Go's etcd does not show a setting that comes from the environment. It stops applying while a sync
// hangs, so entries without any sync mean that it does not sync.
bool applies_without_syncs(const MemberFacts& member) {
  constexpr std::int64_t kMinEntries = 10;
  return member.state && member.earlier_state && !member.state->is_etcdpp &&
         member.metrics->syncs.count == 0 &&
         member.state->applied - member.earlier_state->applied >= kMinEntries;
}

}  // namespace

struct Source::Download {
  OnBody done;
  Duration sent = wall_time();
  reach::Page page = {};
  std::unique_ptr<reach::PageCall> call = {};
};

void Source::start_first_reading() {
  start_reading(first_);
  ++awaited_;
  client_->start(client::MemberListRequest{},
                 [this](auto response) {
                   --awaited_;
                   member_list_ = std::move(response);
                 },
                 {.timeout = timeout_});
  download("/debug/vars", [this](const Result<std::string>& body) {
    if (body) flags_ = flags_in(*body);
  });
}

void Source::start_last_reading() {
  if (!first_.is_empty()) start_reading(last_);
}

void Source::start_reading(Reading& reading) {
  ++awaited_;
  client_->start(client::StatusRequest{.wants_etcdpp_version = true},
                 [this, &reading](client::Result<client::StatusResponse> response) {
                   --awaited_;
                   if (is_refused_) return;
                   reading.status_error = response ? "" : cause_of(response.error());
                   if (response) reading.status = std::move(*response);
                 },
                 {.timeout = timeout_});
  download("/metrics", [this, &reading](const Result<std::string>& body) {
    if (body) {
      reading.metrics = MetricsPage::parse(*body);
      return;
    }
    reading.metrics_error = body.error().detail;
    // A member that is starting explains itself over HTTP, and closes connections for gRPC.
    const bool is_starting = body.error().code == Errc::kNoLeader;
    if ((body.error().code != Errc::kRefused && !is_starting) || reading.status) return;
    is_refused_ = true;
    reading.status_error = endpoint_ + ": " + body.error().detail;
  });
}

void Source::download(const std::string& target, OnBody done) {
  Download& download =
      *downloads_.emplace_back(std::make_shared<Download>(Download{std::move(done)}));
  const auto on_end = [this, &download](const Status& end) {
    --awaited_;
    if (!end) return download.done(fail(end.error()));
    if (download.page.status == 200) return download.done(std::move(download.page.body));
    const std::string_view text = base::trimmed(download.page.body);
    if (download.page.status == 403 && text.starts_with("etcdserver: ")) {
      return download.done(fail(
          Errc::kInvalid, reach::with_login_hint(std::string(text.substr(0, kMaxReasonBytes)))));
    }
    if (download.page.status == 503 && text.starts_with("this member is starting"))
      return download.done(fail(Errc::kNoLeader, std::string(text.substr(0, kMaxReasonBytes))));
    download.done(fail(Errc::kInvalid, "HTTP status " + std::to_string(download.page.status)));
  };
  auto events = rpc::fetch(download.page, reach::kMaxPageBytes, on_end);
  events.on_head = [this, &download](int status, const rpc::Metadata& fields) {
    download.page.status = status;
    clock_ = clock_offset_of(std::string(fields.find("date").value_or("")),
                             {.sent = download.sent, .answered = wall_time()});
    if (const auto& shown = download.call->server_certificate(); shown && shown->expires_s > 0)
      certificate_ = {"client", shown->expires_s};
  };
  download.call = std::make_unique<reach::PageCall>(
      *client_, reach::PageRequest{.target = target, .timeout = timeout_, .is_public = true},
      std::move(events));
  ++awaited_;
}

void Source::start_hash(std::int64_t revision) {
  ++awaited_;
  client_->start(
      client::HashKVRequest{revision},
      [this, revision](const client::Result<client::HashKVResponse>& response) {
        --awaited_;
        if (response) hash_ = {revision, response->compact_revision, response->hash};
      },
      session_.patient());
}

void Source::probe_log(LogProbes& probes) {
  ++probes.sent;
  client_->start(client::AlarmRequest{}, [&probes](const auto& response) {
    if (response) ++probes.committed;
    if (!response && is_denial(response.error())) --probes.sent;
  });
}

// A linearizable MemberList waits for the leader like any read, but needs no permission for a key.
void Source::probe_read() {
  if (std::exchange(is_probing_read_, true)) return;
  client_->start(client::StatusRequest{}, [this, begun = monotonic_time()](const auto& status) {
    is_probing_read_ = status.has_value();
    if (!status) return;
    const Duration answered = monotonic_time();
    fastest_status_ = std::min(fastest_status_, answered - begun);
    client_->start(client::MemberListRequest{.linearizable = true},
                   [this, answered](const auto& list) {
                     is_probing_read_ = false;
                     if (!list) return;
                     ++reads_;
                     fastest_read_ = std::min(fastest_read_, monotonic_time() - answered);
                   });
  });
}

std::uint64_t Source::member_id() const {
  return first_.status ? first_.status->header.member_id : member_id_of(first_.metrics);
}

void Source::describe(MemberFacts& member) const {
  doctor::describe({.first = first_, .last = last_}, member);
  member.endpoint = endpoint_;
  member.clock = clock_;
  member.hash = hash_;
  if (reads_ > 0) member.read_delay = {reads_, fastest_read_ - fastest_status_};
  if (!member.metrics) return;
  member.metrics->skips_fsync |= flags_.skips_fsync || applies_without_syncs(member);
  if (flags_.has_retention) member.metrics->compacts_by_itself = true;
  if (certificate_ && member.metrics->certificates.empty())
    member.metrics->certificates = {*certificate_};
}

}  // namespace etcd::doctor
