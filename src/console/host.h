// Host: how the program that serves the console reaches the members. It is `etcd` itself or
// `etcdctl console`.
//
// Its functions are called on the loop of the browser's connection, and must not block. They only
// get methods and pages that the guard has allowed.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/unique_function.h"
#include "console/guard.h"
#include "rpc/http.h"
#include "rpc/local_call.h"
#include "rpc/status.h"

namespace etcd::console {

class Host {
 public:
  // The console keeps it until the answer is sent. If the browser leaves before that, the console
  // drops it, which cancels the work. It may be null.
  using Work = std::shared_ptr<void>;
  using OnResponse = base::UniqueFunction<void(const rpc::GrpcStatus&, base::Rope message)>;
  using OnPage = base::UniqueFunction<void(rpc::HttpResponse)>;

  virtual ~Host() = default;

  // Returns a JSON object for the page: `program` and, if the host logs in by itself, `user`.
  virtual std::string describe() const = 0;
  // The body of `request` is the message. `method` is a constant.
  virtual Work call(std::string_view method, const rpc::HttpRequest& request,
                    const rpc::LocalClient& local, OnResponse done) = 0;
  // If it returns null, `done` may run on any thread.
  virtual Work read_page(const Page& page, const rpc::HttpRequest& request, OnPage done) = 0;
  // Answers with the JSON of `etcdctl doctor`.
  virtual void examine(OnPage done) { done(rpc::not_found()); }
};

}  // namespace etcd::console
