#include "auth/view.h"

#include <gtest/gtest.h>

#include "auth/testing/store_rig.h"
#include "auth/view_cell.h"
#include "base/testing/allocated_bytes.h"
#include "base/testing/units.h"

namespace etcd::auth {
namespace {

using testing::StoreRig;
using Kind = Access::Kind;

using base::kZero;

Access read(std::string_view key, std::string_view range_end = "") { return {.kind = Kind::kRead, .key = key, .range_end = range_end}; }
Access write(std::string_view key, std::string_view range_end = "") { return {.kind = Kind::kWrite, .key = key, .range_end = range_end}; }

// "ok" or the error, as one letter would in a table.
Errc denial(const Status& status) {
  return status ? Errc::kIo : status.error().code;
}
constexpr Errc kOk = Errc::kIo;

struct ViewTest : ::testing::Test {
  ViewTest() {
    rig.add_role("reader");
    rig.grant("reader", PermissionType::kRead, "a", "m");
    rig.add_role("writer");
    rig.grant("writer", PermissionType::kWrite, "c", "f");
    rig.grant("writer", PermissionType::kReadWrite, "x");
    rig.add_role("nothing");
    rig.grant("nothing", static_cast<PermissionType>(7), "a", kZero);
    for (const std::string_view user : {"alice", "bob", "carol"}) rig.add_user(user);
    rig.grant_role("alice", "reader");
    rig.grant_role("alice", "writer");
    rig.grant_role("bob", "reader");
    rig.grant_role("carol", "nothing");
    rig.enable();
  }
  Who who(std::string_view name) { return {name, rig.store.revision()}; }
  Errc check(std::string_view name, const Access& access) {
    return denial(rig.store.view()->check(who(name), access));
  }

