// Target: which state of an archive is wanted, and where it is.
//
// The answer is exactly that state, or an error that names the choices. Only `accepts_less` lets an
// earlier state take its place, and only `cluster` and `history` choose among histories.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "archive/catalog.h"
#include "archive/history.h"
#include "archive/rebuild.h"
#include "archive/store.h"
#include "base/ids.h"
#include "base/result.h"

namespace etcd::archive {

struct Target {
  // At most one of these two is set. With neither, the target is the newest state.
  std::optional<std::int64_t> time_ms = {};
  std::optional<Revision> revision = {};

  std::optional<ClusterId> cluster = {};
  std::optional<std::uint64_t> history = {};  // This is its id, or the id of one of its chains.
  bool accepts_less = false;
  // If several histories may have the state, those of this cluster and of its predecessors count.
  std::optional<ClusterId> preferred = {};

  bool is_newest() const { return !time_ms && !revision; }
  // Whether the state is not after the target.
  bool includes(const Reach& state) const {
    return (!time_ms || state.time_ms <= *time_ms) && (!revision || state.revision <= *revision);
  }
};

// Reads "newest", a revision, or a time with its zone. Errors: kInvalid.
Result<Target> parse_target(std::string_view text);

struct Source {
  HistoryPtr history = {};
  const Base* base = nullptr;  // This is the history's newest base before the goal.
  Goal goal = {};              // Both of its limits are set.
  Target target = {};
  std::string shortfall = {};             // It says why this is not the state that was asked for.
  std::vector<std::string> damaged = {};  // Each says why an object was skipped.
  std::vector<ChainId> untried = {};      // These side branches may have the target, too.
};

// A line for each of `choices`, the oldest first, with its flags, revisions and times. Each begins
// with a newline.
std::string describe_choices(std::vector<HistoryPtr> choices, const std::vector<HistoryPtr>& all);

// The histories of `all` that `cluster` and `history` of the target leave. Errors: kNotExist, with
// the choices, if there is none.
Result<std::vector<HistoryPtr>> select_histories(const std::vector<Chain>& catalog,
                                                 const std::vector<HistoryPtr>& all,
                                                 const Target& target);

// Reads a few log files. Errors: kNotExist if the archive has no such state, kInvalid if it has
// several, both with the choices; those of `store`.
Result<Source> find_target(Store& store, const std::vector<Chain>& catalog, const Target& target);

// Calls `read`. If that fails for an object that cannot be read, calls it again with another way to
// the goal, such as the base before. Returns the source that has worked.
Result<Source> read_with_fallback(Store& store, const std::vector<Chain>& catalog, Source source,
                                  const std::function<Status(const Source&)>& read);

// The chain that has the goal. Later files in the archive do not change it.
ChainId chain_of_goal(const Source& source);

}  // namespace etcd::archive
