#include <gtest/gtest.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <string>

#include "base/log.h"
#include "tls/context.h"
#include "tls/openssl.h"
#include "tls/session.h"
#include "tls/testing/authority.h"

namespace etcd::tls {
namespace {

bool has_hybrid_key_exchange() {
  constexpr unsigned long kOpenSsl35 = 0x30500000;
  return OpenSSL_version_num() >= kOpenSsl35;
}

// The parameter is our role. The other end is plain OpenSSL.
class KeyExchange : public ::testing::TestWithParam<Role> {
 protected:
  // Returns the name of the group that both ends agree on, or "" if the handshake fails.
  std::string agreed_with(const char* groups, int max_version = TLS1_3_VERSION) {
    const SslContextPtr context(SSL_CTX_new(TLS_method()));
    const SslPtr other(SSL_new(context.get()));
    EXPECT_EQ(SSL_set1_groups_list(other.get(), groups), 1);
    SSL_set_max_proto_version(other.get(), max_version);
    SSL_use_certificate_chain_file(other.get(), pair_.cert_file.c_str());
    SSL_use_PrivateKey_file(other.get(), pair_.key_file.c_str(), SSL_FILETYPE_PEM);
    if (!shake_hands(other.get())) return "";
    return SSL_group_to_name(other.get(), static_cast<int>(SSL_get_negotiated_group(other.get())));
  }

 private:
  bool shake_hands(SSL* other) {
    Settings settings;
    settings.cert_file = pair_.cert_file;
    settings.key_file = pair_.key_file;
    settings.verify_server = false;
    const auto ours =
        Context::open(GetParam(), settings, {}, base::system_clock(), base::null_logger());
    std::array<int, 2> sockets{};
    EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0, sockets.data()), 0);
    const bool accepts = GetParam() == Role::kServer;
    auto session =
        accepts ? (*ours)->accept(sockets[0], {}) : (*ours)->connect(sockets[0], "localhost");
    SSL_set_fd(other, sockets[1]);
    accepts ? SSL_set_connect_state(other) : SSL_set_accept_state(other);
    bool is_done = false;
    for (int round = 0; round < 10 && !is_done; ++round) {
      const bool is_other_done = SSL_do_handshake(other) == 1;
      is_done = session->handshake() == Session::Outcome::kDone && is_other_done;
    }
    session.reset();
    for (const int socket : sockets) ::close(socket);
    return is_done;
  }

  testing::TemporaryFolder folder_;
  testing::Authority authority_{folder_};
  testing::Pair pair_ = authority_.issue("server");
};

TEST_P(KeyExchange, PrefersTheHybridWhereOpenSslHasIt) {
  if (!has_hybrid_key_exchange()) {
    EXPECT_EQ(agreed_with("X25519:P-256"), "x25519");
    return;
  }
  EXPECT_EQ(agreed_with("X25519MLKEM768"), "X25519MLKEM768");
  // A client with this list sends a key for X25519 alone, so the server must ask for another key.
  EXPECT_EQ(agreed_with("*X25519:X25519MLKEM768"), "X25519MLKEM768");
  EXPECT_EQ(agreed_with("X25519MLKEM768:X25519:P-256", TLS1_2_VERSION), "x25519");
}

TEST_P(KeyExchange, ServesEndsWithoutTheHybrid) {
  EXPECT_EQ(agreed_with("X25519"), "x25519");
  EXPECT_EQ(agreed_with("P-384"), "secp384r1");
  EXPECT_EQ(agreed_with("P-256", TLS1_2_VERSION), "secp256r1");
  EXPECT_EQ(agreed_with("ffdhe2048"), "");
}

INSTANTIATE_TEST_SUITE_P(BothRoles, KeyExchange, ::testing::Values(Role::kServer, Role::kClient));

}  // namespace
}  // namespace etcd::tls
