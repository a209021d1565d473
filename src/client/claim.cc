#include "client/claim.h"

#include <utility>

#include "base/hex.h"
#include "client/deletion_watch.h"
#include "client/watch.h"

namespace etcd::client {

namespace {

constexpr const char* kKeyIsGone = "the key was deleted, or its lease was revoked or has expired";
constexpr const char* kNotRenewed = "the lease was not renewed within its TTL";

tl::unexpected<Error> pass(Error error) {
  return tl::unexpected<Error>(std::move(error));
}

RequestOp get(RangeRequest request) {
  RequestOp operation;
  operation.request_range = std::move(request);
  return operation;
}

// The key below `prefix` that was created first.
RangeRequest oldest_below(const std::string& prefix) {
  RangeRequest request;
  request.key = prefix;
  request.range_end = end_of_prefix(prefix);
  request.limit = 1;
  request.sort_order = SortOrder::kAscend;
  request.sort_target = SortTarget::kCreate;
  return request;
}

}  // namespace

Claim::Claim(Client& client, std::string_view name, std::string value, std::chrono::seconds ttl)
    : client_(client), prefix_(std::string(name) + "/"), value_(std::move(value)), ttl_(ttl) {}

Claim::~Claim() = default;

Result<void> Claim::acquire() {
  release();
  loss_.reset();
  if (auto done = take_lease(); !done) return done;
  const auto is_owner = put_key();
  if (!is_owner) return pass(is_owner.error());
  own_key_watch_ =
      std::make_unique<DeletionWatch>(client_, key_, created_, [this] { lose(kKeyIsGone); });
  if (!*is_owner) {
    if (auto done = wait_for_turn(); !done) return done;
  }
  // The first renewal shows how long the lease lasts. It has usually been confirmed by now.
  return wait_until([this] { return renewals_ && renewals_->expiry(); });
}

const std::optional<Error>& Claim::loss() const {
  const auto expiry = renewals_ ? renewals_->expiry() : std::nullopt;
  if (expiry && *expiry <= LeaseClock::now()) lose(kNotRenewed);
  return loss_;
}

void Claim::lose(std::string reason) const {
  if (!loss_) loss_ = Error{Code::kNotFound, "session expired", std::move(reason)};
}

LeaseClock::time_point Claim::expiry() const {
  constexpr LeaseClock::time_point kPast;
  return renewals_ && !is_lost() ? renewals_->expiry().value_or(kPast) : kPast;
}

Result<void> Claim::verify() {
  if (!is_lost()) {
    const auto own = client_.get(key_);
    if (!own) return pass(own.error());
    const std::optional<KeyValue>& kv = *own;
    if (!kv || kv->create_revision != created_) lose(kKeyIsGone);
  }
  if (loss_) return pass(*loss_);
  return {};
}

Result<void> Claim::take_lease() {
  const auto granted = client_.call(LeaseGrantRequest{.TTL = ttl_.count()});
  if (!granted) return pass(granted.error());
  lease_ = granted->ID;
  key_ = prefix_ + base::hex_number(static_cast<std::uint64_t>(lease_));
  const auto on_lost = [this](const Error& error) {
    if (!is_lost()) lose(error.code == Code::kNotFound ? kKeyIsGone : error.text());
  };
  renewals_.emplace(client_, lease_, KeepAlive::Events{.on_lost = on_lost},
                    std::chrono::seconds(granted->TTL));
  return {};
}

// Creates the key. Returns true if it is the oldest, so that there is nothing to wait for.
Result<bool> Claim::put_key() {
  TxnRequest request;
  request.compare.push_back(
      {.target = CompareTarget::kCreate, .key = key_, .value = {}, .range_end = {}});
  PutRequest put;
  put.key = key_;
  put.value = value_;
  put.lease = lease_;
  request.success.emplace_back().request_put = std::move(put);
  request.success.push_back(get(oldest_below(prefix_)));
  const auto response = client_.call(request);
  if (!response) return pass(response.error());
  // The key contains the id of the new lease, so it should not exist yet.
  if (!response->succeeded || response->responses.size() != 2)
    return pass({Code::kAborted, "the key is there already"});
  created_ = revision_ = response->header.revision;
  const auto& oldest = response->responses[1].response_range;
  return !oldest || oldest->kvs.empty() || oldest->kvs[0].create_revision == created_;
}

Result<void> Claim::wait_for_turn() {
  for (;;) {
    RangeRequest before = oldest_below(prefix_);
    before.sort_order = SortOrder::kDescend;
    before.max_create_revision = created_ - 1;
    const auto response = client_.call(before);
    if (!response) return pass(response.error());
    revision_ = response->header.revision;
    if (response->kvs.empty()) break;
    if (auto done = wait_until_deleted(response->kvs[0], revision_ + 1); !done) return done;
  }
  return verify();
}

// Also returns if the history since that revision was compacted: the caller then reads again.
Result<void> Claim::wait_until_deleted(const KeyValue& other, std::int64_t since) {
  bool is_deleted = false;
  std::optional<Error> failure;
  WatchCreateRequest request;
  request.key = other.key;
  request.start_revision = since;
  const Watch watch(client_, request,
                    {.on_response =
                         [&](const WatchResponse& response) {
                           for (const Event& event : response.events)
                             is_deleted |= event.type == EventType::kDelete;
                         },
                     .on_end = [&](const Error& error, const WatchResponse&) { failure = error; }});
  if (auto done = wait_until([&] { return is_deleted || failure; }); !done) return done;
  if (failure && failure->code != Code::kOutOfRange) return pass(*failure);
  return {};
}

Result<void> Claim::wait_until(const std::function<bool()>& is_done) {
  if (!client_.loop().run_until([&] { return is_lost() || is_done(); }))
    return pass({Code::kCanceled, "context canceled"});
  if (loss_) return pass(*loss_);
  return {};
}

void Claim::release() {
  (void)loss();  // records an expiry while the lease is still known
  own_key_watch_.reset();
  renewals_.reset();
  if (lease_ == 0) return;
  // This also deletes the key.
  (void)client_.call(LeaseRevokeRequest{std::exchange(lease_, 0)});
}

}  // namespace etcd::client
