// Network: how this room reaches other members. Looks names up without blocking the loop, and makes calls to URLs.
//
// Owner: the loop's thread. Look-ups share a few other threads, and one of a dead name may take half a minute. So there is at most one for each host at a time,
// and whoever has been reached before is not waited for.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/unique_function.h"
#include "base/url.h"
#include "rpc/fetch.h"
#include "rpc/http_client.h"
#include "rpc/idle_connections.h"
#include "rpc/loop.h"
#include "rpc/proxy_choice.h"
#include "tls/context.h"

namespace etcd::peer {

class Network {
 public:
  using Job = base::UniqueFunction<void()>;
  // Of one host, the one to be tried first in front.
  using Addresses = std::vector<rpc::SocketAddress>;
  using Found = base::UniqueFunction<void(const Result<Addresses>&)>;
  using LookUp = std::function<Result<Addresses>(const std::string& address)>;

  // `look_up_apart` runs a job that may block for long on another thread; `look_up` is called there.
  Network(rpc::Loop& loop, std::function<void(Job)> look_up_apart, std::int64_t dial_ns, LookUp look_up = rpc::look_up)
      : loop_(loop), look_up_apart_(std::move(look_up_apart)), look_up_(std::move(look_up)), dial_ns_(dial_ns) {}
  Network(const Network&) = delete;
  Network& operator=(const Network&) = delete;

  rpc::Loop& loop() { return loop_; }
  // What ask() has left, by scheme and host.
  rpc::IdleConnections& idle() { return idle_; }
  // Requests of ask() that are dialling, by scheme and host. Each returns whether it has taken the
  // connection that it is offered.
  using Taker = std::function<bool(std::unique_ptr<rpc::Channel>&)>;
  std::multimap<std::string, Taker>& dialling() { return dialling_; }
  // What ask() is about, until it is done. With the network it is given up, and nobody is told.
  void hold(std::shared_ptr<void> request) { under_way_.insert(std::move(request)); }
  void release(const std::shared_ptr<void>& request) { under_way_.erase(request); }
  // For URLs with TLS; without it they are errors.
  void use_tls(std::shared_ptr<tls::Context> context) { tls_ = std::move(context); }
  const std::shared_ptr<tls::Context>& tls() const { return tls_; }
  void use_proxies(rpc::ProxyChoice proxies) { proxies_ = std::move(proxies); }
  const rpc::ProxyChoice& proxies() const { return proxies_; }
  // Which of this machine's addresses connections come from; none: the system's choice.
  void dial_from(std::optional<rpc::SocketAddress> address) { from_ = address; }
  const std::optional<rpc::SocketAddress>& from() const { return from_; }
  // For how long a connection may take to come about.
  std::int64_t dial_ns() const { return dial_ns_; }
  // Returns the limits with more time for the handshake and the response's head if the host has
  // lately accepted connections and then not answered in time. A peer that is only slow would
  // otherwise spend its time on handshakes that were given up.
  rpc::ClientLimits limits_for(const base::Url& url, rpc::ClientLimits limits) const;
  void note_slow(const base::Url& url);
  void note_answer(const base::Url& url);
  // The addresses of the URL's host; `found` runs at once unless a look-up has to be waited for.
  void find(const base::Url& url, Found found);
  // Nobody answered at this address of the URL's host: it is not tried any more, and after the last one the host is looked up again.
  void failed(const base::Url& url, const rpc::SocketAddress& address);

 private:
  struct Host {
    Addresses addresses = {};                        // those that have not failed; the first is tried first
    Addresses failed = {};                           // those that have; in use again once a look-up has found nothing newer
    Error failure{Errc::kNotExist};                  // of the last look-up, where there are none
    std::int64_t until_ns = 0;                       // from then on it is looked up again
    bool is_looked_up = false;                       // at this moment
    std::vector<Found> waiting = {};                 // for that
  };
  void look_up(const std::string& name, const std::string& address);
  void looked_up(const std::string& name, Result<Addresses> addresses);
  static Result<Addresses> answer(const Host& host);

  rpc::Loop& loop_;
  std::function<void(Job)> look_up_apart_;
  LookUp look_up_;
  std::int64_t dial_ns_;
  std::shared_ptr<tls::Context> tls_;
  rpc::ProxyChoice proxies_;
  rpc::IdleConnections idle_{loop_};
  std::multimap<std::string, Taker> dialling_;
  std::set<std::shared_ptr<void>> under_way_;
  std::optional<rpc::SocketAddress> from_;
  std::map<std::string, Host> hosts_;
  std::map<std::string, int> timeout_factors_;                  // By host; only those above 1.
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // for look-ups that end late
};

// Returns the forward proxy for a member's URL, if it has one. Errors: those of ProxyChoice.
Result<std::optional<rpc::ForwardProxy>> proxy_for(const rpc::ProxyChoice& proxies,
                                                   const base::Url& url);

// One request to one URL. Owner and events as of rpc::HttpClientCall.
class Call {
 public:
  // `request`'s host is filled in. `begun` is told of the call under way, before any event: for bodies that stream.
  Call(Network& network, base::Url url, rpc::ClientRequest request, rpc::ClientLimits limits, rpc::ClientEvents events,
       base::UniqueFunction<void(rpc::HttpClientCall&)> begun = {});

  // False while the host has not answered the attempt to connect.
  bool has_reached_host() const { return call_ != nullptr && call_->server().has_value(); }

 private:
  void begin(const Result<Network::Addresses>& servers, rpc::ClientRequest request, const rpc::ClientLimits& limits);
  void end_at(std::int64_t time_ns, Error error);
  void end(const Error& error);

  Network& network_;
  base::Url url_;  // Its host is that of the proxy, if there is one.
  rpc::ClientEvents events_;
  base::UniqueFunction<void(rpc::HttpClientCall&)> begun_;
  std::unique_ptr<rpc::HttpClientCall> call_;  // none while the name is looked up
  bool is_answered_ = false;
  rpc::Timer ends_;  // without a call: there are no addresses, or none in time
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // for the look-up, which can't be called off
};

// A whole answer.
struct Answer : rpc::Fetched {
  bool was_connected = false;  // it came over a connection that was there before the request
};

// Makes one request after the other to `urls` until one is answered; `done` has that answer, or the last error. Each may take `limit_ns`. Answers that are
// very large are errors. Connections are kept for the next requests, so that a handshake is the exception. What is asked may arrive more than once.
void ask(Network& network, std::vector<std::string> urls, const rpc::HttpFields& fields, std::string method, std::string target, std::string body,
         std::int64_t limit_ns, std::function<void(Result<Answer>)> done);

}  // namespace etcd::peer
