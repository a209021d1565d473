#include "pki/ca_directory.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <algorithm>
#include <functional>

namespace etcd::pki {
namespace {

class CaDirectoryTest : public ::testing::Test {
 protected:
  using enum RotationStep;
  // The certificate of a member or client, and the CAs that it trusts.
  struct Side {
    std::string issuer;
    std::vector<Certificate> trusted;
  };

  void SetUp() override {
    ASSERT_TRUE(files_->make_directory(path_));
    Tree tree = Tree::open(*files_, path_).value();
    CaDirectory directory = CaDirectory::create(tree, period_).value();
    ASSERT_TRUE(directory.add_member({"m", {"2001:db8::1", "m.example.org"}}));
    ASSERT_TRUE(directory.add_client("app"));
    ASSERT_TRUE(tree.save());
  }
  void TearDown() override { EXPECT_TRUE(files_->remove_all(path_)); }

  template <typename Method, typename... Arguments>
  Status run(Method method, const Arguments&... arguments) {
    TRY_ASSIGN(Tree tree, Tree::open(*files_, path_));
    TRY_ASSIGN(CaDirectory directory, CaDirectory::open(tree, period_));
    TRY(std::invoke(method, directory, arguments...));
    return tree.save();
  }
  Status rotate(RotationStep step) { return run(&CaDirectory::rotate, step); }
  std::string bytes(const std::string& file) {
    return Tree::open(*files_, path_).value().read(file).value();
  }
  std::vector<Certificate> read(const std::string& file) {
    return read_certificates(bytes(file)).value();
  }
  Side side(const std::string& name) {
    return {read(name + '/' + name + ".crt").front().issuer_name, read(name + "/ca.crt")};
  }
  static bool accept_each_other(const Side& a, const Side& b) {
    return std::ranges::contains(a.trusted, b.issuer, &Certificate::common_name) &&
           std::ranges::contains(b.trusted, a.issuer, &Certificate::common_name);
  }
  std::string states_of(const std::string& name) {
    Tree tree = Tree::open(*files_, path_).value();
    std::string states;
    for (const ListedCertificate& row : CaDirectory::open(tree, period_).value().list().value()) {
      if (row.name == name) states += std::string(row.state) + ' ';
    }
    return states;
  }

