#include "tls/roster.h"

#include <gtest/gtest.h>

#include <fstream>

#include "tls/testing/authority.h"
#include "tls/testing/both_ends.h"

namespace etcd::tls {
namespace {

class RosterTest : public ::testing::Test, public base::Clock {
 protected:
  using Pair = testing::Pair;
  using Ends = std::unique_ptr<testing::BothEnds>;

  RosterTest() {
    trust({&old_ca_});
    const Pair own = old_ca_.issue("server");
    const Settings settings{.cert_file = own.cert_file,
                            .key_file = own.key_file,
                            .client_cert_file = "",
                            .client_key_file = "",
                            .trusted_ca_file = folder_.path("trusted"),
                            .crl_file = old_ca_.revoke("crl", {})};
    server_ = Context::open(Role::kServer, settings, {}, *this, base::null_logger()).value();
  }

  std::int64_t monotonic_ns() override { return now_.count(); }
  std::int64_t wall_ns() override { return now_.count(); }

  void trust(const std::vector<const testing::Authority*>& cas) {
    std::ofstream file(folder_.path("trusted"));
    for (const auto* ca : cas) file << std::ifstream(ca->ca_file()).rdbuf();
  }
  void reload() { (void)server_->accept(-1, {}); }

  Ends shake_hands(const Pair& pair, const std::string& ca_file = "") {
    Settings settings;
    settings.cert_file = pair.cert_file;
    settings.key_file = pair.key_file;
    settings.trusted_ca_file = ca_file.empty() ? old_ca_.ca_file() : ca_file;
    const auto client = Context::open(Role::kClient, settings, {}, *this, base::null_logger());
    auto ends = std::make_unique<testing::BothEnds>();
    ends->shake_hands(*server_, **client);
    return ends;
  }
  Ends connect(const Pair& pair, const std::string& host = "h") {
    Ends ends = shake_hands(pair);
    server_->note_connected(*ends->server, host);
    return ends;
  }
  Rejection cause_for(const Pair& pair, const std::string& ca_file = "") {
    const Ends ends = shake_hands(pair, ca_file);
    (void)ends->server->handshake();
    return ends->server->rejection();
  }
  AcceptedCertificate listed(const std::string& name) {
    for (const AcceptedCertificate& row : server_->census().accepted) {
      if (row.certificate.common_name == name) return row;
    }
    return {};
  }

  testing::TemporaryFolder folder_;
  testing::Authority old_ca_{folder_, "old"};
  testing::Authority new_ca_{folder_, "new"};
  const Pair app_ = old_ca_.issue("app", {.common_name = "app"});
  const Pair other_ = old_ca_.issue("other", {.common_name = "other"});
  std::chrono::nanoseconds now_ = std::chrono::hours(1);
  std::shared_ptr<Context> server_;
};

TEST_F(RosterTest, CountsConnectionsAndKeepsADepartedClientForADay) {
  Ends first = connect(app_);
  Ends second = connect(app_);
  EXPECT_EQ(listed("app").connections, 2U);
  EXPECT_EQ(listed("app").standing.cas.at(0), server_->census().cas.at(0).id);
  now_ += 2 * Roster::kKeepDeparted;
  first.reset();
  second.reset();
  now_ += Roster::kKeepDeparted;
  EXPECT_EQ(listed("app").host, "h");
  EXPECT_EQ(listed("app").connections, 0U);
  now_ += std::chrono::seconds(1);
  EXPECT_TRUE(server_->census().accepted.empty());
}

TEST_F(RosterTest, JudgesOpenConnectionsByNewFilesAndLeavesThemOpen) {
  const Ends ends = connect(app_);
  trust({&old_ca_, &new_ca_});
  reload();
  const Ends rotated = connect(new_ca_.issue("rotated", {.common_name = "rotated"}));
  EXPECT_TRUE(listed("app").standing.has_older_ca);
  EXPECT_FALSE(listed("rotated").standing.has_older_ca);
  EXPECT_TRUE(server_->census().own_standing.has_older_ca);
  trust({&new_ca_});
  reload();
  EXPECT_NE(listed("app").standing.fault.find("unknown authority"), std::string::npos);
  EXPECT_EQ(listed("rotated").standing.fault, "");
  EXPECT_TRUE(ends->talk());
}

TEST_F(RosterTest, ClosesOnlyTheConnectionsOfARevokedCertificate) {
  const Ends revoked = connect(app_);
  const Ends kept = connect(other_);
  const Ends late = shake_hands(app_);
  old_ca_.revoke("crl", {app_.cert_file});
  trust({&new_ca_});  // A revocation counts even if the chain fails, too.
  reload();
  server_->note_connected(*late->server, "another host");
  EXPECT_FALSE(revoked->talk());
  EXPECT_FALSE(late->talk());
  EXPECT_TRUE(kept->talk());
}

TEST_F(RosterTest, TakesARevocationWhileAnotherFileIsBroken) {
  const Ends revoked = connect(app_);
  std::ofstream(folder_.path("server.key")) << "half a file";
  old_ca_.revoke("crl", {app_.cert_file});
  reload();
  EXPECT_FALSE(revoked->talk());
  EXPECT_EQ(cause_for(app_), Rejection::kRevoked);
  EXPECT_TRUE(connect(other_)->talk());
  EXPECT_NE(server_->census().reload_error.find("server.key"), std::string::npos);
}

TEST_F(RosterTest, NamesTheCauseOfARejection) {
  using enum Rejection;
  old_ca_.revoke("crl", {app_.cert_file});
  EXPECT_EQ(cause_for(app_), kRevoked);
  EXPECT_EQ(cause_for(new_ca_.issue("stranger")), kUnknownCa);
  EXPECT_EQ(cause_for(old_ca_.issue("expired", {.valid_days = -1})), kExpired);
  EXPECT_EQ(cause_for(old_ca_.issue("usage", {.is_for_clients = false})), kNotAllowed);
  EXPECT_EQ(cause_for({}), kNoCertificate);
  EXPECT_EQ(cause_for(other_, new_ca_.ca_file()), kRefusedByClient);
}

TEST_F(RosterTest, CountsRejectionsInARowAndBoundsItsLists) {
  const Ends open = connect(app_);
  const Ends refused = shake_hands({});
  const auto reject = [&](const std::string& host) {
    server_->note_rejected(refused->server.get(), host, Rejection::kNoCertificate);
  };
  reject("h");
  reject("h");
  server_->note_rejected(nullptr, "scanner", Rejection::kOther);
  ASSERT_EQ(server_->census().rejected.size(), 1U);
  EXPECT_EQ(server_->census().rejected[0].count, 2);
  now_ += 2 * Roster::kMaxRetryPause;
  reject("h");
  EXPECT_EQ(server_->census().rejected[0].count, 1);
  for (std::size_t i = 0; i < 2 * Roster::kMaxRejected; ++i) reject(std::to_string(i));
  EXPECT_EQ(server_->census().rejected.size(), Roster::kMaxRejected);
  EXPECT_EQ(listed("app").connections, 1U);
}

}  // namespace
}  // namespace etcd::tls
