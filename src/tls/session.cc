#include "tls/session.h"

#include <openssl/err.h>

#include <algorithm>
#include <cerrno>
#include <string_view>
#include <utility>

#include "base/check.h"
#include "base/go_text.h"
#include "tls/loaded.h"
#include "tls/shown.h"
#include "tls/socket_bio.h"
#include "tls/words.h"

namespace etcd::tls {

namespace {

Session* session_of(const SSL* ssl) { return static_cast<Session*>(SSL_get_app_data(ssl)); }

Rejection rejection_for(int verify_code) {
  switch (verify_code) {
    case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY: return Rejection::kUnknownCa;
    case X509_V_ERR_CERT_HAS_EXPIRED: return Rejection::kExpired;
    case X509_V_ERR_CERT_REVOKED: return Rejection::kRevoked;
    default: return Rejection::kNotAllowed;
  }
}

// OpenSSL's clients send "decrypt error" if they trust another CA of the same name.
Rejection rejection_for_last_error() {
  const int reason = ERR_GET_REASON(ERR_peek_error());
  if (reason == SSL_R_PEER_DID_NOT_RETURN_A_CERTIFICATE) return Rejection::kNoCertificate;
  const int alert = reason - SSL_AD_REASON_OFFSET;
  const bool is_about_certificate =
      (alert >= SSL_AD_BAD_CERTIFICATE && alert <= SSL_AD_CERTIFICATE_UNKNOWN) ||
      alert == SSL_AD_UNKNOWN_CA || alert == SSL_AD_DECRYPT_ERROR;
  return has_received_alert() && is_about_certificate ? Rejection::kRefusedByClient
                                                      : Rejection::kOther;
}

}  // namespace

void Session::FreeSsl::operator()(SSL* ssl) const { SSL_free(ssl); }

Session::Session(std::shared_ptr<const Loaded> loaded, int fd, bool accepts)
    : loaded_(std::move(loaded)), socket_(std::make_unique<Socket>(Socket{fd})), ssl_(SSL_new(loaded_->ssl.get())) {
  CHECK(ssl_ != nullptr);
  BIO* const socket = new_socket_bio(loaded_->socket.get(), *socket_);
  SSL_set_bio(ssl_.get(), socket, socket);
  SSL_set_app_data(ssl_.get(), this);
  accepts ? SSL_set_accept_state(ssl_.get()) : SSL_set_connect_state(ssl_.get());
}

Session::~Session() { close_output(); }

void Session::offer_http2() {
  constexpr unsigned char kHttp2[] = {2, 'h', '2'};
  SSL_set_alpn_protos(ssl_.get(), kHttp2, sizeof kHttp2);
}

Session::Outcome Session::handshake() {
  ERR_clear_error();
  const int result = SSL_do_handshake(ssl_.get());
  return result == 1 ? Outcome::kDone : outcome_of(result);
}

// Without the check for what is left inside, each call would end in one vain question to the socket.
Session::Transfer Session::read(std::span<char> out) {
  if (end_) return {*end_};
  std::size_t total = 0;
  while (total < out.size()) {
    std::size_t count = 0;
    ERR_clear_error();
    const int result = SSL_read_ex(ssl_.get(), out.data() + total, out.size() - total, &count);
    if (result != 1) {
      const Outcome outcome = outcome_of(result);
      if (outcome == Outcome::kEnded || outcome == Outcome::kFailed) end_ = outcome;
      if (total > 0) break;  // the next call tells of the end
      return {outcome};
    }
    total += count;
    idle_key_updates_ = 0;
    if (!has_input()) break;
  }
  return {Outcome::kDone, total};
}

Session::Transfer Session::write(std::span<const char> bytes) {
  std::size_t count = 0;
  ERR_clear_error();
  const int result = SSL_write_ex(ssl_.get(), bytes.data(), bytes.size(), &count);
  if (result != 1) return {outcome_of(result)};
  return {Outcome::kDone, count};
}

void Session::close_output() {
  if (broken_ || SSL_is_init_finished(ssl_.get()) == 0) return;
  if ((SSL_get_shutdown(ssl_.get()) & SSL_SENT_SHUTDOWN) != 0) return;
  ERR_clear_error();
  SSL_shutdown(ssl_.get());
  ERR_clear_error();
}

bool Session::has_input() const { return end_ || SSL_has_pending(ssl_.get()) == 1; }

std::string Session::server_name() const {
  const char* const name = SSL_get_servername(ssl_.get(), TLSEXT_NAMETYPE_host_name);
  return name == nullptr ? "" : name;
}

Session::Outcome Session::outcome_of(int result) {
  const int system_error = errno;
  switch (SSL_get_error(ssl_.get(), result)) {
    case SSL_ERROR_WANT_READ: return Outcome::kWantsInput;
    case SSL_ERROR_WANT_WRITE: return Outcome::kWantsOutput;
    case SSL_ERROR_ZERO_RETURN:
      error_ = "EOF";
      error_code_ = Errc::kTruncated;
      return Outcome::kEnded;
    case SSL_ERROR_SYSCALL:
      error_ = system_error == 0 ? "EOF" : base::error_text(system_error);
      error_code_ = system_error == 0 ? Errc::kTruncated : Errc::kIo;
      break;
    default:
      if (!broken_) error_code_ = has_received_alert() ? Errc::kRefused : Errc::kInvalid;
      if (!error_.empty()) break;
      rejection_ = rejection_for_last_error();
      error_ = take_error();
      break;
  }
  broken_ = true;
  ERR_clear_error();
  return Outcome::kFailed;
}

// OpenSSL takes them one after the other in a single call, as long as more come.
void note_message(int is_sent, int, int type, const void* bytes, std::size_t size, SSL* ssl, void*) {
  constexpr int kIdleKeyUpdates = 16;  // Go's limit
  if (is_sent != 0 || type != SSL3_RT_HANDSHAKE || size == 0 || *static_cast<const unsigned char*>(bytes) != SSL3_MT_KEY_UPDATE) return;
  Session& session = *session_of(ssl);
  if (++session.idle_key_updates_ > kIdleKeyUpdates) session.socket_->is_refused = true;
}

// ---- The other end's certificate

int verify_chain(X509_STORE_CTX* store, void*) {
  const void* const ssl = X509_STORE_CTX_get_ex_data(store, SSL_get_ex_data_X509_STORE_CTX_idx());
  return session_of(static_cast<const SSL*>(ssl))->verify(store) ? 1 : 0;
}

bool Session::verify(X509_STORE_CTX* store) {
  const bool is_from_client = SSL_is_server(ssl_.get()) != 0;
  X509* const own = X509_STORE_CTX_get0_cert(store);
  ignore_key_usage(own);
  shown_ = describe(own);
  if (!is_from_client && !loaded_->settings.verify_server) return true;
  const Status is_for_host =
      expected_name_.empty() ? Status() : check_host(*shown_, expected_name_);
  auto refusal = judge_shown(X509_STORE_CTX_get0_untrusted(store),
                             {.trusted = loaded_->trust->certificates(),
                              .revoked = loaded_->revoked,
                              .is_from_client = is_from_client,
                              .name_fault = is_for_host ? "" : is_for_host.error().detail});
  if (refusal) return refuse(store, refusal->code, std::move(refusal->why));
  if (!is_allowed())
    return refuse(store, X509_V_ERR_CERT_REJECTED, "client certificate authentication failed");
  verified_ = true;
  chain_ = std::make_shared<const ShownChain>(X509_STORE_CTX_get0_untrusted(store));
  return true;
}

// The chain is good; is it of one that may come in?
bool Session::is_allowed() const {
  const auto has_name = [&](const std::string& name) { return shown_->common_name == name; };
  const auto is_for = [&](const std::string& host) { return check_host(*shown_, host).has_value(); };
  const auto& names = loaded_->settings.allowed_common_names;
  const auto& hosts = loaded_->settings.allowed_hostnames;
  return (names.empty() || std::ranges::any_of(names, has_name)) &&
         (hosts.empty() || std::ranges::any_of(hosts, is_for));
}

bool Session::refuse(X509_STORE_CTX* store, int code, std::string why) {
  X509_STORE_CTX_set_error(store, code);
  error_ = std::move(why);
  rejection_ = rejection_for(code);
  return false;
}

int choose_protocol(SSL* ssl, const unsigned char** chosen, unsigned char* size, const unsigned char* offered,
                    unsigned int offered_size, void*) {
  const Session::Protocols known = session_of(ssl)->protocols_;
  const std::string_view all(reinterpret_cast<const char*>(offered), offered_size);
  std::string_view http2;
  std::string_view http1;
  for (std::string_view rest = all; !rest.empty();) {
    const std::size_t length = static_cast<unsigned char>(rest[0]);
    const std::string_view name = rest.substr(1, length);
    if (name == "h2") http2 = name;
    if (name == "http/1.1") http1 = name;
    rest.remove_prefix(std::min(rest.size(), length + 1));
  }
  const std::string_view choice = known.http2 && !http2.empty() ? http2 : known.http1 ? http1 : std::string_view();
  if (choice.empty()) return http1.empty() && http2.empty() ? SSL_TLSEXT_ERR_ALERT_FATAL : SSL_TLSEXT_ERR_NOACK;
  *chosen = reinterpret_cast<const unsigned char*>(choice.data());
  *size = static_cast<unsigned char>(choice.size());
  return SSL_TLSEXT_ERR_OK;
}

}  // namespace etcd::tls
