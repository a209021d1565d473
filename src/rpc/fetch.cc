#include "rpc/fetch.h"

#include <memory>
#include <utility>

namespace etcd::rpc {

ClientEvents fetch(Fetched& response, std::size_t max_bytes,
                   base::UniqueFunction<void(Status)> done) {
  const auto pending = std::make_shared<decltype(done)>(std::move(done));
  const auto finish = [pending](Status outcome) {
    if (auto callback = std::exchange(*pending, nullptr)) callback(std::move(outcome));
  };
  response = {};
  ClientEvents events{.on_end = finish};
  events.on_head = [&response](int status, const Metadata& fields) {
    response.status = status;
    response.fields = fields;
  };
  events.on_body = [&response, max_bytes, finish](const std::string& bytes) {
    if (bytes.size() > max_bytes - response.body.size())
      return finish(fail(Errc::kUnsupported, "the answer is too large"));
    response.body += bytes;
  };
  return events;
}

}  // namespace etcd::rpc
