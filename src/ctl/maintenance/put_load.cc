#include "ctl/maintenance/put_load.h"

#include <algorithm>
#include <cmath>
#include <utility>

namespace etcd::ctl {

namespace {

constexpr std::int64_t kTickNs = 2'000'000;

}  // namespace

PutLoad::PutLoad(Session& session, PutLoadPlan plan)
    : session_(session),
      plan_(std::move(plan)),
      tick_([this] { start_due(); }),
      random_(static_cast<std::uint64_t>(session.loop().inner().clock().wall_ns())) {}

double PutLoad::seconds() const {
  return static_cast<double>(session_.loop().inner().clock().monotonic_ns() - begun_ns_) / 1e9;
}

bool PutLoad::is_over() const {
  if (is_interrupted_) return true;
  if (plan_.puts > 0 && started_ >= plan_.puts) return true;
  return plan_.duration.count() > 0 &&
         seconds() >= static_cast<double>(plan_.duration.count()) / 1e9;
}

Answer<PutLoadResult> PutLoad::run(const std::function<void(std::int64_t, double)>& on_progress) {
  on_progress_ = on_progress;
  for (std::size_t i = 0; i < plan_.connections; ++i) {
    TRY_ASSIGN(auto client,
               session_.open_client(session_.endpoints(), [i](client::Options& options) {
                 options.first_endpoint = i;
                 options.request_timeout = std::chrono::seconds(30);
               }));
    idle_.push_back(client.get());
    clients_.push_back(std::move(client));
  }
  begun_ns_ = session_.loop().inner().clock().monotonic_ns();
  start_due();
  const auto is_done = [&] { return is_over() && idle_.size() == clients_.size(); };
  if (!session_.loop().run_until(is_done)) {
    is_interrupted_ = true;
    (void)session_.loop().run_until(is_done);  // for the puts in flight
  }
  tick_.cancel();
  result_.seconds = seconds();
  const double count = static_cast<double>(std::max<std::int64_t>(result_.puts, 1));
  const double mean = sum_ / count;
  result_.deviation = std::sqrt(std::max(0.0, sum_of_squares_ / count - mean * mean));
  return std::move(result_);
}

void PutLoad::start_due() {
  const double now = seconds();
  const std::int64_t due =
      plan_.per_second == 0
          ? INT64_MAX
          : static_cast<std::int64_t>(now * static_cast<double>(plan_.per_second)) + 1;
  while (!is_over() && !idle_.empty() && started_ < due) {
    client::Client* const client = idle_.back();
    idle_.pop_back();
    start(*client);
  }
  on_progress_(result_.puts, now);
  rpc::Loop& loop = session_.loop().inner();
  loop.timers().start(tick_, loop.clock().monotonic_ns() + kTickNs);
}

void PutLoad::start(client::Client& client) {
  ++started_;
  client::PutRequest request;
  request.key = random_key();
  request.value.assign(plan_.value_bytes, '\0');
  const double begun = seconds();
  client.start(request,
               [this, &client, begun](const client::Result<client::PutResponse>& response) {
                 const double took = seconds() - begun;
                 ++result_.puts;
                 if (!response) ++result_.errors[response.error().text()];
                 result_.slowest = std::max(result_.slowest, took);
                 sum_ += took;
                 sum_of_squares_ += took * took;
                 idle_.push_back(&client);
                 if (plan_.per_second == 0) start_due();
               });
}

std::string PutLoad::random_key() {
  std::string key = plan_.prefix;
  const std::uint64_t number = random_.next();
  for (int shift = 0; shift < 64; shift += 8) key += static_cast<char>(number >> shift & 0xff);
  key.resize(plan_.prefix.size() + plan_.key_bytes, '\0');
  return key;
}

}  // namespace etcd::ctl
