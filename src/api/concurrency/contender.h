// Contender: one call of Lock or Campaign. It puts the key "name/<lease in hex>", and waits until
// that is the oldest key under the name.
//
// If the caller leaves, the key is deleted again, provided that this call has put it or has waited
// with it. Otherwise it would block other contenders. etcd leaves the key if the call ends during
// the first transaction. At a stop the key stays, since the caller retries with the same lease.
//
// Owner: the call's task.
#pragma once

#include <string>

#include "api/concurrency/local_client.h"
#include "api/concurrency/messages.h"
#include "api/requests/recorder.h"

namespace etcd::api {

inline constexpr const char* kNotElected = "election: not leader";

class Contender {
 public:
  enum class Kind : std::uint8_t { kLock, kCampaign };

  Contender(Call& call, Recorder& recorder, Kind kind, const CampaignRequest& request)
      : call_(call), recorder_(recorder), is_lock_(kind == Kind::kLock), request_(request) {}

  rpc::Task<Reply> run();

 private:
  using Operation = RecordedOperation::Type;

  rpc::Task<Result<client::ResponseHeader>> contend();
  rpc::Task<Status> wait_for_older_keys();
  rpc::Task<Result<client::TxnResponse>> write(Operation type, CreatedTxn txn);
  Error lose_key();
  bool deletes_key_after(const Error& error) const;

  Call& call_;
  Recorder& recorder_;
  const bool is_lock_;
  CampaignRequest request_;
  const std::string prefix_ = std::string(request_.name) + '/';
  const LocalClient client_{call_};
  LongWait long_wait_{call_, call_.lane.long_waits};
  std::string key_;
  Revision created_;         // It is 0 while the key is not known to exist.
  bool is_new_ = false;      // This call has put the key. Otherwise the key may lead already.
  bool is_in_line_ = false;  // All writes have succeeded.
  bool has_waited_ = false;  // There was an older key.
};

}  // namespace etcd::api
