// Keeper: looks after the archive beside the log. It makes bases, joins small files, removes what
// has expired, checks by restoring, and reports histories that are not the cluster's own.
//
// Owner: the archive-work thread, which calls step(). One job at a time; each may take minutes.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "archive/base_description.h"
#include "archive/check_queue.h"
#include "archive/log_writer.h"
#include "archive/merging.h"
#include "archive/metrics.h"
#include "archive/question.h"
#include "archive/retention.h"
#include "archive/store.h"
#include "archive/survey.h"
#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"

namespace etcd::archive {

class Keeper {
 public:
  struct Options {
    ClusterId cluster = {};
    MemberId member = {};
    std::int64_t base_interval_ns = std::int64_t{86'400} * 1'000'000'000;
    std::uint64_t min_log_bytes = std::uint64_t{64} << 20;  // A smaller log needs no new base.
    std::int64_t tidy_interval_ns = std::int64_t{600} * 1'000'000'000;
    Keep keep = {};
    std::string check_path = {};  // A check restores into this file. Without it, there are none.
  };
  struct Dependencies {
    Question<bolt::ReadTx>::Ask read_db;
    // It answers with HashKV at the revision, or with nothing.
    std::function<void(Revision, Question<std::optional<BaseHash>>::Done)> hash;
    // The member that checks is one that stands by, if there are others.
    std::function<bool()> is_checker;
    // It says whether the disk can take so many bytes, besides what the member needs.
    std::function<bool(std::uint64_t bytes)> has_free_space;
    std::function<void()> wake = [] {};
    // An error of it cancels a check.
    std::function<Status()> may_continue = [] { return Status(); };
    // It is called when a base fails because the db is damaged.
    std::function<void(const Error&)> on_damage = [](const Error&) {};
    // It extends Options::keep by the other voters' retention. While that is unknown, it returns
    // nothing, and no file expires.
    std::function<std::optional<Keep>(const Keep&)> longest_retention = [](const Keep& own) {
      return own;
    };
  };

  Keeper(Store& store, base::FileSystem& files, LogWriter& writer, Options options,
         Dependencies dependencies, const Metrics& metrics, base::Clock& clock, base::Logger& log);

  // Does what is due. Returns when to call it again.
  std::int64_t step();

 private:
  struct BaseAtWork {
    Chain chain;
    std::optional<bolt::ReadTx> db = {};
    Reach state = {};
    std::optional<std::optional<BaseHash>> hash = {};  // It is set once the server has answered.
    std::int64_t deadline_ns = 0;                      // The log must be at `state` by then.
  };

  void look_at_new_chain();
  void probe_base();
  bool base_is_due(const Writing& writing) const;
  void work_on_base();
  void take_db(bolt::ReadTx db);
  void finish_base();
  Status store_base();
  std::optional<Survey> survey();
  void look_for_base_with_key(const Survey& survey, const Writing& writing);
  void report_foreign(const Survey& survey);
  void tidy();
  void check_own_chain(const Survey& survey, const Writing& writing);
  // Checks the next base that is due. Returns false if no base is due, or if the member stops.
  bool check_next(History& history);
  void count_damage();
  void report_damage(const Base& base, const Error& error);
  void join(const Survey& survey, const Writing& writing);
  Status remove_joined(const std::vector<Chain>& catalog);
  Status remove_old(Survey& survey);
  Status remove_expired(const std::vector<std::string>& names, const Keep& keep);
  void note(const char* failure, const Status& outcome);
  std::int64_t now_ms() const;

  Store& store_;
  base::FileSystem& files_;
  LogWriter& writer_;
  Options options_;
  Dependencies dependencies_;
  Metrics metrics_;
  base::Clock& clock_;
  base::Logger& log_;
  std::optional<BaseAtWork> base_;
  Question<bolt::ReadTx> db_;
  Question<std::optional<BaseHash>> hash_;
  std::int64_t next_base_ns_ = 0;  // No base is begun earlier, after a failure.
  bool key_lacks_base_ = false;    // No base has the key with which this member encrypts.
  std::int64_t tidy_ns_ = 0;
  std::int64_t probe_ns_ = 0;
  ChainId surveyed_chain_ = 0;
  std::uint64_t late_files_ = 0;           // Of that chain.
  std::optional<std::int64_t> survey_ns_;  // The survey after a hand-over is due then.
  std::string foreign_;                    // These histories were reported last.
  std::vector<JoinedFile> joined_;         // Their parts are still to be removed.
  std::string damaged_;                    // This damaged log file was reported last.
  std::set<std::string> failing_;          // These failures are logged once, until a success.
  CheckQueue checks_;
};

}  // namespace etcd::archive
