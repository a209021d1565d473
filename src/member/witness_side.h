// What a member's process does for --witness: the storage, the page for the partner, the stop.
#pragma once

#include <string>

#include "base/file.h"
#include "base/result.h"
#include "member/settings.h"
#include "policy/managed_node.h"
#include "rpc/http.h"

namespace etcd::member {

// Makes no request. Errors: kInvalid.
Result<policy::WitnessOptions> witness_options(const Config& config);

// The value of peer::kProcessField. It is empty without --witness.
std::string draw_process_name(const Config& config);

// With --force-new-cluster, a member that has had a witness must win its ticket first.
Status check_forced_start(const Config& config, base::FileSystem& files);

// Passes other requests to `others`. `managed` must outlive the handler.
rpc::HttpHandler with_witness_page(policy::ManagedNode& managed, rpc::HttpHandler others);

// Gives a partner that has just returned some seconds to pair, so that it can continue alone.
void pair_before_stop(policy::ManagedNode& managed);

}  // namespace etcd::member
