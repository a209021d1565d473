// Host: how the program that serves the console reaches the members. It is `etcd` itself or
// `etcdctl console`.
//
// Its functions are called on the loop of the browser's connection, and must not block. They only
// get methods and pages that the guard has allowed.
#pragma once

#include <chrono>
#include <memory>
#include <string>
#include <string_view>

#include "base/bytes.h"
#include "base/unique_function.h"
#include "console/guard.h"
#include "rpc/http.h"
#include "rpc/local_call.h"
#include "rpc/loop.h"
#include "rpc/status.h"

namespace etcd::console {

// An idle link between two members carries a heartbeat every 1.7 s.
inline constexpr std::chrono::nanoseconds kExaminationInterval = std::chrono::seconds(3);

class Host {
 public:
  // The console keeps it until the answer is sent. If the browser leaves before that, the console
  // drops it, which cancels the work. It may be null.
  using Work = std::shared_ptr<void>;
  using OnResponse = base::UniqueFunction<void(const rpc::GrpcStatus&, base::Rope message)>;
  using OnPage = base::UniqueFunction<void(rpc::HttpResponse)>;

  // Dropping it cancels the call.
  struct Stream {
    virtual ~Stream() = default;
    virtual void send(std::string message) = 0;
  };
  struct StreamEvents {
    base::UniqueFunction<void(std::string_view message)> on_message;
    base::UniqueFunction<void(const rpc::GrpcStatus&)> on_end;
  };

  virtual ~Host() = default;

  // Returns the loop of the calling thread.
  virtual rpc::Loop& loop() const = 0;
  // Returns a JSON object for the page: `program` and, if the host logs in by itself, `user`.
  virtual std::string describe() const = 0;
  // The body of `request` is the message. `method` is a constant.
  virtual Work call(std::string_view method, const rpc::HttpRequest& request,
                    const rpc::LocalClient& local, OnResponse done) = 0;
  // Starts kWatchMethod, with the time limit of a call. The body of `request` is the first message.
  virtual std::unique_ptr<Stream> watch(const rpc::HttpRequest& request,
                                        const rpc::LocalClient& local, StreamEvents events) = 0;
  // If it returns null, `done` may run on any thread.
  virtual Work read_page(const Page& page, const rpc::HttpRequest& request, OnPage done) = 0;
  // Answers with the JSON of `etcdctl doctor`.
  virtual Work examine(const rpc::HttpRequest& request, const rpc::LocalClient& local,
                       OnPage done) = 0;
  // Ends the login that `request` carries.
  virtual void log_out(const rpc::HttpRequest& /*request*/) {}
};

}  // namespace etcd::console
