#include "utl/restore/member_lists.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <set>

#include "utl/printing.h"

namespace etcd::utl {
namespace {

// Each letter is a member. A capital has the same name as the small letter, and another URL.
MemberList list_of(std::string_view letters) {
  MemberList members;
  for (const char letter : letters) {
    const char name = static_cast<char>(letter | 0x20);
    members.push_back({{name}, {std::string("http://") + name + (name == letter ? ":1" : ":2")}});
  }
  return members;
}

struct Host {
  char self;
  std::string backup;
  std::string data = {};
  std::string settings = {};  // Without any, it has the default and --join.
  bool is_archive = false;
  bool is_outdated = false;
};

// Returns the members, or the error.
std::string chosen_by(const Host& host) {
  const std::string self(1, host.self);
  const auto members =
      choose_members({.self = list_of(self).front(),
                      .of_backup = list_of(host.backup),
                      .is_backup_current = host.is_archive,
                      .of_data = list_of(host.data),
                      .is_data_outdated = host.is_outdated,
                      .of_settings = list_of(host.settings.empty() ? self : host.settings),
                      .are_settings_given = !host.settings.empty(),
                      .expects_peers = host.settings.empty()},
                     [](const std::vector<std::string>& urls) { return urls; });
  return members ? cluster::to_string(*members) : "refused: " + members.error().detail;
}

std::string text_of_list(std::string_view letters) {
  return cluster::to_string(list_of(letters));
}

bool is_refused(const Host& host) {
  return chosen_by(host).starts_with("refused");
}

TEST(ChooseMembers, IgnoresOutdatedSettings) {
  EXPECT_EQ(chosen_by({'a', "abc", "abc", "a"}), text_of_list("abc"));
  EXPECT_EQ(chosen_by({'d', "abd", "abd"}), text_of_list("abd"));
  EXPECT_EQ(chosen_by({'d', "abd"}), text_of_list("abd"));
  EXPECT_EQ(chosen_by({'a', "abC", "", "abc", true}), text_of_list("abC"));
}

TEST(ChooseMembers, IgnoresARolledBackDisk) {
  EXPECT_EQ(chosen_by({'a', "abc", "a", "a", true, true}), text_of_list("abc"));
}

TEST(ChooseMembers, RefusesASnapshotOfOtherMembers) {
  EXPECT_TRUE(is_refused({'d', "abc", "abd"}));
  EXPECT_TRUE(is_refused({'d', "abc"}));
  EXPECT_TRUE(is_refused({'C', "abc", "", "abC"}));
  EXPECT_TRUE(is_refused({'a', "abc", "", "abd"}));
  EXPECT_TRUE(is_refused({'b', "a", "abc", "abc"})) << "an empty a would restore itself alone";
  const std::string moved = chosen_by({'a', "abc", "abC", "abc"});
  EXPECT_NE(moved.find(":\n  --initial-cluster " + text_of_list("abC") + " "), std::string::npos)
      << moved;
}

TEST(ChooseMembers, TakesTheSettingsOfNewHosts) {
  EXPECT_EQ(chosen_by({'A', "abc", "", "ABC"}), text_of_list("ABC"));
  EXPECT_EQ(chosen_by({'A', "abc", "abc", "ABC"}), text_of_list("ABC"));
  EXPECT_EQ(chosen_by({'A', "a", "a"}), text_of_list("A"));
  EXPECT_EQ(chosen_by({'x', "abc", "", "x"}), text_of_list("x"));
  EXPECT_EQ(chosen_by({'x', "abc", "x", "x"}), text_of_list("x"));
}

TEST(ChooseMembers, RestoresNoNewHostAloneThatExpectsPeers) {
  EXPECT_TRUE(is_refused({'x', "abc", "x"}));
}

// Each host has the settings with which it has joined, or none, and any of them may be empty.
TEST(ChooseMembers, NeverGivesTwoClustersWithoutARefusal) {
  const std::vector<std::string> steps = {"a", "ab", "abc", "ac", "acd", "cd", "cde", "Cde"};
  for (std::size_t last = 0; last < steps.size(); ++last) {
    const std::string& hosts = steps[last];
    for (std::size_t saved = 0; saved <= last; ++saved) {
      for (unsigned traits = 0; traits < 1U << 2 * hosts.size(); ++traits) {
        std::set<std::string> clusters;
        bool has_refusal = false;
        for (std::size_t i = 0; i < hosts.size(); ++i) {
          const auto joined = std::ranges::find_if(
              steps, [&](const std::string& step) { return step.find(hosts[i]) != step.npos; });
          const bool has_data = (traits >> 2 * i & 1) != 0;
          const bool has_settings = (traits >> 2 * i & 2) != 0;
          const Host host{hosts[i], steps[saved], has_data ? hosts : "",
                          has_settings ? *joined : ""};
          has_refusal = has_refusal || is_refused(host);
          clusters.insert(chosen_by(host));
        }
        EXPECT_TRUE(has_refusal || clusters.size() == 1)
            << hosts << " from " << steps[saved] << ", " << traits;
      }
    }
  }
}

TEST(CommandWith, ReplacesFlagsAndQuotesWords) {
  EXPECT_EQ(command_with({"etcdutl", "my db", "--bump-revision", "1", "--mark-compacted", "--to=x"},
                         {"--bump-revision", "2", "--mark-compacted", "--to", "y"}),
            "etcdutl 'my db' --bump-revision 2 --mark-compacted --to y");
}

}  // namespace
}  // namespace etcd::utl
