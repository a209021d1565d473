// Context: the certificates, keys and rules of one side of TLS, made from files that are read again
// when they change.
//
// Owner: shared by all who begin sessions; any thread. Each beginning session looks whether a file
// has changed; if so, they are all read anew, on that thread. What can't be read or doesn't fit
// together leaves the ones before in force, is logged and, as long as it stays as it is, tried
// again at most once a second. Sessions under way keep what they began with, but a listed one is
// closed if the new files revoke its certificate.
#pragma once

#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/log.h"
#include "base/result.h"
#include "tls/session.h"
#include "tls/settings.h"

namespace etcd::tls {

struct Census;
class Roster;

// Which end of a connection.
enum class Role : std::uint8_t { kServer, kClient };

class Context {
 public:
  // Called on the thread that has read them, with a lock held: to count.
  struct Events {
    std::function<void()> reloaded = {};
    std::function<void()> reload_failed = {};
    // At the start, too: when the certificate that is in force expires, in seconds since 1970.
    std::function<void(std::int64_t expires_s)> certificate_in_force = {};
    // It is called by note_rejected(), without a lock.
    std::function<void(Rejection cause)> rejected = {};
  };

  // `clock` and `logger` must outlive it. kIo and kInvalid, saying which file, and in Go's words where it has some.
  static Result<std::shared_ptr<Context>> open(Role role, Settings settings, Events events, base::Clock& clock,
                                               base::Logger& logger);
  ~Context();
  Context(const Context&) = delete;
  Context& operator=(const Context&) = delete;

  // The server's end over `fd`, which is non-blocking and outlives the session.
  std::unique_ptr<Session> accept(int fd, Session::Protocols protocols);
  // The client's end; the server must have a certificate for `server_name`, a name or an address.
  std::unique_ptr<Session> connect(int fd, std::string server_name);
  // From now on every server must have a certificate for this name, whatever connect() is given; empty: no longer so. Before other threads connect.
  void always_ask_for(std::string server_name) { always_asked_for_ = std::move(server_name); }

  // Lists a session whose handshake is done, for census() and for revocations. `host` is the other
  // end's. The session must be destroyed before its socket is closed, and before the clock.
  void note_connected(Session& session, std::string host);
  // `session` is null if none has begun.
  void note_rejected(const Session* session, const std::string& host, Rejection cause);
  // Reads no file.
  Census census();

 private:
  struct Stamp;

  Context(Role role, Settings settings, Events events, base::Clock& clock, base::Logger& logger);
  std::shared_ptr<const Loaded> current();
  std::vector<Stamp> stamps() const;
  void refresh();
  void take_revocations();
  void tell_expiry() const;

  const Role role_;
  const Settings settings_;
  const Events events_;
  base::Clock& clock_;
  base::Logger& logger_;
  std::string always_asked_for_;
  const std::shared_ptr<Roster> roster_;

  std::mutex mutex_;
  std::shared_ptr<const Loaded> loaded_;  // under mutex_, as all below
  std::vector<Stamp> stamps_;
  std::int64_t read_ns_ = 0;  // when the files were last read
  bool failed_ = false;  // stamps_ are of files that could not be used
  std::string failure_;  // Why, if so.
};

}  // namespace etcd::tls
