#include "tls/context.h"

#include <sys/stat.h>

#include <algorithm>
#include <utility>

#include "base/url.h"
#include "tls/certificate.h"
#include "tls/loaded.h"
#include "tls/roster.h"
#include "tls/socket_bio.h"
#include "tls/standing.h"

namespace etcd::tls {

namespace {

constexpr std::int64_t kRetryEvery = 1'000'000'000;

}  // namespace

// Which file a path leads to, and whether it is still as it was.
struct Context::Stamp {
  bool exists = false;
  std::uint64_t device = 0;
  std::uint64_t inode = 0;
  std::int64_t size = 0;
  std::int64_t modified_ns = 0;
  std::int64_t changed_ns = 0;

  static Stamp of(const std::string& path) {
    struct stat file {};
    if (::stat(path.c_str(), &file) != 0) return {};
    const auto ns = [](const timespec& time) { return time.tv_sec * 1'000'000'000 + time.tv_nsec; };
    return {true, file.st_dev, file.st_ino, file.st_size, ns(file.st_mtim), ns(file.st_ctim)};
  }
  friend bool operator==(const Stamp&, const Stamp&) = default;
};

Context::Context(Role role, Settings settings, Events events, base::Clock& clock,
                 base::Logger& logger)
    : role_(role),
      settings_(std::move(settings)),
      events_(std::move(events)),
      clock_(clock),
      logger_(logger),
      roster_(std::make_shared<Roster>(role == Role::kServer ? Role::kClient : Role::kServer, clock,
                                       logger)) {}

Context::~Context() = default;

Result<std::shared_ptr<Context>> Context::open(Role role, Settings settings, Events events, base::Clock& clock,
                                               base::Logger& logger) {
  std::shared_ptr<Context> context(new Context(role, std::move(settings), std::move(events), clock, logger));
  context->stamps_ = context->stamps();
  context->read_ns_ = clock.monotonic_ns();
  TRY_ASSIGN(context->loaded_, load(role, context->settings_));
  for (const std::string& file : context->loaded_->damaged) {
    logger.warn("left out certificates that are damaged", {{"file", file}});
  }
  context->tell_expiry();
  return context;
}

std::unique_ptr<Session> Context::accept(int fd, Session::Protocols protocols) {
  std::unique_ptr<Session> session(new Session(current(), fd, /*accepts=*/true));
  session->protocols_ = protocols;
  return session;
}

std::unique_ptr<Session> Context::connect(int fd, std::string server_name) {
  std::unique_ptr<Session> session(new Session(current(), fd, /*accepts=*/false));
  if (!always_asked_for_.empty()) server_name = always_asked_for_;
  // SNI is for names, not for addresses. Go's servers reject names with a dot at the end.
  if (!base::is_ip_address(server_name)) {
    SSL_set_tlsext_host_name(session->ssl_.get(), without_last_dot(server_name).c_str());
  }
  session->expected_name_ = std::move(server_name);
  return session;
}

// Nothing asks which servers a client has met, so only a revocation needs them listed.
void Context::note_connected(Session& session, std::string host) {
  auto chain = std::move(session.chain_);
  if (chain == nullptr || (role_ == Role::kClient && settings_.crl_file.empty())) return;
  const std::lock_guard lock(mutex_);
  session.listing_ = roster_->add(
      {session.socket_->fd, std::move(host), *session.shown_, std::move(chain)}, *loaded_);
}

void Context::note_rejected(const Session* session, const std::string& host, Rejection cause) {
  if (events_.rejected) events_.rejected(cause);
  if (cause == Rejection::kOther || session == nullptr) return;
  roster_->add_rejected(host, session->shown().value_or(Certificate{}), cause);
}

Census Context::census() {
  std::unique_lock lock(mutex_);
  const std::shared_ptr<const Loaded> files = loaded_;
  std::string failure = failed_ ? failure_ : "";
  lock.unlock();
  Census census = census_of(*files, role_);
  census.reload_error = std::move(failure);
  roster_->add_to(census);
  return census;
}

std::shared_ptr<const Loaded> Context::current() {
  const std::lock_guard lock(mutex_);
  refresh();
  return loaded_;
}

std::vector<Context::Stamp> Context::stamps() const {
  std::vector<Stamp> all;
  for (const std::string& file : files_of(role_, settings_)) all.push_back(Stamp::of(file));
  return all;
}

// The stamps are taken before the files are read: what changes in between is seen the next time.
void Context::refresh() {
  std::vector<Stamp> now = stamps();
  const bool changed = now != stamps_;
  const std::int64_t now_ns = clock_.monotonic_ns();
  const bool tries_again = failed_ && now_ns - read_ns_ >= kRetryEvery;
  if (!changed && !tries_again) return;
  read_ns_ = now_ns;
  stamps_ = std::move(now);
  auto loaded = load(role_, settings_);
  // A file that was whole until now is probably just being written.
  for (const std::string& file : loaded ? (*loaded)->damaged : std::vector<std::string>()) {
    if (std::ranges::find(loaded_->damaged, file) != loaded_->damaged.end()) continue;
    loaded = fail(Errc::kInvalid, file + ": a certificate in it is damaged");
    break;
  }
  const char* const use = role_ == Role::kServer ? "accepting" : "connecting";
  const auto files = files_of(role_, settings_);
  if (loaded) {
    loaded_ = std::move(*loaded);
    failed_ = false;
    logger_.info("reloaded TLS files", {{"use", use}, {"files", files}});
    roster_->judge_again(*loaded_);
    if (events_.reloaded) events_.reloaded();
    tell_expiry();
    return;
  }
  if (changed) {
    logger_.warn("failed to reload TLS files; those before stay in force",
                 {{"use", use}, {"files", files}, base::LogField(loaded.error())});
    if (events_.reload_failed) events_.reload_failed();
  }
  failed_ = true;
  failure_ = etcd::describe(loaded.error());
  take_revocations();
}

// A leaked key must not stay valid because another file is broken.
void Context::take_revocations() {
  if (settings_.crl_file.empty()) return;
  auto revoked = read_revoked(settings_.crl_file);
  if (!revoked || *revoked == loaded_->revoked) return;
  auto files = std::make_shared<Loaded>(*loaded_);
  files->revoked = std::move(*revoked);
  loaded_ = std::move(files);
  roster_->judge_again(*loaded_);
}

void Context::tell_expiry() const {
  if (loaded_->expires_s && events_.certificate_in_force)
    events_.certificate_in_force(*loaded_->expires_s);
}

}  // namespace etcd::tls
