#include "s3/subprocess.h"

#include <thread>

#include "base/rng.h"
#include "s3/testing/fixture.h"

namespace etcd::s3::testing {
namespace {

using Words = std::vector<std::string>;

Status really_sleep(Duration time) {
  std::this_thread::sleep_for(time);
  return {};
}

TEST(Subprocess, SplitsACommandAsAShellDoes) {
  EXPECT_EQ(*split_command(R"( "/a b/c"  --x='$y \' d\ e "" "f\"\g")"),
            (Words{"/a b/c", "--x=$y \\", "d e", "", "f\"\\g"}));
  EXPECT_FALSE(split_command("a 'b"));
  EXPECT_FALSE(split_command(" "));
}

TEST(Subprocess, RecoversAnyWordsThatWereEscaped) {
  base::Rng random(1);
  for (int i = 0; i < 1000; ++i) {
    Words words(1 + random.below(4));
    std::string command;
    for (std::string& word : words) {
      for (std::uint64_t n = random.below(4); n > 0; --n) {
        word += "a \"'\\$"[random.below(6)];
        command += std::string("\\") + word.back();
      }
      command += "'' ";
    }
    EXPECT_EQ(*split_command(command), words) << command;
  }
}

TEST(Subprocess, ReturnsMoreOutputThanAPipeHolds) {
  EXPECT_EQ(run_program({"head", "-c", "200000", "/dev/zero"}, 1h, really_sleep)->size(), 200'000u);
}

TEST(Subprocess, GivesUpOnProgramsThatMisbehave) {
  EXPECT_TRUE(fails(run_program({"yes"}, 1h, really_sleep), Errc::kInvalid, "too much"));
  EXPECT_TRUE(fails(run_program({"sleep", "600"}, 10ms, really_sleep), Errc::kInvalid, "not exit"));
  EXPECT_TRUE(fails(run_program({"sh", "-c", "kill -9 $$"}, 1h, really_sleep), Errc::kInvalid,
                    "killed by signal 9"));
  const Sleep cancelled = [](Duration) -> Status { return fail(Errc::kStopped); };
  EXPECT_TRUE(fails(run_program({"sleep", "600"}, 1h, cancelled), Errc::kStopped, ""));
}

}  // namespace
}  // namespace etcd::s3::testing
