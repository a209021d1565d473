#include "server/pprof/heap_profiler.h"

#include <sys/mman.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <optional>
#include <string>

#include "base/go_text.h"
#include "base/optional_calls.h"
#include "base/url.h"
#include "base/whole_file.h"
#include "rpc/channel.h"
#include "server/allocator.h"

namespace etcd::server::pprof {

namespace {

template <typename Value>
Status set_jemalloc_control(const char* name, Value value) {
  Status set = set_allocator_control(name, static_cast<void*>(&value), sizeof value);
  if (set || set.error().code != Errc::kUnsupported) return set;
  return fail(Errc::kUnsupported, "this build has no heap profiler");
}

// If `text` begins with `prefix` and a number, consumes both.
std::optional<std::uint64_t> take_number(std::string_view& text, std::string_view prefix,
                                         int radix = 10) {
  if (!text.starts_with(prefix)) return std::nullopt;
  std::uint64_t number = 0;
  const auto [end, fault] =
      std::from_chars(text.data() + prefix.size(), text.data() + text.size(), number, radix);
  if (fault != std::errc()) return std::nullopt;
  text.remove_prefix(static_cast<std::size_t>(end - text.data()));
  return number;
}

// An allocation of s bytes is sampled with the probability 1 - exp(-s / period).
std::vector<std::int64_t> estimate_totals(double objects, double bytes, double period) {
  const double scale = -1 / std::expm1(-bytes / objects / period);
  return {std::llround(objects * scale), std::llround(bytes * scale)};
}

bool is_allocator_function(std::string_view name) {
  constexpr std::array kPrefixes = {
      "je_",    "prof_",  "_Znw",    "_Zna",          "_Z7newImpl",    "_Z13fallback_impl",
      "malloc", "calloc", "realloc", "aligned_alloc", "posix_memalign"};
  return std::ranges::any_of(kPrefixes,
                             [&](const char* prefix) { return name.starts_with(prefix); });
}

}  // namespace

Status start_heap_sampling() {
  return set_jemalloc_control("prof.active", true);
}

Result<Profile> heap_profile() {
  if (!base::may_call(base::OptionalCall::kMemfdCreate))
    return fail(Errc::kIo, "memfd_create: the sandbox refuses it");
  const rpc::Descriptor file(::memfd_create("heap-profile", MFD_CLOEXEC));
  if (!file.is_open()) return fail(Errc::kIo, "memfd_create: " + base::error_text(errno));
  const std::string path = "/proc/self/fd/" + std::to_string(file.get());
  TRY(set_jemalloc_control("prof.dump", path.c_str()));
  TRY_ASSIGN(const std::string dump, base::read_whole_file(*base::posix_file_system(), path));
  return parse_heap_dump(dump);
}

void drop_allocator_frames(Profile& profile, const Symbols& symbols) {
  for (Profile::Sample& sample : profile.samples) {
    const auto caller = std::ranges::find_if(sample.stack, [&](std::uintptr_t address) {
      return !is_allocator_function(symbols.name_at(address));
    });
    sample.stack.erase(sample.stack.begin(), caller);
  }
}

Result<Profile> parse_heap_dump(std::string_view dump) {
  const auto period = take_number(dump, "heap_v2/");
  if (!period || *period == 0) return fail(Errc::kCorrupt, "jemalloc's dump has an unknown format");
  Profile profile{.value_types = {{"inuse_objects", "count"}, {"inuse_space", "bytes"}},
                  .period_type = {"space", "bytes"},
                  .period = static_cast<std::int64_t>(*period)};
  Stack stack;
  // A line "@ 0x1 0x2" has a stack; "  t*: OBJECTS: BYTES [0: 0]" after it has its totals.
  for (std::string_view line : base::split(dump, '\n')) {
    if (line.starts_with('@')) {
      line.remove_prefix(1);
      stack.clear();
      while (const auto address = take_number(line, " 0x", 16)) {
        if (*address != 0) stack.push_back(*address - 1);
      }
    }
    const auto objects = take_number(line, "  t*: ");
    const auto bytes = take_number(line, ": ");
    if (stack.empty() || objects.value_or(0) == 0 || bytes.value_or(0) == 0) continue;
    profile.samples.push_back(
        {stack, estimate_totals(static_cast<double>(*objects), static_cast<double>(*bytes),
                                static_cast<double>(*period))});
  }
  return profile;
}

}  // namespace etcd::server::pprof
