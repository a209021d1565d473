// `etcdctl clients` and the clients in `etcdctl top`, with members whose pages the tests provide.
#include <gtest/gtest.h>

#include <list>

#include "ctl/commands.h"
#include "ctl/testing/commands_fixture.h"

namespace etcd::ctl {
namespace {

class ClientsCommandTest : public testing::CommandsTest {
 protected:
  // The member named "go" runs Go's etcd. The others answer every path with `page`.
  void add_member(const std::string& name, const std::string& page, int http_status = 200) {
    client::StatusResponse status;
    status.header.member_id = list_.members.size() + 1;
    status.version = "3.7.5";
    if (name != "go") status.etcdpp_version = "1.2.3";
    client::testing::FakeEtcd& server = servers_.emplace_back(session_.loop());
    server.on<client::StatusRequest>(
        [status](const auto&, const auto&) { return client::testing::answer_with(status); });
    server.on<client::MemberListRequest>(
        [this](const auto&, const auto&) { return client::testing::answer_with(list_); });
    server.on_page([this, page, http_status](const rpc::HttpRequest& request) {
      paths_.push_back(request.path);
      return rpc::HttpResponse{.status = http_status, .body = base::Rope(page)};
    });
    const std::string address = server.start();
    list_.members.push_back({status.header.member_id, name, {}, {address}});
    if (list_.members.size() == 1) options_.endpoints = {address};
  }

  static std::string client_json(const std::string& name, int busy_us) {
    return R"({"client":")" + name + R"(","connections":2,"total":{"requests":77},)" +
           R"("per_second":{"requests":9,"busy_us":)" + std::to_string(busy_us) +
           R"(},"methods":{"KV/Put":7,"KV/Range":70}})";
  }
  static std::string page_with(const std::string& clients) {
    return R"({"clients":[)" + clients + "]}\n";
  }
  bool shows(std::string_view text) const { return output_.find(text) != std::string::npos; }

  client::MemberListResponse list_;
  std::list<client::testing::FakeEtcd> servers_;
  std::vector<std::string> paths_;
};

TEST_F(ClientsCommandTest, ListsTheBusiestClientOfAllMembersFirstAndNamesGosMembers) {
  add_member("a", page_with(client_json("modest", 1000)));
  add_member("b", page_with(client_json("greedy", 985'000)));
  add_member("go", "");
  EXPECT_EQ(run(clients_command(session_), {}), 0) << output_;
  EXPECT_TRUE(shows("modest") && shows(" 98.5% ") && shows(" KV/Range ")) << output_;
  EXPECT_LT(output_.find("greedy"), output_.find("modest")) << output_;
  EXPECT_TRUE(output_.ends_with("go: runs Go's etcd 3.7.5, which does not record this\n"));
  EXPECT_EQ(paths_, std::vector<std::string>(2, "/debug/clients"));
}

TEST_F(ClientsCommandTest, ListsPrefixesKeysAndWatches) {
  add_member("a", R"({"prefixes":[{"client":"c","method":"Put","prefix":"/p/","calls":64}],)"
                  R"("keys":[{"key":"/p/hot","calls":32}],)"
                  R"("watches":[{"key":"/w","revisions_behind":12345,"stopped_reading":true}]})");
  EXPECT_EQ(run(clients_command(session_), {"--by=prefix"}), 0);
  EXPECT_TRUE(shows(" /p/ ") && shows(" 64 ")) << output_;
  EXPECT_EQ(run(clients_command(session_), {"--by=key"}), 0);
  EXPECT_TRUE(shows(" /p/hot ") && shows(" 32 ")) << output_;
  EXPECT_EQ(run(clients_command(session_), {"--watches"}), 0);
  EXPECT_TRUE(shows(" 12345 ") && shows(" stopped ")) << output_;
  EXPECT_EQ(paths_.back(), "/debug/watches");
  EXPECT_NE(run(clients_command(session_), {"--by=colour"}), 0);
  EXPECT_NE(run(clients_command(session_), {"--by=key", "--watches"}), 0);
}

TEST_F(ClientsCommandTest, PrintsNoControlCharactersOfAPage) {
  add_member("a", page_with(client_json(R"(\u001b[2Jone\ntwo)", 1)));
  EXPECT_EQ(run(clients_command(session_), {}), 0);
  EXPECT_TRUE(shows(R"(\x1b[2Jone two)")) << output_;
}

TEST_F(ClientsCommandTest, FailsButShowsTheOthersIfAMemberRefusesOrSendsNonsense) {
  add_member("a", page_with(client_json("seen", 1)));
  add_member("b", "etcdserver: permission denied\n", 403);
  add_member("c", R"({"clients":[{"connections":"many"}]})");
  EXPECT_EQ(run(clients_command(session_), {}), cli::kExitError);
  EXPECT_TRUE(shows(" seen ")) << output_;
  EXPECT_TRUE(shows("b: etcdserver: permission denied; this needs the role root\n")) << output_;
  EXPECT_TRUE(shows("c: /debug/clients is not valid")) << output_;
}

TEST_F(ClientsCommandTest, PrintsEachMembersPageAsJson) {
  add_member("a", page_with(""));
  add_member("go", "");
  options_.write_out = "json";
  EXPECT_EQ(run(clients_command(session_), {}), 0);
  EXPECT_TRUE(output_.starts_with(R"({"members":[{"name":"a","id":"1","go":false,)"
                                  R"("page":{"clients":[]}},{"name":"go","id":"2","go":true,)"))
      << output_;
}

TEST_F(ClientsCommandTest, ShowsTheFiveBusiestClientsInTop) {
  std::string clients = client_json("client0", 0);
  for (int i = 1; i <= 5; ++i) clients += ',' + client_json("client" + std::to_string(i), i);
  add_member("a", page_with(clients));
  for (const char* format : {"table", "json"}) {
    options_.write_out = format;
    EXPECT_EQ(run(top_command(session_), {"--count=1"}), 0);
    EXPECT_TRUE(shows("client5") && shows("client1") && !shows("client0")) << output_;
  }
}

}  // namespace
}  // namespace etcd::ctl
