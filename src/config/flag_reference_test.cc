#include "config/flag_reference.h"

#include <gtest/gtest.h>

#include <cstdlib>
#include <fstream>
#include <sstream>
#include <string>

namespace etcd::config {
namespace {

constexpr const char* kPage = "../../docs/reference/configuration.md";
constexpr std::string_view kBegin = "<!-- begin: made from src/config/flag_table.cc -->\n";
constexpr std::string_view kEnd = "<!-- end -->\n";

std::string read_page() {
  std::ostringstream text;
  text << std::ifstream(kPage).rdbuf();
  return text.str();
}

// ETCD_REWRITE=1 in the environment writes the tables into the page instead of comparing them.
TEST(FlagReference, MatchesTheConfigurationPage) {
  std::string page = read_page();
  const std::size_t begin = page.find(kBegin);
  const std::size_t end = page.find(kEnd);
  ASSERT_NE(begin, std::string::npos);
  ASSERT_NE(end, std::string::npos);
  const std::size_t tables = begin + kBegin.size();
  if (std::getenv("ETCD_REWRITE") != nullptr) {
    std::ofstream(kPage) << page.replace(tables, end - tables, flag_reference());
    return;
  }
  EXPECT_EQ(page.substr(tables, end - tables), flag_reference()) << "run again with ETCD_REWRITE=1";
}

}  // namespace
}  // namespace etcd::config
