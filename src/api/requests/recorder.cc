#include "api/requests/recorder.h"

#include <algorithm>
#include <utility>

#include "api/requests/describe.h"
#include "rpc/options.h"
#include "rpc/service.h"

namespace etcd::api {

namespace {

constexpr RecordList::Limits kSlowLimits{.records = 256, .bytes = std::size_t{4} << 20};
constexpr RecordList::Limits kDeletionLimits{.records = 8192, .bytes = std::size_t{16} << 20};
constexpr RecordList::Limits kPutLimits{.records = 4096, .bytes = std::size_t{4} << 20};
constexpr long kMaxSearches = 16;

// A proposal whose caller has stopped waiting may still be committed.
bool is_outcome_unknown(const FinishedRequest& finished) {
  const rpc::GrpcCode code = finished.status.code;
  return finished.progress.raft_ns != 0 && finished.progress.work_ns == 0 &&
         code != rpc::GrpcCode::kOk && code != rpc::GrpcCode::kResourceExhausted;
}

RequestRecord record_of(const FinishedRequest& finished, std::int64_t now_wall_ns) {
  const rpc::CallInfo& info = finished.info;
  RequestRecord record{
      .wall_ns = now_wall_ns - finished.took_ns(),
      .client = info.client().name,
      .host = info.client().host,
      .port = info.client_port(),
      .method = info.method->name,
      .status = {finished.status.code, std::string(recorded_part(finished.status.message))},
      .revision = Revision(finished.progress.revision),
      .request_bytes = finished.request.size(),
      .response_bytes = finished.response == nullptr ? 0 : finished.response->size(),
      .phases = finished.phases()};
  // A large response of such a Txn is encoded only while it is sent.
  if (finished.type == RequestType::kReadonlyTxn && finished.status.ok())
    record.succeeded = finished.count != 0;
  describe_request(finished.request, finished.response, record);
  return record;
}

}  // namespace

Recorder::Recorder(Context& context)
    : context_(context),
      logs_writes_(context.options.log_request &&
                   context.options.request_log_level >= RequestLogLevel::kWrites),
      logs_reads_(logs_writes_ && context.options.request_log_level == RequestLogLevel::kAll),
      slow_(kSlowLimits, context.clock.wall_ns()),
      deletions_(kDeletionLimits, context.clock.wall_ns()),
      puts_(kPutLimits, context.clock.wall_ns()),
      puts_counted_since_ns_(context.clock.monotonic_ns()) {
  context.node.on_lease_expired([this](LeaseId lease, const base::RequestProgress& progress) {
    note_expiry(lease, progress);
  });
  context.node.on_member_changed(
      [this](const apply::ChangedMember& changed) { note_member_change(changed); });
}

RecordList::Contents Recorder::changes() const {
  RecordList::Contents all = deletions_.contents();
  const RecordList::Contents puts = puts_.contents();
  all.complete_since_wall_ns = std::max(all.complete_since_wall_ns, puts.complete_since_wall_ns);
  all.records.insert(all.records.end(), puts.records.begin(), puts.records.end());
  return all;
}

std::shared_ptr<void> Recorder::admit_search() const {
  return searches_.use_count() > kMaxSearches ? nullptr : searches_;
}

void Recorder::count_listed_put(std::int64_t now_ns) {
  if (++listed_puts_ % kMaxListedPutsPerSecond != 0) return;
  const std::int64_t until_ns = std::max(now_ns, puts_counted_since_ns_ + rpc::kSecond);
  puts_counted_since_ns_ = until_ns;
  if (until_ns == now_ns) return;
  puts_.note_gap(context_.clock.wall_ns() + until_ns - now_ns);
  puts_paused_until_ns_ = until_ns;
}

void Recorder::consider(const FinishedRequest& finished) {
  const bool only_reads =
      finished.type == RequestType::kRange || finished.type == RequestType::kReadonlyTxn;
  const MethodClass kind =
      only_reads ? MethodClass::kRead : class_of(finished.info.method->name, finished.request);
  const bool may_remove = kind == MethodClass::kDeletion || kind == MethodClass::kRemoval;
  const bool is_unknown = kind != MethodClass::kRead && is_outcome_unknown(finished);
  DeletedKeys deleted = may_remove ? deleted_by(finished.progress) : DeletedKeys();
  Readers readers{.slow_list = finished.took_ns() > kSlow.count() && kind != MethodClass::kWait,
                  .deletions = deleted.count() > 0 || (kind == MethodClass::kRemoval &&
                                                       (finished.status.ok() || is_unknown)),
                  .puts = (finished.progress.revision != 0 || is_unknown) &&
                          lists_puts_at(finished.answered_ns),
                  .log = kind == MethodClass::kRead ? logs_reads_ : logs_writes_};
  if (!readers.slow_list && !readers.deletions && !readers.puts && !readers.log && !is_unknown &&
      followers_.empty())
    return;
  RequestRecord record = record_of(finished, context_.clock.wall_ns());
  record.deleted = std::move(deleted);
  record.is_outcome_unknown = is_unknown;
  readers.deletions |= is_unknown && record.has(RecordedOperation::Type::kDelete);
  readers.puts &= !readers.deletions;
  if (readers.puts) count_listed_put(finished.answered_ns);
  const bool hides_puts =
      record.has(RecordedOperation::Type::kTxn) || (record.operations.empty() && !may_remove);
  if (hides_puts && record.revision.value > 0) describe_hidden_puts(*context_.node.view(), record);
  distribute(std::move(record), readers);
}

void Recorder::note_step(RequestRecord record) {
  const bool deletes = record.has(RecordedOperation::Type::kDelete);
  const std::int64_t now_ns = context_.clock.monotonic_ns();
  const bool lists_put = !deletes && lists_puts_at(now_ns);
  if (lists_put) count_listed_put(now_ns);
  record.wall_ns = context_.clock.wall_ns();
  distribute(std::move(record), {.deletions = deletes, .puts = lists_put, .log = logs_writes_});
}

void Recorder::note_expiry(LeaseId lease, const base::RequestProgress& progress) {
  const Phases phases = phases_of(progress, {progress.raft_ns, context_.clock.monotonic_ns()});
  distribute({.wall_ns = context_.clock.wall_ns() - phases.total().count(),
              .method = "LeaseExpiry",
              .lease = lease,
              .revision = Revision(progress.revision),
              .deleted = deleted_by(progress),
              .phases = phases},
             {.deletions = true});
}

void Recorder::note_member_change(const apply::ChangedMember& changed) {
  RequestRecord record{.wall_ns = context_.clock.wall_ns()};
  describe_member_change(changed, record);
  distribute(std::move(record), {.deletions = true});
}

DeletedKeys Recorder::deleted_by(const base::RequestProgress& progress) const {
  if (progress.revision == 0) return {};
  return DeletedKeys::at(*context_.node.view(), Revision(progress.revision));
}

void Recorder::distribute(RequestRecord record, const Readers& readers) {
  const SharedRecord shared = std::make_shared<const RequestRecord>(std::move(record));
  if (readers.slow_list) slow_.add(shared);
  if (readers.deletions) deletions_.add(shared);
  if (readers.puts) puts_.add(shared);
  if (!followers_.empty()) followers_.publish(*shared);
  if (context_.options.log_request && (readers.log || readers.deletions))
    context_.options.log_request(shared);
}

}  // namespace etcd::api
