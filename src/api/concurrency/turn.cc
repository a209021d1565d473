#include "api/concurrency/turn.h"

#include <utility>

#include "mvcc/key_value.h"

namespace etcd::api {

void Turn::wait() {
  watch_.reset();
  find_newest(context_, account_, prefix_, up_to_,
              [self = std::weak_ptr(self_)](const Result<FoundKey>& youngest) {
                if (const auto turn = self.lock()) (*turn)->on_found(youngest);
              });
}

void Turn::on_found(const Result<FoundKey>& youngest) {
  if (!youngest) return end(fail(youngest.error()));
  if (youngest->kv.empty()) return end({});
  const auto kv = mvcc::decode_key_value(youngest->kv);
  if (!kv) return end(fail(kv.error()));
  has_waited_ = true;
  const watch::WatchRequest request{.key = kv->key, .start = youngest->revision.next(), .no_put = true};
  auto watching = context_.lanes.here().hub().watch(request, [this](const watch::LocalUpdate&) { wait(); });
  if (!watching) return end(fail(watching.error()));
  watch_ = std::move(*watching);
}

void Turn::end(Status status) {
  auto done = std::move(done_);
  done(std::move(status));
}

}  // namespace etcd::api
