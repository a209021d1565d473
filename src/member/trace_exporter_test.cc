#include "member/trace_exporter.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <vector>

#include "base/testing/kept_lines.h"
#include "base/wire.h"
#include "client/testing/fake_etcd.h"

namespace etcd::member {
namespace {

class TraceExporterTest : public ::testing::Test {
 protected:
  using TimePoint = std::chrono::steady_clock::time_point;

  // The collector refuses the first calls as unavailable, and then sends `response`.
  void export_one_batch(std::size_t refusals, const std::string& response) {
    collector_.on_stream(trace::kExportPath, [this, refusals, response](rpc::StreamCall call) {
      calls_.push_back(std::chrono::steady_clock::now());
      if (calls_.size() <= refusals) return call.finish({rpc::GrpcCode::kUnavailable, "busy"});
      (void)call.send(base::Rope(response));
      call.finish({});
    });
    MonitoringConfig config;
    config.enable_distributed_tracing = true;
    config.tracing_address = collector_.start();
    const auto exporter = TraceExporter::open(config, metrics_, log_.logger).value();
    for (std::size_t i = 0; i < trace::kSpansInBatch; ++i) exporter->tracer().add({});
    exporter->start();
    for (int i = 0; i < 3000 && !counts_drops(); ++i) loop_.run_for(std::chrono::milliseconds(10));
    exporter->stop();
  }
  bool counts_drops() const { return metrics_.text().find("_total 0\n") == std::string::npos; }

  client::EventLoop loop_;
  client::testing::FakeEtcd collector_{loop_};
  base::Metrics metrics_;
  base::KeptLog log_;
  std::vector<TimePoint> calls_;
};

TEST_F(TraceExporterTest, BacksOffAndThenCountsTheRejectedSpans) {
  std::string partial;
  base::WireWriter(partial).varint(1, 7);
  base::WireWriter(partial).bytes(2, "too old");
  std::string response;
  base::WireWriter(response).bytes(1, partial);
  export_one_batch(3, response);
  ASSERT_EQ(calls_.size(), 4U);
  EXPECT_GE(calls_[1] - calls_[0], std::chrono::milliseconds(140));
  EXPECT_GE(calls_[3] - calls_[2], std::chrono::milliseconds(590));
  EXPECT_NE(metrics_.text().find("etcdpp_trace_spans_dropped_total 7\n"), std::string::npos);
  EXPECT_TRUE(log_.has(R"("rejected-spans":7,"error":"too old")")) << log_.text();
}

}  // namespace
}  // namespace etcd::member
