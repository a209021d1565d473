#include "api/requests/recorder.h"

#include <algorithm>
#include <utility>

#include "api/requests/describe.h"
#include "rpc/service.h"

namespace etcd::api {

namespace {

constexpr RecordList::Limits kSlowLimits{.records = 256, .bytes = std::size_t{4} << 20};
constexpr RecordList::Limits kDeletionLimits{.records = 8192, .bytes = std::size_t{16} << 20};

// A proposal whose caller has stopped waiting may still be committed.
bool is_outcome_unknown(const FinishedRequest& finished) {
  const rpc::GrpcCode code = finished.status.code;
  return finished.progress.raft_ns != 0 && finished.progress.work_ns == 0 &&
         code != rpc::GrpcCode::kOk && code != rpc::GrpcCode::kResourceExhausted;
}

bool has_delete_operation(const RequestRecord& record) {
  return std::ranges::count(record.operations, RecordedOperation::Type::kDelete,
                            &RecordedOperation::type) > 0;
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
      deletions_(kDeletionLimits, context.clock.wall_ns()) {
  context.node.on_lease_expired([this](LeaseId lease, const base::RequestProgress& progress) {
    note_expiry(lease, progress);
  });
  context.node.on_member_changed(
      [this](const apply::ChangedMember& changed) { note_member_change(changed); });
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
                  .log = kind == MethodClass::kRead ? logs_reads_ : logs_writes_};
  if (!readers.slow_list && !readers.deletions && !readers.log && !is_unknown && followers_.empty())
    return;
  RequestRecord record = record_of(finished, context_.clock.wall_ns());
  record.deleted = std::move(deleted);
  record.is_outcome_unknown = is_unknown;
  readers.deletions |= is_unknown && has_delete_operation(record);
  distribute(std::move(record), readers);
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
  if (!followers_.empty()) followers_.publish(*shared);
  if (context_.options.log_request && (readers.log || readers.deletions))
    context_.options.log_request(shared);
}

}  // namespace etcd::api