  StoreRig rig;
};

TEST_F(ViewTest, AUserMayWhatItsRolesPermitTogether) {
  EXPECT_EQ(check("alice", read("b")), kOk);
  EXPECT_EQ(check("alice", read("a", "m")), kOk);
  EXPECT_EQ(check("alice", read("a", "n")), Errc::kPermissionDenied);
  EXPECT_EQ(check("alice", write("c", "f")), kOk);
  EXPECT_EQ(check("alice", write("b")), Errc::kPermissionDenied);
  EXPECT_EQ(check("alice", read("x")), kOk);
  EXPECT_EQ(check("alice", write("x")), kOk);
  EXPECT_EQ(check("bob", read("b")), kOk);
  EXPECT_EQ(check("bob", write("c")), Errc::kPermissionDenied);
  EXPECT_EQ(check("carol", read("a")), Errc::kPermissionDenied);
  EXPECT_EQ(check("root", write(kZero, kZero)), kOk);
}

// In etcd the first permission is at the root of the tree that decides, so the order of roles
// shows.
TEST_F(ViewTest, JudgesBackwardsRangesInTheOrderOfTheRoles) {
  const std::pair<const char*, const char*> roles[] = {
      {"1", "b"}, {"2", "e"}, {"3", "e"}, {"4", "b"}};
  for (const auto& [role, key] : roles) {
    rig.add_role(role);
    rig.grant(role, PermissionType::kRead, key);
  }
  for (const std::string_view user : {"dave", "erin"}) rig.add_user(user);
  for (const std::string_view role : {"2", "1"}) rig.grant_role("dave", role);
  for (const std::string_view role : {"3", "4"}) rig.grant_role("erin", role);
  EXPECT_EQ(check("dave", read("e", "a")), Errc::kPermissionDenied);
  EXPECT_EQ(check("dave", read("e", "c")), kOk);
  EXPECT_EQ(check("erin", read("e", "a")), kOk);
}

TEST_F(ViewTest, EveryAccessOfAListMustBePermitted) {
  const View& view = *rig.store.view();
  const std::vector<Access> good = {read("a"), write("c"), read("x")};
  EXPECT_TRUE(view.check(who("alice"), good));
  for (std::size_t i = 0; i <= good.size(); ++i) {
    std::vector<Access> bad = good;
    bad.insert(bad.begin() + static_cast<std::ptrdiff_t>(i), write("a"));
    EXPECT_EQ(denial(view.check(who("alice"), bad)), Errc::kPermissionDenied) << i;
  }
}

TEST_F(ViewTest, NobodyThenOldRevisionThenUnknownUser) {
  const View& view = *rig.store.view();
  const std::uint64_t now = view.revision();
  EXPECT_EQ(denial(view.check({}, read("a"))), Errc::kUserEmpty);
  EXPECT_EQ(denial(view.check({"alice", 0}, read("a"))), Errc::kUserEmpty);
  EXPECT_EQ(denial(view.check({"alice", now - 1}, read("a"))), Errc::kAuthOldRevision);
  EXPECT_EQ(denial(view.check({"nobody", now - 1}, read("a"))), Errc::kAuthOldRevision);
  EXPECT_EQ(denial(view.check({"root", now - 1}, read("a"))), Errc::kAuthOldRevision);
  EXPECT_EQ(denial(view.check({"nobody", now}, read("a"))), Errc::kPermissionDenied);
  EXPECT_EQ(denial(view.check({"", now}, read("a"))), Errc::kPermissionDenied);
  EXPECT_TRUE(view.check({"alice", now + 1}, read("a")));  // a member that is ahead said so
  EXPECT_TRUE(view.check({}, std::span<const Access>()));
}

TEST_F(ViewTest, RootMayTouchTheKeysOfALeaseAtAnyRevision) {
  const View& view = *rig.store.view();
  const Access leased{.kind = Kind::kWrite, .key = "c", .of_lease = true};
  EXPECT_TRUE(view.check({"root", 1}, leased));
  EXPECT_TRUE(view.check({"root", 0}, leased));
  EXPECT_EQ(denial(view.check({"alice", 1}, leased)), Errc::kAuthOldRevision);
  EXPECT_TRUE(view.check(who("alice"), leased));
  EXPECT_EQ(denial(view.check(who("bob"), leased)), Errc::kPermissionDenied);
  const std::vector<Access> mixed = {leased, write("c")};
  EXPECT_EQ(denial(view.check({"root", 1}, mixed)), Errc::kAuthOldRevision);
}

TEST_F(ViewTest, WhoIsRootIsSaidAtAnyRevision) {
  const View& view = *rig.store.view();
  EXPECT_TRUE(view.check_admin({"root", 0}));
  EXPECT_EQ(denial(view.check_admin({"", 9})), Errc::kUserEmpty);
  EXPECT_EQ(denial(view.check_admin({"nobody", 9})), Errc::kUserNotFound);
  EXPECT_EQ(denial(view.check_admin({"alice", 9})), Errc::kPermissionDenied);
}

TEST_F(ViewTest, UsersSeeThemselvesAndTheirRoles) {
  const View& view = *rig.store.view();
  EXPECT_TRUE(view.check_may_see_user({"root", 0}, "alice"));
  EXPECT_TRUE(view.check_may_see_user({"alice", 0}, "alice"));
  EXPECT_EQ(denial(view.check_may_see_user({"alice", 0}, "bob")), Errc::kPermissionDenied);
  EXPECT_EQ(denial(view.check_may_see_user({}, "bob")), Errc::kUserEmpty);
  EXPECT_TRUE(view.check_may_see_role({"root", 0}, "writer"));
  EXPECT_TRUE(view.check_may_see_role({"alice", 0}, "writer"));
  EXPECT_EQ(denial(view.check_may_see_role({"bob", 0}, "writer")), Errc::kPermissionDenied);
  EXPECT_EQ(denial(view.check_may_see_role({"nobody", 0}, "writer")), Errc::kUserNotFound);
}

TEST_F(ViewTest, WhileAuthIsDisabledEverybodyMayEverything) {
  rig.store.disable(rig.changes);
  const View& view = *rig.store.view();
  EXPECT_FALSE(view.enabled());
  EXPECT_TRUE(view.check({}, write(kZero, kZero)));
  EXPECT_TRUE(view.check_admin({}));
  EXPECT_TRUE(view.check_may_see_user({}, "root"));
}

TEST_F(ViewTest, ItIsTheSameObjectUntilSomethingChanges) {
  const auto first = rig.store.view();
  EXPECT_EQ(rig.store.view(), first);
  rig.add_user("dave");
  const auto second = rig.store.view();
  EXPECT_NE(second, first);
  EXPECT_EQ(first->find_user("dave"), nullptr);
  EXPECT_NE(second->find_user("dave"), nullptr);
  EXPECT_EQ(second->find_user("alice"), first->find_user("alice"));  // whom it does not concern
}

TEST_F(ViewTest, MergesRangesOnceForAllUsersWithEqualRoles) {
  rig.grant_role("bob", "writer");
  const auto view = rig.store.view();
  const auto merged = view->permitted("alice");
  EXPECT_EQ(view->permitted("bob"), merged);
  rig.grant("nothing", PermissionType::kRead, "z");
  EXPECT_EQ(rig.store.view()->permitted("bob"), merged);
  rig.grant("writer", PermissionType::kRead, "z");
  EXPECT_TRUE(rig.store.view()->permitted("bob")->reads.covers("z", ""));
  EXPECT_FALSE(view->permitted("bob")->reads.covers("z", "")) << "an old View keeps its answers";
  EXPECT_TRUE(rig.store.view()->permitted("alice")->reads.covers("z", ""));
}

// Each View is kept, so the memory counts what the changes have copied or rebuilt.
TEST(ViewCost, DoesNotGrowWithTheNumberOfUsers) {
  const auto bytes_of_changes = [](int users) {
    StoreRig rig;
    rig.add_role("shared");
    for (int i = 0; i < users; ++i) {
      const std::string name = "user" + std::to_string(i);
      rig.add_user(name);
      rig.add_role(name);
      for (const std::string& role : {name, std::string("shared")}) rig.grant_role(name, role);
    }
    rig.write();
    std::vector views = {rig.store.view()};
    const std::size_t before = base::allocated_bytes();
    for (int i = 0; i < 50; ++i) {
      rig.grant("shared", PermissionType::kRead, "key" + std::to_string(i));
      rig.add_user("new" + std::to_string(i));
      views.push_back(rig.store.view());
    }
    return base::allocated_bytes() - before;
  };
  EXPECT_LT(bytes_of_changes(2000), 3 * bytes_of_changes(100));
}

TEST_F(ViewTest, EveryWayToChangeAPermissionShows) {
  const auto may = [&] { return check("bob", write("k")) == kOk; };
  bolt::WriteBatch& changes = rig.changes;
  EXPECT_FALSE(may());
  rig.grant("reader", PermissionType::kReadWrite, "k");
  EXPECT_TRUE(may());
  EXPECT_TRUE(rig.store.revoke_permission({"reader", "k", ""}, changes));
  EXPECT_FALSE(may());
  rig.grant("writer", PermissionType::kWrite, "k");
  EXPECT_FALSE(may());
  rig.grant_role("bob", "writer");
  EXPECT_TRUE(may());
  EXPECT_TRUE(rig.store.revoke_role({"bob", "writer"}, changes));
  EXPECT_FALSE(may());
  rig.grant_role("bob", "root");
  EXPECT_TRUE(may());
  EXPECT_TRUE(rig.store.revoke_role({"bob", "root"}, changes));
  EXPECT_FALSE(may());
  rig.grant_role("bob", "writer");
  EXPECT_TRUE(may());
  EXPECT_TRUE(rig.store.delete_role("writer", changes));
  EXPECT_FALSE(may());
  rig.grant("reader", PermissionType::kReadWrite, "k");
  EXPECT_TRUE(may());
  EXPECT_TRUE(rig.store.delete_user("bob", changes));
  EXPECT_FALSE(may());
  rig.add_user("bob");  // another one, without roles
  EXPECT_FALSE(may());
}

TEST(ViewCell, AReaderSeesWhatWasStoredLast) {
  ViewCell cell;
  ViewReader reader(cell);
  EXPECT_FALSE(reader.get().enabled());
  EXPECT_EQ(reader.get().revision(), 0u);
  StoreRig rig;
  cell.store(rig.store.view());
  EXPECT_EQ(reader.get().revision(), 1u);
  const std::uint64_t count = cell.count();
  cell.store(rig.store.view());
  EXPECT_EQ(cell.count(), count);  // nothing new
  rig.add_user("alice");
  cell.store(rig.store.view());
  EXPECT_NE(reader.get().find_user("alice"), nullptr);
  EXPECT_EQ(cell.load().get(), &reader.get());
}

}  // namespace
}  // namespace etcd::auth
