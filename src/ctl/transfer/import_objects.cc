#include "ctl/transfer/import_objects.h"

#include <utility>

#include "cli/output.h"
#include "cli/terminal.h"
#include "client/call_all.h"
#include "kube/keys.h"

namespace etcd::ctl {

namespace {

constexpr std::size_t kObjectsPerBatch = 16 * client::kMaxRequestsInFlight;
constexpr std::size_t kObjectBytesPerBatch = 4 * client::kMaxBytesInFlight;

}  // namespace

bool ImportObjects::is_for(const client::PutRequest& request) const {
  return kube::is_object(request.key, request.value) || objects_.contains(request.key);
}

Status ImportObjects::add(const client::PutRequest& request) {
  target_.note_root_in(request.key);
  Held& held = objects_[request.key];
  held.lease = request.lease;
  return values_.store(request.value, held.value);
}

std::size_t ImportObjects::drop_volumes() {
  return std::erase_if(objects_, [](const Entry& entry) {
    return kube::root_in(entry.first, kube::kVolumes).has_value();
  });
}

Status ImportObjects::plan() {
  for (Entry& entry : objects_) {
    auto& [key, held] = entry;
    TRY_ASSIGN(held.root, target_.root_of(key));
    TRY_ASSIGN(const std::string value, values_.read(held.value));
    dependencies_.add(key, held.root, kube::read_object(value, key, held.root));
    planned_.push_back(&entry);
    if (!kube::is_harmless(key, held.root)) guarded_roots_.insert(held.root);
  }
  for (const auto& [key, held] : objects_) {
    if (guarded_roots_.contains(held.root)) continue;
    TRY_ASSIGN(const auto live, target_.get(key));
    if (!live) continue;
    TRY_ASSIGN(const std::string value, values_.read(held.value));
    if (live->value != value) guarded_roots_.insert(held.root);
  }
  TRY(dependencies_.resolve(target_));
  std::set<std::string> named;
  for (const auto& [number, reason] : dependencies_.lacking()) {
    if (!named.insert(reason).second) continue;
    cli::note("Warning: " + cli::listed_name(reason) + ". The first object that needs it is " +
              cli::listed_name(planned_[number]->first));
  }
  return {};
}

void ImportObjects::mention_controllers() const {
  if (guarded_roots_.empty()) return;
  cli::note("This import needs stopped controllers. " + std::string(kube::kHowToStopControllers));
}

Status ImportObjects::write(const Prepare& prepare) {
  for (const std::string_view root : guarded_roots_)
    TRY(target_.check_controllers_are_stopped(root));
  for (const std::vector<std::size_t>& step : dependencies_.steps()) {
    std::vector<client::PutRequest> batch;
    std::size_t bytes = 0;
    for (const std::size_t number : step) {
      const auto& [key, held] = *planned_[number];
      TRY_ASSIGN(std::string value, values_.read(held.value));
      batch.push_back({.key = key, .value = std::move(value), .lease = held.lease});
      bytes += held.value.size;
      if (number != step.back() && batch.size() < kObjectsPerBatch && bytes < kObjectBytesPerBatch)
        continue;
      TRY(write_batch(std::exchange(batch, {}), prepare));
      bytes = 0;
    }
  }
  return {};
}

Status ImportObjects::write_batch(std::vector<client::PutRequest> requests,
                                  const Prepare& prepare) {
  const auto request_of = [&](std::size_t i) -> client::SizedRequest<client::TxnRequest> {
    client::TxnRequest write;
    target_.guard(write, objects_.at(requests[i].key).root);
    const std::size_t bytes = requests[i].key.size() + requests[i].value.size();
    write.success.emplace_back().request_put = std::move(requests[i]);
    return {std::move(write), bytes};
  };
  bool is_whole = true;
  const auto note = [&](const client::TxnResponse& one) { is_whole = is_whole && one.succeeded; };
  client::Result<void> sent = prepare(requests);
  if (sent) sent = client::call_all<client::TxnRequest>(client_, requests.size(), request_of, note);
  if (!sent) return fail(Errc::kIo, sent.error().text());
  return is_whole ? Status() : fail(kube::controllers_have_started());
}

}  // namespace etcd::ctl
