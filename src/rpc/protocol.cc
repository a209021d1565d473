#include "rpc/protocol.h"

#include "rpc/shard.h"

namespace etcd::rpc {

Protocol::Protocol(Shard& shard, const Peer& peer)
    : home_(shard), turns_(shard.connect_client(peer)) {}

Protocol::~Protocol() {
  home_.disconnect_client(*turns_);
}

Origin Protocol::origin() const {
  return {turns_->account(), turns_};
}

}  // namespace etcd::rpc
