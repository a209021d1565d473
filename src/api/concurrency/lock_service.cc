#include "api/concurrency/lock_service.h"

#include "api/concurrency/contender.h"

namespace etcd::api {

namespace {

rpc::Task<Reply> lock(Recorder& recorder, Call& call) {
  CO_TRY_ASSIGN(const auto request, call.decode<LockRequest>());
  CO_TRY(call.admit(Needs::kLog));
  Contender contender(call, recorder, Contender::Kind::kLock, {request, {}});
  co_return co_await contender.run();
}

rpc::Task<Reply> unlock(Call& call) {
  CO_TRY_ASSIGN(const auto key, call.decode<NameRequest>());
  CO_TRY(call.admit(Needs::kLog));
  LocalClient client(call);
  client.report_to(call);
  const auto header = co_await client.erase(key.name);
  if (!header) co_return client_status(header.error());
  co_return Reply::with(ConcurrencyResponse{*header});
}

}  // namespace

void register_lock_service(Methods& methods, Recorder& recorder) {
  methods.add("v3lockpb.Lock", "Lock", Rule::kByLog, std::bind_front(lock, std::ref(recorder)));
  methods.add("v3lockpb.Lock", "Unlock", Rule::kByLog, unlock);
}

}  // namespace etcd::api
