#include <gtest/gtest.h>

#include "doctor/checks.h"

namespace etcd::doctor {
namespace {

class TlsChecksTest : public ::testing::Test {
 protected:
  static constexpr std::int64_t kNowMs = 1'000'000'000'000;
  static constexpr std::int64_t kFarAway = 2'000'000'000;

  TlsChecksTest() {
    for (const std::string name : {"a", "b"}) {
      const CertificateFacts own{.fingerprint = name, .name = "member", .cas = {"old"}};
      const std::vector<CaFacts> cas = {{.id = "old", .name = "old"}};
      const TlsFacts tls{
          .time_ms = kNowMs,
          .uses = {{.use = "client", .cas = cas, .own = own},
                   {.use = "peer", .allowed_names = {"member"}, .cas = cas, .own = own}}};
      facts_.members.push_back({.name = name,
                                .peer_urls = {"https://" + name + ":2380"},
                                .state = MemberState{.is_etcdpp = true},
                                .pages = DebugPages{.tls = tls}});
    }
  }

  TlsFacts& at(std::size_t member) { return *facts_.members.at(member).pages->tls; }
  static CertificateFacts certificate(const std::string& fingerprint) {
    return {.fingerprint = fingerprint, .name = "app", .expires_s = kFarAway, .cas = {"old"}};
  }
  static AcceptedFacts accepted(const std::string& fingerprint, std::int64_t connected_ms) {
    return {"client", "h", certificate(fingerprint), {}, 0, connected_ms, connected_ms};
  }
  std::string text_of(Findings (*check)(const Facts&)) {
    std::string text;
    for (const Finding& finding : check(facts_)) text += finding.text;
    return text;
  }

  Facts facts_{.time_s = kNowMs / 1000};
};

TEST_F(TlsChecksTest, NamesARejectedClientUntilItHasConnected) {
  at(0).rejected = {{"client", "h", certificate("x"), "unknown_ca", 5, kNowMs - 9, kNowMs - 5}};
  at(1).accepted = {accepted("x", kNowMs)};
  EXPECT_TRUE(text_of(check_rejected).contains("of a has rejected the TLS handshakes of app@h"));
  EXPECT_EQ(check_rejected(facts_).at(0).severity, Severity::kProblem);
  at(1).accepted = {accepted("y", kNowMs - 6)};
  EXPECT_NE(text_of(check_rejected), "");
  at(1).accepted = {accepted("y", kNowMs)};
  EXPECT_EQ(text_of(check_rejected), "");
  at(0).accepted = {accepted("y", 1)};  // So another process on that host has this certificate.
  EXPECT_NE(text_of(check_rejected), "");
}

TEST_F(TlsChecksTest, ComparesTheMembersFiles) {
  EXPECT_EQ(text_of(check_tls_files) + text_of(check_peer_certificates), "");
  at(0).uses[0].revocations = "hash";
  EXPECT_TRUE(text_of(check_tls_files).contains("none on b; one list on a"));
  at(1).uses[1].reload_error = "b.key: no key";
  EXPECT_TRUE(text_of(check_tls_files).contains("b could not load"));
  at(1).uses[1].own.cas = {"intermediate", "old"};
  EXPECT_EQ(text_of(check_peer_certificates), "");
  at(1).uses[0].own = {.fault = "unknown authority"};
  EXPECT_TRUE(text_of(check_peer_certificates).contains("the client port of b"));
  at(1).uses[1].own.name = "stranger";
  EXPECT_TRUE(text_of(check_peer_certificates).contains("The peer certificate of b"));
}

TEST_F(TlsChecksTest, TellsAClientWithoutACertificateFromAScan) {
  RejectedFacts& row = at(0).rejected.emplace_back(
      RejectedFacts{"client", "h", {}, "no_certificate", 300, kNowMs - 20'000, kNowMs});
  EXPECT_EQ(text_of(check_rejected), "");
  row.first_ms = kNowMs - 400'000;
  EXPECT_TRUE(text_of(check_rejected).contains("of h: it shows no certificate"));
  row.last_ms = kNowMs - 200'000;
  EXPECT_EQ(text_of(check_rejected), "");
}

TEST_F(TlsChecksTest, ForgetsAnOldCertificateOnlyAfterItsLastConnection) {
  AcceptedFacts& old = at(0).accepted.emplace_back(accepted("x", 1));
  old.certificate.has_older_ca = true;
  EXPECT_TRUE(text_of(check_rotation).contains("older CA: app@h"));
  at(1).accepted = {accepted("y", 2)};
  EXPECT_EQ(text_of(check_rotation), "");
  old.connections = 1;
  EXPECT_TRUE(text_of(check_rotation).contains("only clients that have connected"));
  old.certificate.fault = "unknown authority";
  EXPECT_TRUE(text_of(check_client_certificates).contains("could not connect again"));
  old.certificate.expires_s = facts_.time_s + 3600;
  EXPECT_TRUE(text_of(check_client_certificates).contains("need renewal: app@h"));
}

TEST_F(TlsChecksTest, JudgesOurMembersByTheirFilesAndGosByTheirLastHandshake) {
  AcceptedFacts stream{"peer", "10.0.0.2", certificate("x"), {"b"}, 1, 1, 1};
  stream.certificate.fault = "unknown authority";
  at(0).accepted = {stream};
  EXPECT_EQ(text_of(check_peer_certificates), "");
  at(1).uses[1].own.cas.clear();
  EXPECT_TRUE(text_of(check_peer_certificates).starts_with("The peer certificate of b is not"));
  at(0).uses[1].cas.push_back({.id = "of b", .name = "of b"});
  EXPECT_EQ(text_of(check_peer_certificates), "");
  EXPECT_TRUE(text_of(check_tls_files).contains("peer CA file of a, but not in that of b"));
  facts_.members[1].state->is_etcdpp = false;
  facts_.members[1].pages.reset();
  EXPECT_TRUE(text_of(check_peer_certificates).contains("b (at its last handshake)"));
}

TEST_F(TlsChecksTest, FindsEachWayFromAClientToThePeerPort) {
  at(0).accepted = {accepted("x", 1)};
  TlsUseFacts& peers = at(0).uses[1];
  EXPECT_EQ(text_of(check_peer_port), "");
  peers.allowed_names.emplace_back("app");
  EXPECT_TRUE(text_of(check_peer_port).contains("has the name app"));
  peers.allowed_names.clear();
  EXPECT_EQ(check_peer_port(facts_).at(0).severity, Severity::kAdvice);
  at(0).has_users = true;
  EXPECT_EQ(check_peer_port(facts_).at(0).severity, Severity::kWarning);
  peers.cas = {{.id = "own"}};
  EXPECT_EQ(text_of(check_peer_port), "");
  peers.verifies = false;
  EXPECT_TRUE(text_of(check_peer_port).contains("no ETCD_PEER_TRUSTED_CA_FILE"));
}

}  // namespace
}  // namespace etcd::doctor