  const std::unique_ptr<base::FileSystem> files_ = base::posix_file_system();
  const std::string path_ = ::testing::TempDir() + "ca_directory." + std::to_string(::getpid());
  Period period_{Time(std::chrono::days(20'000)), std::chrono::days(365)};
};

TEST_F(CaDirectoryTest, RenewsWithTheSameKeyAndNames) {
  const Certificate old = read("m/m.crt").front();
  period_.now += std::chrono::days(400);
  EXPECT_EQ(states_of("m"), "expired expired ");
  ASSERT_TRUE(run(&CaDirectory::renew, "m"));
  const Certificate renewed = read("m/m.crt").front();
  EXPECT_EQ(renewed.public_key, old.public_key);
  EXPECT_EQ(renewed.hosts, (std::vector<std::string>{"2001:db8::1", "m.example.org", "localhost",
                                                     "127.0.0.1", "::1"}));
  EXPECT_EQ(renewed.expires, period_.now + period_.length);
  EXPECT_EQ(states_of("m"), "expired valid expired valid ");
  EXPECT_EQ(states_of("app"), "expired ");
}

TEST_F(CaDirectoryTest, IssuesNothingBeyondTheEndOfTheCa) {
  const Time end = read("ca.crt").front().expires;
  period_.now = end - std::chrono::days(1);
  ASSERT_TRUE(run(&CaDirectory::renew, "app"));
  EXPECT_EQ(read("app/app.crt").front().expires, end);
  period_.now = end;
  EXPECT_FALSE(run(&CaDirectory::renew, "app"));
  for (const RotationStep step : {kTrust, kClients, kMembers, kFinish}) ASSERT_TRUE(rotate(step));
  EXPECT_EQ(states_of("app"), "valid ");
}

TEST_F(CaDirectoryTest, RevokesTheEarlierCertificatesOfANameToo) {
  const Certificate first = read("app/app.crt").front();
  ASSERT_TRUE(run(&CaDirectory::renew, "app"));
  const Certificate second = read("app/app.crt").front();
  EXPECT_EQ(states_of("app"), "replaced valid ");
  ASSERT_TRUE(run(&CaDirectory::revoke, "app"));
  EXPECT_EQ(read_revocations(bytes("m/revoked.crl")).value(),
            (Revocations{{first.serial, period_.now}, {second.serial, period_.now}}));
  EXPECT_EQ(run(&CaDirectory::renew, "app").error().code, Errc::kKeyNotFound);
  ASSERT_TRUE(run(&CaDirectory::add_client, "app"));
  EXPECT_NE(read("app/app.crt").front().public_key, first.public_key);
  EXPECT_EQ(states_of("app"), "revoked revoked valid ");
}

TEST_F(CaDirectoryTest, RevokesTheCertificatesOfAFormerCaToo) {
  const Certificate before = read("app/app.crt").front();
  for (const RotationStep step : {kTrust, kClients, kMembers, kFinish}) ASSERT_TRUE(rotate(step));
  const Certificate after = read("app/app.crt").front();
  ASSERT_TRUE(run(&CaDirectory::revoke, "app"));
  EXPECT_EQ(read_revocations(bytes("m/revoked.crl")).value(),
            (Revocations{{before.serial, period_.now}, {after.serial, period_.now}}));
}

TEST_F(CaDirectoryTest, LocksNobodyOutWhoIsOneStepBehind) {
  const std::string old_ca = side("m").issuer;
  int added = 0;
  for (const RotationStep step : {kTrust, kTrust, kClients, kClients, kMembers, kFinish}) {
    const Side member_before = side("m");
    const Side client_before = side("app");
    ASSERT_TRUE(rotate(step));
    const std::string name = "new" + std::to_string(++added);
    if (step != kMembers) {
      ASSERT_TRUE(run(&CaDirectory::add_client, name));
      EXPECT_TRUE(accept_each_other(side(name), member_before)) << name;
    }
    for (const Side& member : {member_before, side("m")}) {
      for (const Side& other : {member_before, client_before, side("m"), side("app")})
        EXPECT_TRUE(accept_each_other(member, other)) << name;
    }
  }
  EXPECT_NE(side("m").issuer, old_ca);
  for (const char* file : {"ca.crt", "m/ca.crt", "app/ca.crt"}) EXPECT_EQ(read(file).size(), 1U);
}

TEST_F(CaDirectoryTest, RefusesAStepBeforeItsTurn) {
  EXPECT_FALSE(rotate(kClients));
  ASSERT_TRUE(rotate(kTrust));
  EXPECT_TRUE(rotate(kMembers).error().detail.contains("app, m; take the step 'clients'"));
  ASSERT_TRUE(rotate(kClients));
  EXPECT_TRUE(rotate(kFinish).error().detail.contains("m; take the step 'members'"));
}

TEST_F(CaDirectoryTest, FinishesARotationThatWasInterrupted) {
  for (const RotationStep step : {kTrust, kClients, kMembers}) ASSERT_TRUE(rotate(step));
  const std::string new_ca = read("ca.crt").back().pem();
  const std::string new_key = bytes("new-ca.key");
  {
    Tree tree = Tree::open(*files_, path_).value();
    tree.write("ca.crt", new_ca);
    ASSERT_TRUE(tree.save());
  }
  ASSERT_TRUE(rotate(kFinish));
  EXPECT_EQ(bytes("ca.key"), new_key);
  EXPECT_EQ(bytes("m/ca.crt"), new_ca);
}

}  // namespace
}  // namespace etcd::pki
