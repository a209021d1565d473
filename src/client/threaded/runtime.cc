#include "client/threaded/runtime.h"

#include <pthread.h>

#include <algorithm>
#include <cerrno>
#include <system_error>

#include "client/core.h"
#include "client/durations.h"

namespace etcd::client::detail {

namespace {

bool has_host_names(Client& client) {
  return std::ranges::any_of(
      client.core().connections().settings().endpoints,
      [](const Endpoint& endpoint) { return !rpc::numeric_address(endpoint.next_hop()); });
}

tl::unexpected<Error> cannot_start(const std::error_code& reason) {
  return tl::unexpected(
      Error{Code::kResourceExhausted, "etcdpp: cannot start the client: " + reason.message()});
}

}  // namespace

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
  // The loop is the last owner if it drops a result that nobody has taken.
  if (runtime_->is_on_loop() && runtime_->callbacks_->try_post(stop)) return;
  stop();
}

Result<std::shared_ptr<ClientHandle>> Runtime::start(Options options) {
  SharedLoopDescriptors descriptors;
  auto loop = descriptors.are_open() ? rpc::Loop::try_open(base::system_clock()) : nullptr;
  if (!loop) return cannot_start({errno, std::generic_category()});
  const auto runtime = std::make_shared<Runtime>(std::move(loop), std::move(descriptors));
  // A slow name service must not delay the renewal of leases. The user's function must not run on
  // the loop either: it may need a mutex that the thread with the turn holds.
  options.run_apart = [&self = *runtime, custom = options.run_apart](std::function<void()> job) {
    JobThread::Job lookup = [custom, owned = std::move(job)] { custom ? custom(owned) : owned(); };
    self.lookups_->try_post(lookup);
  };
  // Without pings, a watch would stay on a member that hangs, and a cache would be stale.
  if (options.keepalive_time.count() == 0) options.keepalive_time = std::chrono::seconds(10);
  auto client = Client::open(runtime->loop_, options);
  if (!client) return tl::unexpected(std::move(client.error()));
  runtime->client_ = std::move(*client);
  runtime->request_timeout_ = options.request_timeout;
  // The handle comes first, because it stops the other threads if one cannot be started.
  auto handle = std::make_shared<ClientHandle>(runtime);
  runtime->handle_ = handle;
  try {
    runtime->callbacks_ = JobThread::start("etcd-callbacks");
    if (has_host_names(*runtime->client_)) runtime->lookups_ = JobThread::start("etcd-lookups");
    runtime->io_thread_ = std::thread([&self = *runtime] { self.run(); });
  } catch (const std::system_error& error) {
    return cannot_start(error.code());
  }
  return handle;
}

void Runtime::run() {
  ::pthread_setname_np(::pthread_self(), "etcd-io");
  shared_loop_.serve([this] {
    std::exchange(activities_, {}).clear();
    client_.reset();
  });
}

rpc::Loop::Task Runtime::task_to_begin(std::shared_ptr<Activity> activity) {
  return [this, owned = std::move(activity)] {
    activities_.emplace(owned.get(), owned);
    owned->begin();
  };
}

void Runtime::launch(std::shared_ptr<Activity> activity) {
  post(task_to_begin(std::move(activity)));
}

void Runtime::launch(std::shared_ptr<Activity> activity, CallState& call) {
  call.on_cancel(remote(*activity).poster(&Activity::cancel));
  launch(std::move(activity));
}

void Runtime::launch_request(std::shared_ptr<Activity> request, CallState& call) {
  if (++requests_in_flight_ > 1) return launch(std::move(request), call);
  call.on_cancel(remote(*request).poster(&Activity::cancel));
  call.set_loop(std::shared_ptr<SharedLoop>(shared_from_this(), &shared_loop_));
  shared_loop_.dispatch(task_to_begin(std::move(request)));
}

void Runtime::close() {
  shared_loop_.close();
  const std::lock_guard lock(join_mutex_);
  if (io_thread_.joinable()) io_thread_.join();
  if (lookups_) std::exchange(lookups_, {})->stop();
}

void Runtime::start(rpc::Timer& timer, std::chrono::nanoseconds delay) {
  rpc::Loop& loop = loop_.inner();
  const std::int64_t delay_ns = std::max<std::int64_t>(clamped_ns(delay), 0);
  loop.timers().start(timer, loop.clock().monotonic_ns() + delay_ns);
}

}  // namespace etcd::client::detail
