#include "client/session.h"

#include <list>
#include <utility>

#include "client/lease.h"
#include "client/threaded/handles.h"
#include "client/threaded/loop_request.h"
#include "client/threaded/promise.h"

namespace etcd::client {

namespace {

// Gets a lease, renews it until its tenure ends, and then revokes it.
class LeaseKeeper final : public detail::Activity {
 public:
  LeaseKeeper(detail::Runtime& runtime, detail::Promise<Session> promise, std::chrono::seconds ttl)
      : Activity(runtime), promise_(std::move(promise)), ttl_(ttl) {}
  ~LeaseKeeper() override {
    if (tenure_) tenure_->abandon("the client is closed");
  }

  void begin() override {
    if (ttl_.count() <= 0)
      return fail({Code::kInvalidArgument, "etcdpp: the TTL must be positive"});
    request_.send(LeaseGrantRequest{.TTL = ttl_.count()}, detail::Retry::kIfSafe,
                  [this](const Result<LeaseGrantResponse>& granted) {
                    if (!granted) return fail(granted.error());
                    on_granted(*granted);
                  });
  }

  void cancel() override {
    if (!tenure_) retire();
  }

 private:
  // Times stay far from an overflow with a TTL of at most this.
  static constexpr std::chrono::seconds kMaxTtl = std::chrono::years(30);

  void fail(Error error) {
    promise_.fail(std::move(error));
    retire();
  }

  void on_granted(const LeaseGrantResponse& granted) {
    auto client = runtime_.handle();
    if (!client) return retire();
    if (granted.TTL <= 0) return fail(errors::malformed());
    lease_ = granted.ID;
    cluster_id_ = granted.header.cluster_id;
    ttl_ = std::min(std::chrono::seconds(granted.TTL), kMaxTtl);
    tenure_ = detail::Tenure::of_session(runtime_, request_.sent_at() + ttl_);
    tenure_end_ = tenure_->subscribe(detail::remote(*this).poster(&LeaseKeeper::revoke));
    add_stream();
    promise_.finish(Session(std::make_shared<detail::SessionHandle>(detail::SessionHandle{
        SharedClient(std::move(client)), lease_, ttl_, detail::TenureOwner(tenure_)})));
  }

  // A member can pass its health checks and still hold up a renewal. So while a renewal is overdue,
  // further streams try other members. The first stream that gets a response replaces the others.
  void add_stream() {
    if (tenure_->loss()) return;
    const auto stream = streams_.emplace(streams_.end());
    const auto on_renewed = [this, stream](const LeaseKeepAliveResponse& renewed) {
      if (is_of_other_cluster(renewed.header)) return tenure_->lose("the cluster was restored");
      streams_.erase(streams_.begin(), stream);
      streams_.erase(std::next(stream), streams_.end());
      tenure_->extend(*(*stream)->expiry());
      start(overdue_, tenure_->expiry() - LeaseClock::now() - half_ttl());
    };
    const auto on_lost = [this](const Error& error) {
      if (errors::is_transient(error)) return;  // Another stream follows when it is overdue.
      const bool is_gone = error.kind() == ErrorKind::kLeaseNotFound;
      tenure_->lose(is_gone ? "the lease was revoked or has expired" : error.text());
    };
    stream->emplace(runtime_.client(), lease_, KeepAlive::Events{on_renewed, on_lost}, ttl_);
    start(overdue_, std::min(half_ttl() / 4, tenure_->expiry() - LeaseClock::now()));
  }

  // A backup can bring back the lease with keys that the session has deleted since. A proxy may
  // leave out the id.
  bool is_of_other_cluster(const ResponseHeader& header) const {
    return header.cluster_id != cluster_id_ && header.cluster_id != 0 && cluster_id_ != 0;
  }

  std::chrono::nanoseconds half_ttl() const { return std::chrono::nanoseconds(ttl_) / 2; }

  // A lost lease is revoked, too: the servers extend all leases when they elect a leader.
  void revoke() {
    overdue_.cancel();
    streams_.clear();
    request_.send(LeaseRevokeRequest{lease_}, detail::Retry::kIfSafe,
                  [this](const Result<LeaseRevokeResponse>& revoked) {
                    const bool is_gone =
                        revoked || revoked.error().kind() == ErrorKind::kLeaseNotFound;
                    tenure_->settle(is_gone ? Result<void>() : tl::unexpected(revoked.error()));
                    retire();
                  });
  }

  detail::Promise<Session> promise_;
  std::chrono::seconds ttl_;
  std::int64_t lease_ = 0;
  std::uint64_t cluster_id_ = 0;
  std::shared_ptr<detail::Tenure> tenure_;
  detail::Tenure::Subscription tenure_end_;
  std::list<std::optional<KeepAlive>> streams_;
  rpc::Timer overdue_{[this] { add_stream(); }};
  detail::LoopRequest request_{runtime_};
};

}  // namespace

Call<Session> Session::open(const SharedClient& client, std::chrono::seconds ttl) {
  return detail::launch<Session, LeaseKeeper>(client.handle()->runtime(), ttl);
}

Session::Session(std::shared_ptr<detail::SessionHandle> handle) : handle_(std::move(handle)) {}

const SharedClient& Session::client() const {
  return handle_->client;
}

std::int64_t Session::lease() const {
  return handle_->lease;
}

std::chrono::seconds Session::ttl() const {
  return handle_->ttl;
}

std::optional<Error> Session::loss() const {
  return handle_->tenure->loss();
}

LeaseClock::time_point Session::expiry() const {
  return handle_->tenure->expiry();
}

Call<void> Session::done() const {
  return handle_->tenure->done();
}

Call<void> Session::close() const {
  return handle_->tenure->release();
}

}  // namespace etcd::client
