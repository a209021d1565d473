// EndpointChoice: picks the endpoint for the gateway's next connection.
//
// It picks among the active endpoints with the best priority, in proportion to their weights
// (RFC 2782). Endpoints without weights are picked round-robin. Pure: randomness is an input.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "base/rng.h"

namespace etcd::proxy {

struct Endpoint {
  std::string address = {};    // "host:port"
  std::uint16_t priority = 0;  // Lower numbers are preferred.
  std::uint16_t weight = 0;
  bool is_active = true;
};

class EndpointChoice {
 public:
  EndpointChoice(std::vector<Endpoint> endpoints, base::Rng rng)
      : endpoints_(std::move(endpoints)), rng_(rng) {}

  // Returns an index into endpoints(), or nothing if no endpoint is active.
  std::optional<std::size_t> next();
  void set_active(std::size_t endpoint, bool is_active) {
    endpoints_[endpoint].is_active = is_active;
  }
  const std::vector<Endpoint>& endpoints() const { return endpoints_; }

 private:
  std::vector<std::size_t> best() const;

  std::vector<Endpoint> endpoints_;
  base::Rng rng_;
  std::size_t round_robin_ = 0;
};

}  // namespace etcd::proxy
