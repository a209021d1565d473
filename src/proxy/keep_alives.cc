#include "proxy/keep_alives.h"

#include <deque>
#include <memory>
#include <optional>
#include <utility>

#include "client/encoding.h"

namespace etcd::proxy {

namespace {

constexpr std::size_t kMaxRenewalsInFlight = 1000;  // This limit applies to each stream.

}  // namespace

// Answers the renewals of one client in the order of their requests. The call's events own it.
class KeepAlives::Stream : public std::enable_shared_from_this<Stream> {
 public:
  Stream(KeepAlives& owner, rpc::StreamCall call)
      : owner_(owner), call_(std::move(call)), caller_(caller_of(call_.info())) {}

  void start() {
    const auto self = shared_from_this();
    call_.set_events({.on_message = [self](const base::SharedBytes& bytes) { self->renew(bytes); },
                      .on_half_close =
                          [self] {
                            self->is_half_closed_ = true;
                            self->send_answers();
                          },
                      .on_writable =
                          [self] {
                            self->is_full_ = false;
                            self->read_next();
                          },
                      .on_cancel = [self] { self->cancel_renewals(); }});
    read_next();
  }

 private:
  struct Slot {
    SharedCalls::Id id = 0;
    std::optional<Upstream::Answer> answer = {};  // It is empty while the renewal is in flight.
  };

  // A client that sends requests without reading the responses has to wait.
  void read_next() {
    if (is_full_ || answers_.size() >= kMaxRenewalsInFlight) return;
    if (!std::exchange(is_reading_, true)) call_.read(1);
  }

  // Only the id is kept, because a request may have any amount of unknown fields.
  void renew(const base::SharedBytes& bytes) {
    is_reading_ = false;
    Slot& slot = answers_.emplace_back(Slot{owner_.upstream_.new_id()});
    client::LeaseKeepAliveRequest request;
    if (!client::decode(bytes.view(), request)) {
      slot.answer = tl::unexpected(malformed_request());
      return send_answers();
    }
    auto on_answer = [weak = weak_from_this(), &slot](Upstream::Answer answer) {
      const auto self = weak.lock();
      if (!self) return;
      slot.answer = std::move(answer);
      self->send_answers();
    };
    owner_.renew({client::encode(request), caller_},
                 {.id = slot.id, .on_answer = std::move(on_answer)});
    read_next();
  }

  // The newest go first, so that a cancellation does not start the call of a later renewal.
  void cancel_renewals() {
    for (auto slot = answers_.rbegin(); slot != answers_.rend(); ++slot)
      owner_.renewals_.remove(slot->id);
  }

  void send_answers() {
    for (; !answers_.empty() && answers_.front().answer; answers_.pop_front()) {
      const Upstream::Answer& answer = *answers_.front().answer;
      if (!answer) {
        cancel_renewals();
        return call_.finish(answer.error());
      }
      if (!call_.send(rope_of(*answer))) is_full_ = true;
    }
    if (answers_.empty() && is_half_closed_) return call_.finish({});
    read_next();
  }

  KeepAlives& owner_;
  rpc::StreamCall call_;
  const Caller caller_;
  std::deque<Slot> answers_;
  bool is_reading_ = false;
  bool is_full_ = false;
  bool is_half_closed_ = false;
};

void KeepAlives::register_methods(rpc::ServiceTable& services) {
  services.add("etcdserverpb.Lease", "LeaseKeepAlive", [this](rpc::StreamCall call) {
    std::make_shared<Stream>(*this, std::move(call))->start();
  });
}

void KeepAlives::renew(const SharedCalls::Key& renewal, SharedCalls::Waiter waiter) {
  const auto start = [this, renewal](SharedCalls::Id call, std::optional<Time>,
                                     Upstream::OnAnswer on_renewed) {
    upstream_.call_for_many(
        call, {.method = kKeepAliveMethod, .message = renewal.request, .caller = renewal.caller},
        std::move(on_renewed));
  };
  renewals_.add(renewal, start, std::move(waiter));
}

}  // namespace etcd::proxy
