#include <gtest/gtest.h>

#include <algorithm>
#include <ctime>

#include "server/pprof/cpu_profiler.h"
#include "server/pprof/heap_profiler.h"

extern "C" [[gnu::noinline]] void pprof_test_spin(std::clock_t cpu_time) {
  const std::clock_t end = std::clock() + cpu_time;
  for (volatile unsigned sum = 0; std::clock() < end;) {
    for (unsigned i = 0; i < 100'000; ++i) sum = sum + i;
  }
}

namespace etcd::server::pprof {
namespace {

TEST(Symbols, NamesTheFunctionsOfThisProgram) {
  const Symbols symbols = Symbols::of_this_process().value();
  EXPECT_EQ(symbols.name_at(reinterpret_cast<std::uintptr_t>(&pprof_test_spin) + 4),
            "pprof_test_spin");
  EXPECT_EQ(symbols.name_at(0), "");
  EXPECT_EQ(symbols.name_at(reinterpret_cast<std::uintptr_t>(&symbols)), "");
}

TEST(Symbols, RejectsTruncatedFiles) {
  EXPECT_FALSE(Symbols::parse("\177ELF", 0));
  EXPECT_FALSE(Symbols::parse("\177ELF\2" + std::string(100, '\xff'), 0));
}

#ifndef __SANITIZE_THREAD__  // TSan delays a signal until the next call into a library.
TEST(CpuProfiler, FindsTheFunctionThatUsesTheCpu) {
  auto profiler = CpuProfiler::start().value();
  EXPECT_EQ(CpuProfiler::start().error().code, Errc::kLocked);
  pprof_test_spin(CLOCKS_PER_SEC / 2);
  const Profile profile = profiler->profile();
  profiler.reset();
  const Symbols symbols = Symbols::of_this_process().value();
  const auto is_spinning = [&](std::uintptr_t at) {
    return symbols.name_at(at) == "pprof_test_spin";
  };
  std::int64_t spinning = 0, all = 0;
  for (const Profile::Sample& sample : profile.samples) {
    all += sample.values[0];
    if (std::ranges::any_of(sample.stack, is_spinning)) spinning += sample.values[0];
  }
  EXPECT_GT(spinning * 2, all);
  EXPECT_TRUE(CpuProfiler::start());
}
#endif

TEST(HeapDump, ScalesSamplesByTheirProbability) {
  const auto profile = parse_heap_dump(
      "heap_v2/524288\n  t*: 3: 9 [0: 0]\n"
      "@ 0x11 0x21\n  t*: 2: 128 [0: 0]\n  t0: 2: 128 [0: 0]\n"
      "@ 0x31\n  t*: 0: 0 [0: 0]\n"
      "@ 0x41\n  t*: 1: 104857600 [0: 0]\n\nMAPPED_LIBRARIES:\n");
  ASSERT_TRUE(profile);
  ASSERT_EQ(profile->samples.size(), 2U);
  EXPECT_EQ(profile->samples[0].stack, (Stack{0x10, 0x20}));
  EXPECT_EQ(profile->samples[0].values, (std::vector<std::int64_t>{16'385, 1'048'640}));
  EXPECT_EQ(profile->samples[1].values, (std::vector<std::int64_t>{1, 104'857'600}));
  EXPECT_FALSE(parse_heap_dump("heap_v3/1\n"));
}

}  // namespace
}  // namespace etcd::server::pprof
