#include "proxy/member.h"

#include <algorithm>
#include <utility>

namespace etcd::proxy {

namespace {

constexpr int kProbesToRecover = 4;

}  // namespace

Member::Member(rpc::Loop& loop, client::Connections::Settings settings,
               std::function<void()> on_change)
    : loop_(loop), settings_(std::move(settings)), on_change_(std::move(on_change)) {
  make_connections();
}

void Member::make_connections() {
  connections_.emplace(loop_, settings_, [this] {
    if (connection() == nullptr) note_unready();
    on_change_();
  });
}

void Member::probe() {
  rpc::GrpcConnection* const open = connection();
  if (probe_ || open == nullptr) return;
  heard_at_ = now(loop_);
  probe_.emplace(*open, [this](bool is_ready) {
    probe_.reset();
    is_ready_ = is_ready;
    probes_to_recover_ = is_ready ? std::max(probes_to_recover_ - 1, 0) : kProbesToRecover;
    on_change_();
  });
}

std::chrono::nanoseconds Member::silence() {
  const rpc::GrpcConnection* const open = connection();
  if (!probe_) return {};
  if (open != nullptr && probe_->has_progressed(open->traffic())) heard_at_ = now(loop_);
  return now(loop_) - heard_at_;
}

void Member::note_unready() {
  is_ready_ = false;
  probes_to_recover_ = kProbesToRecover;
}

void Member::disconnect() {
  probe_.reset();
  note_unready();
  ++disconnects_;
  make_connections();
}

}  // namespace etcd::proxy
