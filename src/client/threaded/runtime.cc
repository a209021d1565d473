#include "client/threaded/runtime.h"

#include <pthread.h>

#include "client/durations.h"

namespace etcd::client::detail {

void Activity::retire() {
  const auto last_owner = runtime_.activities_.extract(this);
}

void Activity::start(rpc::Timer& timer, std::chrono::nanoseconds delay) const {
  runtime_.start(timer, delay);
}

ClientHandle::~ClientHandle() {
  JobThread::Job stop = [runtime = runtime_] {
    runtime->close();
    if (runtime->callbacks_) runtime->callbacks_->stop();
  };
  // The I/O thread is the last owner if it drops a result that nobody has taken.
  if (runtime_->is_io_thread() && runtime_->callbacks_->try_post(stop)) return;
  stop();
}

Result<std::shared_ptr<ClientHandle>> Runtime::start(Options options) {
  const auto runtime = std::make_shared<Runtime>();
  if (!options.run_apart) {
    options.run_apart = [&self = *runtime](std::function<void()> job) {
      self.look_up(std::move(job));
    };
  }
  // Without pings, a watch would stay on a member that hangs, and a cache would be stale.
  if (options.keepalive_time.count() == 0) options.keepalive_time = std::chrono::seconds(10);
  auto client = Client::open(runtime->loop_, options);
  if (!client) return tl::unexpected(std::move(client.error()));
  runtime->client_ = std::move(*client);
  runtime->request_timeout_ = options.request_timeout;
  // The handle comes first, because it stops the first thread if the second cannot be started.
  auto handle = std::make_shared<ClientHandle>(runtime);
  runtime->handle_ = handle;
  runtime->callbacks_ = JobThread::start("etcd-callbacks");
  runtime->io_thread_ = std::thread([&self = *runtime] { self.run(); });
  return handle;
}

void Runtime::run() {
  ::pthread_setname_np(::pthread_self(), "etcd-io");
  io_thread_id_ = std::this_thread::get_id();
  loop_.run_until([this] { return is_stopping_; });
  std::exchange(activities_, {}).clear();
  client_.reset();
  if (lookups_) lookups_->stop();
  io_thread_id_ = std::thread::id();
}

// A slow name service must not delay the renewal of leases.
void Runtime::look_up(JobThread::Job job) {
  if (!lookups_) lookups_ = JobThread::start("etcd-lookups");
  lookups_->try_post(job);
}

void Runtime::post(rpc::Loop::Task task) {
  const std::shared_lock lock(closed_mutex_);
  if (!is_closed_) loop_.inner().post(std::move(task));
}

void Runtime::launch(std::shared_ptr<Activity> activity) {
  post([this, owned = std::move(activity)] {
    activities_.emplace(owned.get(), owned);
    owned->begin();
  });
}

void Runtime::launch(std::shared_ptr<Activity> activity, CallState& call) {
  call.on_cancel(remote(*activity).poster(&Activity::cancel));
  launch(std::move(activity));
}

void Runtime::close() {
  {
    const std::unique_lock lock(closed_mutex_);
    // This is the last task that post() lets through, so all others run before the loop stops.
    if (!std::exchange(is_closed_, true)) loop_.post([this] { is_stopping_ = true; });
  }
  const std::lock_guard lock(join_mutex_);
  if (io_thread_.joinable()) io_thread_.join();
}

void Runtime::start(rpc::Timer& timer, std::chrono::nanoseconds delay) {
  rpc::Loop& loop = loop_.inner();
  const std::int64_t delay_ns = std::max<std::int64_t>(clamped_ns(delay), 0);
  loop.timers().start(timer, loop.clock().monotonic_ns() + delay_ns);
}

}  // namespace etcd::client::detail
