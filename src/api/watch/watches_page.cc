#include "api/watch/watches_page.h"

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <utility>

#include "api/fairness/busy_keys.h"
#include "base/escaped_text.h"
#include "base/json_writer.h"

namespace etcd::api {

namespace {

// Owner: the task that continues it, so one loop at a time.
class WatchSurvey {
 public:
  WatchSurvey(std::vector<WatchLane*> lanes, base::UniqueFunction<void(std::string)> done)
      : lanes_(std::move(lanes)), done_(std::move(done)) {}

  static void continue_later(std::unique_ptr<WatchSurvey> survey) {
    rpc::Loop& loop = survey->lanes_[survey->lane_]->lane().loop();
    loop.post([survey = std::move(survey)]() mutable {
      survey->step() ? continue_later(std::move(survey)) : survey->done_(survey->json());
    });
  }

 private:
  using Rank = std::pair<std::int64_t, std::size_t>;  // revisions behind, unsent bytes

  // Returns false once all lanes are done.
  bool step() {
    const auto& sessions = lanes_[lane_]->sessions();
    const std::size_t until = watches_ + kWatchesPerPass;
    std::size_t visited_sessions = 0;
    for (auto at = sessions.lower_bound(session_); at != sessions.end(); ++at) {
      if (std::exchange(session_, at->first) != at->first) place_ = 0;
      if (watches_ >= until || ++visited_sessions > kWatchesPerPass) return true;
      const WatchSession& session = *at->second;
      const auto next = session.stream().visit(
          place_, until - watches_, [&](const watch::Lag& lag) { consider(session, lag); });
      if (next) {
        place_ = *next;
        return true;
      }
    }
    session_ = place_ = 0;
    return ++lane_ < lanes_.size();
  }

  void consider(const WatchSession& session, const watch::Lag& lag) {
    ++watches_;
    behind_ += lag.revisions > 0 ? 1 : 0;
    const Rank rank{lag.revisions, session.unsent_bytes()};
    if (rows_.size() == kMaxRowsOfWatchesPage) {
      if (rank <= rows_.rbegin()->first) return;
      rows_.erase(std::prev(rows_.end()));
    }
    rows_.emplace(rank, row_of(session, lag));
  }

  static std::string row_of(const WatchSession& session, const watch::Lag& lag) {
    const auto shown = [](std::string_view key) {
      return base::escaped_text(key.substr(0, BusyKeys::kMaxKeyBytes));
    };
    base::JsonWriter json;
    json.begin_object();
    json.field("client", session.info().client().text());
    json.field("port", session.info().client_port());
    json.field("key", shown(lag.key));
    json.field("range_end", shown(lag.range_end));
    json.field("revisions_behind", static_cast<std::uint64_t>(lag.revisions));
    json.field("unsent_bytes", session.unsent_bytes());
    json.field("stopped_reading", session.has_stopped_reading());
    return json.end_object().take();
  }

  std::string json() const {
    base::JsonWriter json;
    json.begin_object();
    json.field("count", watches_);
    json.field("behind", behind_);
    json.key("watches");
    json.begin_array();
    for (const auto& [rank, row] : rows_) json.raw(row);
    json.end_array();
    return json.end_object().take();
  }

  const std::vector<WatchLane*> lanes_;
  base::UniqueFunction<void(std::string)> done_;
  // These three say where to continue.
  std::size_t lane_ = 0;
  std::uint64_t session_ = 0;
  std::size_t place_ = 0;
  std::size_t watches_ = 0;
  std::size_t behind_ = 0;
  std::multimap<Rank, std::string, std::greater<>> rows_;
};

}  // namespace

void collect_watches(std::vector<WatchLane*> lanes, base::UniqueFunction<void(std::string)> done) {
  WatchSurvey::continue_later(std::make_unique<WatchSurvey>(std::move(lanes), std::move(done)));
}

}  // namespace etcd::api
