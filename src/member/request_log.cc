#include "member/request_log.h"

#include <sys/stat.h>

#include <condition_variable>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "member/request_log_files.h"
#include "member/rotating_log.h"
#include "member/threads.h"

namespace etcd::member {

namespace {

// Records gather for so long, so that a busy member makes few writes and wake-ups.
constexpr std::chrono::milliseconds kRequestLogPause(20);
constexpr std::size_t kMaxRequestLogWriteBytes = std::size_t{256} << 10;
constexpr std::uint64_t kRequestLogBackups = 10;

}  // namespace

struct RequestLog::Queue {
  Queue(Output to, base::Counter counter) : output(std::move(to)), dropped_total(counter) {}

  void run();
  void write(const std::vector<api::SharedRecord>& records, std::uint64_t dropped_after);
  void write_lines(std::string& lines, std::uint64_t records);

  const Output output;
  const base::Counter dropped_total;
  std::atomic<std::uint64_t> unmarked = 0;  // So many records are lost, and no line says so yet.

  std::mutex mutex;  // It guards the remaining fields.
  std::condition_variable changed;
  std::vector<api::SharedRecord> waiting;
  std::size_t waiting_bytes = 0;
  std::uint64_t dropped = 0;  // They came after `waiting`.
  bool is_running = false;
  bool is_stopping = false;
};

void RequestLog::Queue::run() {
  std::unique_lock lock(mutex);
  for (bool is_last = false; !is_last;) {
    changed.wait(lock, [&] { return is_stopping || !waiting.empty() || dropped > 0; });
    changed.wait_for(lock, kRequestLogPause, [&] { return is_stopping; });
    is_last = is_stopping;
    std::vector<api::SharedRecord> records = std::exchange(waiting, {});
    const std::uint64_t dropped_after = std::exchange(dropped, 0);
    waiting_bytes = 0;
    lock.unlock();
    write(records, dropped_after);
    records.clear();
    lock.lock();
  }
  is_running = false;
  changed.notify_all();
}

void RequestLog::Queue::write(const std::vector<api::SharedRecord>& records,
                              std::uint64_t dropped_after) {
  std::string lines;
  std::uint64_t count = 0;
  for (const api::SharedRecord& record : records) {
    api::append_json_line(lines, *record);
    ++count;
    if (lines.size() >= kMaxRequestLogWriteBytes) write_lines(lines, std::exchange(count, 0));
  }
  write_lines(lines, count);
  unmarked += dropped_after;
  write_lines(lines, 0);
}

// Empties `lines`.
void RequestLog::Queue::write_lines(std::string& lines, std::uint64_t records) {
  if (unmarked > 0) {
    std::string gap;
    api::append_gap_line(gap, unmarked);
    lines.insert(0, gap);
  }
  if (lines.empty() || output(lines)) {
    unmarked = 0;
  } else {
    unmarked += records;
    dropped_total.add(static_cast<double>(records));
  }
  lines.clear();
}

Result<std::unique_ptr<RequestLog>> RequestLog::open(const Config& config, base::FileSystem& files,
                                                     base::Metrics& metrics, base::Clock& clock) {
  const std::string& path = config.extensions.request_log;
  if (path.empty()) return nullptr;
  if (struct stat about{}; ::stat(path.c_str(), &about) == 0 && !S_ISREG(about.st_mode))
    return fail(Errc::kInvalid,
                "--request-log must be a regular file, because it is rotated: " + path);
  auto file =
      RotatingLog::open(path, {.max_backups = kRequestLogBackups}, files, base::system_clock());
  if (!file) return fail(file.error().code, "cannot open --request-log: " + describe(file.error()));
  return std::make_unique<RequestLog>(
      [file = std::move(*file)](std::string_view lines) { return file->append(lines).has_value(); },
      metrics.counter("etcdpp_request_log_dropped_total",
                      "Requests that the request log lacks, because its disk was slow or full."),
      path, clock);
}

RequestLog::RequestLog(Output output, base::Counter dropped, std::string path, base::Clock& clock)
    : queue_(std::make_shared<Queue>(std::move(output), dropped)),
      path_(std::move(path)),
      clock_(clock) {}

void RequestLog::start() {
  queue_->is_running = true;
  start_detached_thread("request-log", Share::kWhole, [queue = queue_] { queue->run(); });
  searcher_.start();
}

void RequestLog::search(api::RequestSearch& search, std::int64_t until_ns,
                        base::UniqueFunction<void()> done) {
  searcher_.push([this, &search, until_ns, done = std::move(done)]() mutable {
    if (const std::lock_guard lock(queue_->mutex); queue_->dropped > 0 || queue_->unmarked > 0)
      search.limit_coverage("its request log is dropping records");
    search_log_files(path_, search,
                     [&] { return may_search_ && clock_.monotonic_ns() < until_ns; });
    done();
  });
}

void RequestLog::stop_searching() {
  may_search_ = false;
  searcher_.stop();
}

void RequestLog::add(api::SharedRecord record) {
  const std::size_t bytes = record->bytes();
  const std::lock_guard lock(queue_->mutex);
  if (queue_->waiting.empty()) queue_->changed.notify_all();
  if (queue_->dropped > 0 || queue_->waiting_bytes + bytes > kMaxWaitingBytes) {
    ++queue_->dropped;
    return queue_->dropped_total.add();
  }
  queue_->waiting_bytes += bytes;
  queue_->waiting.push_back(std::move(record));
}

void RequestLog::stop(std::chrono::nanoseconds timeout) {
  std::unique_lock lock(queue_->mutex);
  queue_->is_stopping = true;
  queue_->changed.notify_all();
  queue_->changed.wait_for(lock, timeout, [&] { return !queue_->is_running; });
}

}  // namespace etcd::member
