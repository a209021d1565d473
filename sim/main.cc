// etcd_sim: runs worlds by their seeds. See README.md.
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <cstring>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include <unistd.h>

#include "base/whole_number.h"
#include "sim/plants.h"
#include "sim/world.h"

namespace etcd::sim {
namespace {

struct Arguments {
  std::uint64_t first = 1;
  std::uint64_t last = 1;
  std::optional<double> minutes;
  bool trace = false;
  bool quiet = false;
  bool plants = false;  // look for all planted bugs
  std::string plant;    // this one is there
  Scene scene = Scene::kNone;  // every world plays it
};

constexpr const char* kUsage =
    "usage: etcd_sim [--seed N | --seeds A..B | --minutes M [--from N]] [--scene N] [--trace] "
    "[--quiet]\n"
    "       with planted bugs (ETCD_PLANTS): [--plant NAME] | --plants [--seeds A..B]\n";
constexpr std::size_t kKeptOnViolation = 200;
constexpr std::size_t kKeptWhenTraced = 100'000'000;

std::optional<std::uint64_t> number(std::string_view text) {
  return base::whole_number<std::uint64_t>(text);
}

std::optional<Arguments> parse(int count, char** words) {
  Arguments arguments;
  for (int i = 1; i < count; ++i) {
    const std::string_view word = words[i];
    const std::string_view value = i + 1 < count ? words[i + 1] : "";
    if (word == "--trace") {
      arguments.trace = true;
      continue;
    }
    if (word == "--quiet") {
      arguments.quiet = true;
      continue;
    }
    if (word == "--plants") {
      arguments.plants = true;
      continue;
    }
    ++i;
    if (word == "--seed" || word == "--from") {
      const auto seed = number(value);
      if (!seed) return std::nullopt;
      arguments.first = arguments.last = *seed;
    } else if (word == "--seeds") {
      const std::size_t dots = value.find("..");
      const auto first = number(value.substr(0, dots));
      const auto last = dots == std::string_view::npos ? first : number(value.substr(dots + 2));
      if (!first || !last) return std::nullopt;
      arguments.first = *first;
      arguments.last = *last;
    } else if (word == "--scene") {
      const auto scene = number(value);
      if (!scene || *scene == 0 || *scene >= kScenes) return std::nullopt;
      arguments.scene = static_cast<Scene>(*scene);
    } else if (word == "--plant") {
      arguments.plant = value;
    } else if (word == "--minutes") {
      arguments.minutes = std::atof(std::string(value).c_str());
    } else {
      return std::nullopt;
    }
  }
  return arguments;
}

// For the one who reads what a broken invariant left on the terminal.
char g_seed_line[80];  // NOLINT: a signal handler has no other way to it

void on_abort(int) {
  (void)!::write(STDERR_FILENO, g_seed_line, std::strlen(g_seed_line));
  std::signal(SIGABRT, SIG_DFL);
}

double seconds_since(std::chrono::steady_clock::time_point start) {
  return std::chrono::duration<double>(std::chrono::steady_clock::now() - start).count();
}

struct Totals : Counts {
  std::uint64_t seeds = 0;
  double simulated_s = 0;
};

// The counts of the last line, in its order.
struct NamedCount {
  std::uint64_t Counts::*count;
  const char* name;
};
constexpr NamedCount kNamedCounts[] = {
    {&Counts::operations, "requests"},
    {&Counts::acknowledged, "answered"},
    {&Counts::ends, "ends of processes"},
    {&Counts::snapshots, "snapshots"},
    {&Counts::leaders, "terms"},
    {&Counts::member_changes, "member changes"},
    {&Counts::leases_ended, "leases ended"},
    {&Counts::renewals, "renewals of leases"},
    {&Counts::user_changes, "changes of users"},
    {&Counts::user_requests, "requests by users"},
    {&Counts::events_told, "events sent to watchers"},
    {&Counts::progress_told, "progress notifications"},
    {&Counts::watches_compacted, "watches ended by a compaction"},
    {&Counts::damaged, "damaged members noticed"},
    {&Counts::scenes_played, "scenes played"},
    {&Counts::restored, "archives restored"},
    {&Counts::split, "archives with two histories"},
    {&Counts::undecided, "keys undecided"},
};

void add(const Report& report, Totals& totals) {
  ++totals.seeds;
  totals.simulated_s += static_cast<double>(report.simulated_ns) / 1e9;
  for (const NamedCount& each : kNamedCounts) totals.*each.count += report.*each.count;
}

void print(const Totals& totals, double took_s) {
  std::printf("%llu seeds, %.1f simulated hours in %.1f s (%.0f times real time)",
              static_cast<unsigned long long>(totals.seeds), totals.simulated_s / 3600, took_s,
              totals.simulated_s / took_s);
  const char* separator = ": ";
  for (const NamedCount& each : kNamedCounts) {
    std::printf("%s%llu %s", std::exchange(separator, ", "),
                static_cast<unsigned long long>(totals.*each.count), each.name);
  }
  std::printf("\n");
}

Profile profile_of(std::uint64_t seed, Scene scene) {
  return scene == Scene::kNone ? draw_profile(seed) : draw_scene(seed, scene);
}

// False if the world was violated.
bool run_seed(std::uint64_t seed, const Arguments& arguments, Totals& totals) {
  const std::string scene = arguments.scene == Scene::kNone ? "" : " --scene " + std::to_string(static_cast<int>(arguments.scene));
  std::snprintf(g_seed_line, sizeof g_seed_line, "to repeat: ./dev sim%s --seed %llu\n", scene.c_str(), static_cast<unsigned long long>(seed));
  const Profile profile = profile_of(seed, arguments.scene);
  World world(profile, arguments.trace ? kKeptWhenTraced : kKeptOnViolation);
  const Report report = world.run();
  add(report, totals);
  if (arguments.trace || report.violation) std::fputs(report.trace.c_str(), stdout);
  if (!arguments.quiet || report.violation) {
    std::printf(
        "%s: %llu events, %llu requests, %llu answered, %llu ends, %llu snapshots, %llu terms, "
        "trace %016llx\n",
        describe(profile).c_str(), static_cast<unsigned long long>(report.events),
        static_cast<unsigned long long>(report.operations),
        static_cast<unsigned long long>(report.acknowledged),
        static_cast<unsigned long long>(report.ends),
        static_cast<unsigned long long>(report.snapshots),
        static_cast<unsigned long long>(report.leaders),
        static_cast<unsigned long long>(report.trace_hash));
  }
  if (report.violation) std::printf("VIOLATION in seed %llu: %s\n%s", static_cast<unsigned long long>(seed), report.violation->c_str(), g_seed_line);
  return !report.violation;
}

int find_plants(const Arguments& arguments) {
  return find_planted_bugs(arguments.first, arguments.last, [](std::uint64_t seed, Scene scene) {
    return World(profile_of(seed, scene), 0).run().violation.value_or(std::string());
  });
}

int run(const Arguments& arguments) {
  const auto start = std::chrono::steady_clock::now();
  Totals totals;
  bool is_well = true;
  for (std::uint64_t seed = arguments.first; is_well; ++seed) {
    const bool over = arguments.minutes ? seconds_since(start) > *arguments.minutes * 60 : seed > arguments.last;
    if (over) break;
    is_well = run_seed(seed, arguments, totals);
  }
  if (totals.seeds == 0) {
    std::fputs("no world has run: there are no such seeds, or no such minutes\n", stderr);
    return 2;
  }
  print(totals, seconds_since(start));
  return is_well ? 0 : 1;
}

}  // namespace
}  // namespace etcd::sim

int main(int count, char** words) {
  const auto arguments = etcd::sim::parse(count, words);
  if (!arguments) {
    std::fputs(etcd::sim::kUsage, stderr);
    return 2;
  }
  if (!arguments->plant.empty() && !etcd::sim::plant(arguments->plant)) {
    std::fputs("there is no such planted bug in this build\n", stderr);
    return 2;
  }
  if (arguments->plants) return etcd::sim::find_plants(*arguments);
  std::signal(SIGABRT, etcd::sim::on_abort);
  return etcd::sim::run(*arguments);
}
