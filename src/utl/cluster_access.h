// ClusterAccess: the flags and defaults with which a command of etcdutl reaches a running cluster.
#pragma once

#include <chrono>
#include <memory>

#include "reach/connector.h"
#include "utl/service/server_settings.h"

namespace etcd::utl {

struct ClusterAccess {
  reach::Flags flags = {.endpoints = {}, .command_timeout = std::chrono::seconds(30)};
  reach::Defaults defaults = {.endpoints = reach::Flags().endpoints, .needs_password = true};

  // Takes the endpoints and certificates of --settings-from as the defaults.
  void use_defaults_of(const ServerSettings& server) {
    defaults.endpoints = server.endpoints;
    defaults.tls = {.cert = server.cert_file, .key = server.cert_key_file, .ca = server.ca_file};
  }

  // Reads the variables. This object must outlive the result.
  reach::Answer<std::unique_ptr<reach::Connector>> open() {
    std::vector<cli::Flag> table = reach::table_of(flags);
    reach::read_variables(flags, table);
    auto connector = std::make_unique<reach::Connector>(flags, defaults);
    TRY(connector->prepare());
    return connector;
  }
};

}  // namespace etcd::utl
