#include "config/build_info.h"

#include <gtest/gtest.h>

namespace etcd::config {
namespace {

TEST(BuildInfo, NamesBothVersionsInTheMetrics) {
  base::Metrics metrics;
  add_build_info(metrics);
  const std::string text = metrics.text();
  EXPECT_NE(text.find("\netcdpp_build_info{etcd_version=\"3."), std::string::npos) << text;
  EXPECT_NE(text.find(",version=\"" + std::string(product_version()) + "\"} 1\n"),
            std::string::npos);
}

}  // namespace
}  // namespace etcd::config
