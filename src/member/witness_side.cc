#include "member/witness_side.h"

#include <chrono>
#include <memory>
#include <system_error>
#include <thread>
#include <utility>

#include "base/random_number.h"
#include "member/threads.h"
#include "policy/witness/recovery.h"
#include "policy/witness/witness.h"
#include "s3/bucket_tickets.h"

namespace etcd::member {

namespace {

constexpr std::chrono::seconds kMaxWaitForPairing{5};
constexpr std::chrono::milliseconds kPairingPollInterval{10};

void run_on_own_thread(std::function<void()> work, std::function<void()> deliver) {
  start_detached_thread("witness", Share::kWhole,
                        [work = std::move(work), deliver = std::move(deliver)] {
                          work();
                          deliver();
                        });
}

policy::WitnessAccess storage_access() {
  return {s3::open_tickets, run_on_own_thread};
}

}  // namespace

Result<policy::WitnessOptions> witness_options(const Config& config) {
  const std::string& location = config.cluster.witness;
  if (location.empty()) return policy::WitnessOptions{.access = storage_access()};
  auto store = s3::open_tickets(location);
  if (!store) return fail(Errc::kInvalid, "--witness: " + describe(store.error()));
  return policy::WitnessOptions{location, std::move(*store), storage_access(), base::random_number};
}

std::string draw_process_name(const Config& config) {
  return config.cluster.witness.empty() ? "" : ticket::draw_name(base::random_number);
}

Status check_forced_start(const Config& config, base::FileSystem& files) {
  if (!config.maintenance.force_new_cluster) return {};
  return policy::win_before_forcing(files, config.member.data_dir, config.cluster.witness,
                                    storage_access());
}

rpc::HttpHandler with_witness_page(policy::ManagedNode& managed, rpc::HttpHandler others) {
  policy::Witness* const witness = managed.witness();
  if (witness == nullptr) return others;
  return [witness, others = std::move(others)](rpc::HttpRequest request,
                                               rpc::HttpResponder responder) {
    if (request.path != policy::kWitnessPath)
      return others(std::move(request), std::move(responder));
    if (request.method != "POST")
      return std::move(responder).respond(rpc::method_not_allowed("POST"));
    witness->serve(
        std::string(request.body.view()), [responder = std::make_shared<rpc::HttpResponder>(
                                               std::move(responder))](node::PeerResponse response) {
          std::move(*responder)
              .respond({.status = response.status, .body = base::Rope(std::move(response.body))});
        });
  };
}

void pair_before_stop(policy::ManagedNode& managed) {
  policy::Witness* const witness = managed.witness();
  if (witness == nullptr) return;
  witness->prepare_to_stop();
  const auto deadline = std::chrono::steady_clock::now() + kMaxWaitForPairing;
  while (witness->status().may_pair_soon && std::chrono::steady_clock::now() < deadline)
    std::this_thread::sleep_for(kPairingPollInterval);
}

}  // namespace etcd::member
