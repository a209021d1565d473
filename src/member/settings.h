// The types of config/ that most files of this module and of the server name.
#pragma once

#include "config/config.h"

namespace etcd::member {

using config::ClusterConfig;
using config::Config;
using config::DiscoveryConfig;
using config::Duration;
using config::LifecycleConfig;
using config::MaintenanceConfig;
using config::MemberConfig;
using config::MonitoringConfig;
using config::SecurityConfig;
using config::Texts;
using config::TlsConfig;
using config::Url;
using config::Urls;

}  // namespace etcd::member
