// Uploader: puts objects, with the optional headers that the storage supports.
//
// Owner: the store; any thread may call it. It begins with a SHA-256 checksum, which buckets with
// object lock need, and with If-None-Match. If the storage rejects a request in a way that may be
// due to a header, it tries the other combinations that the target allows, and keeps the first that
// works. It never drops the encryption headers, nor an If-None-Match that the storage has accepted.
#pragma once

#include <atomic>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "base/log.h"
#include "base/result.h"
#include "s3/client.h"
#include "s3/target.h"

namespace etcd::s3 {

class Uploader {
 public:
  // All arguments must outlive it.
  Uploader(const Target& target, Client& client, base::Logger& logger);

  // Errors: those of Client::send(); kExists if the key exists, whatever its content.
  Status put(const std::string& key, std::string_view content);
  // The two halves of put(), for a caller that adds headers to the request. Those headers are never
  // dropped. `content` must outlive the request.
  Client::Request request_for(const std::string& key, std::string_view content) const;
  Client::Outcome upload(const Client::Request& request);

 private:
  struct Dialect {
    Checksum checksum;
    bool is_conditional;
  };

  Client::Outcome send(Client::Request request, Dialect dialect);
  void adopt(std::size_t dialect, const ErrorResponse& rejection);

  const Target& target_;
  Client& client_;
  base::Logger& logger_;
  std::vector<Dialect> dialects_;  // The best one comes first.
  std::atomic<std::size_t> current_dialect_ = 0;
  std::atomic<bool> has_condition_worked_ = false;
  std::atomic<bool> has_warned_of_encryption_ = false;
};

}  // namespace etcd::s3
