// Methods: registers the services' methods, and takes each call through its life: it finds out who
// calls, runs the handler, and sends the reply, or sends the call away.
//
// Streams also wait until their caller is known. Go's client logs in before each stream, another
// member may serve it, and a watch that is refused there ends for good.
//
// Owner: Api. Methods are added before the loops run.
#pragma once

#include <functional>

#include "api/calls/call.h"
#include "api/calls/replies.h"
#include "api/redirect/redirector.h"
#include "rpc/service.h"

namespace etcd::api {

class Methods {
 public:
  using Handler = std::function<rpc::Task<Reply>(Call&)>;
  // All must outlive it.
  struct Dependencies {
    Context& context;
    Gate& gate;
    Callers& callers;
    Redirector& redirector;
    const Replies& replies;
  };

  Methods(rpc::ServiceTable& table, const Dependencies& dependencies)
      : table_(table), deps_(dependencies) {}

  void add(const char* service, const char* name, Rule rule, Handler handler,
           rpc::AnswerSize answers = rpc::AnswerSize::kSmall);
  void add_stream(const char* service, const char* name, Rule rule,
                  rpc::ServerStreamHandler handler,
                  rpc::AnswerSize answers = rpc::AnswerSize::kAny);
  void add_bidi(const char* service, const char* name, Rule rule, rpc::BidiHandler handler);

 private:
  rpc::Task<> serve(rpc::UnaryCall unary, const Handler& handler) const;
  rpc::Task<> open(rpc::StreamCall call, base::SharedBytes request,
                   const rpc::ServerStreamHandler& handler) const;
  rpc::Task<Status> settle_stream(const rpc::CallInfo& call, std::string_view request) const;
  void start(rpc::Task<> task) const { deps_.context.lanes.here().tasks.start(std::move(task)); }

  rpc::ServiceTable& table_;
  const Dependencies deps_;
};

}  // namespace etcd::api
