#include "utl/server_settings.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <functional>
#include <utility>

#include "base/url.h"
#include "config/default_host.h"
#include "config/load_config.h"
#include "config/old_flags.h"
#include "config/static_pod.h"
#include "s3/target.h"
#include "utl/service_unit.h"
#include "utl/settings_text.h"
#include "utl/variables_file.h"

namespace etcd::utl {

namespace {

// How the server's process is started.
struct ServerLaunch {
  std::vector<std::string> args = {"etcd"};
  std::vector<std::string> environment = {};
  std::string user = {};
  bool is_complete = false;  // false: whatever starts the server may add settings
  // Turns a path of the server into a path for this process.
  std::function<Result<std::string>(const std::string&)> locate = {};
};

std::vector<std::string> as_environment(const Variables& variables) {
  std::vector<std::string> environment;
  environment.reserve(variables.size());
  for (const auto& [name, value] : variables) environment.emplace_back(name + "=").append(value);
  return environment;
}

// The server's working directory is unknown, so a relative path must at least lead somewhere.
ServerLaunch partial_launch(base::FileSystem& files) {
  return {.locate = [&files](const std::string& path) -> Result<std::string> {
    if (path.find_first_of("$`~") != std::string::npos && !files.exists(path))
      return fail(Errc::kInvalid, "only a shell can resolve " + path);
    if (path.starts_with('/') || files.exists(path)) return path;
    return fail(Errc::kInvalid, path + " is relative, and is not in the current directory");
  }};
}

Result<ServerLaunch> launch_of_unit(const std::string& name, const HostFacts& host) {
  TRY_ASSIGN(ServiceUnit unit, read_service_unit(host.files, name, host.name));
  const auto locate = [folder =
                           unit.working_folder](const std::string& path) -> Result<std::string> {
    if (path.starts_with('/')) return path;
    if (folder.starts_with('/')) return base::join_path(folder, path);
    return fail(Errc::kInvalid, path + " is relative to " + folder);
  };
  return ServerLaunch{std::move(unit.args), as_environment(unit.variables), unit.user, true,
                      locate};
}

ServerLaunch launch_of_pod(const config::StaticPod& pod) {
  const auto locate = [pod](const std::string& path) -> Result<std::string> {
    if (const auto found = pod.on_host(path)) return *found;
    return fail(Errc::kInvalid, path + " is not on a hostPath volume of the pod");
  };
  return {.args = pod.args, .environment = pod.environment, .is_complete = true, .locate = locate};
}

Result<ServerLaunch> launch_of(const std::string& source, const HostFacts& host) {
  if (source.ends_with(".service")) return launch_of_unit(source, host);
  ServerLaunch launch = partial_launch(host.files);
  if (source == "environment") {
    launch.environment = host.environment;
    return launch;
  }
  TRY_ASSIGN(const std::string text, read_settings_text(host.files, source));
  if (begins_with_assignment(text)) {
    Variables variables;
    TRY(read_variables(text, VariablesSyntax::kShell, variables));
    launch.environment = as_environment(variables);
    return launch;
  }
  TRY_ASSIGN(const auto pod, config::read_static_pod(text));
  if (pod) return launch_of_pod(*pod);
  launch.args.push_back("--config-file=" + source);
  return launch;
}

Result<config::Config> config_of(const ServerLaunch& launch, const HostFacts& host) {
  const std::string& program = launch.args.front();
  if (!program.substr(program.rfind('/') + 1).starts_with("etcd")) {
    return fail(Errc::kInvalid, "it starts " + program +
                                    ", not etcd; name the file with the server's settings instead");
  }
  TRY_ASSIGN(
      config::Config config,
      config::read_config({launch.args, launch.environment, host.default_address}, host.files));
  if (launch.is_complete && !config.config_file.empty() &&
      launch.locate(config.config_file).value_or("") != config.config_file)
    return fail(Errc::kInvalid, "the server finds " + config.config_file + " in another place");
  return config;
}

Result<std::string> data_folder_in(const config::MemberConfig& member, const ServerLaunch& launch) {
  if (!member.data_dir.empty()) return launch.locate(member.data_dir);
  if (launch.is_complete) return launch.locate(member.name + ".etcd");
  return fail(Errc::kInvalid,
              "no data directory is set there (if a service sets it, use --settings-from "
              "etcd.service)");
}

std::vector<std::string> process_environment() {
  std::vector<std::string> environment;
  for (char** variable = environ; *variable != nullptr; ++variable)
    environment.emplace_back(*variable);
  return environment;
}

std::string this_host_name() {
  std::array<char, 256> name{};
  (void)::gethostname(name.data(), name.size() - 1);
  return name.data();
}

}  // namespace

Result<ServerSettings> read_server_settings(const std::string& source, const HostFacts& host) {
  TRY_ASSIGN(const ServerLaunch launch, launch_of(source, host));
  TRY_ASSIGN(const config::Config config, config_of(launch, host));
  const auto locate = [&](const std::string& path) -> Result<std::string> {
    return path.empty() || s3::is_s3(path) ? Result<std::string>(path) : launch.locate(path);
  };
  return ServerSettings{
      .name = config.member.name,
      .initial_cluster = config.cluster.initial_cluster,
      .has_initial_cluster = config.is_set("initial-cluster"),
      .expects_peers =
          !config.repair.join.empty() || config.cluster.initial_cluster_state == "existing",
      .peer_urls = base::join(base::to_strings(config.cluster.initial_advertise_peer_urls), ","),
      .forces_new_cluster = config.maintenance.force_new_cluster,
      .data_folder = data_folder_in(config.member, launch),
      .wal_folder = locate(config.member.wal_dir),
      .archive = locate(config.archive.to),
      .key_file = locate(config.archive.key_file),
      .user = launch.user,
      .environment = launch.environment,
      .old_flags = config::describe_old_flags(config),
      .version_limit = config.cluster.version_limit(),
      .may_drop_v2_keys = config.cluster.may_drop_v2_keys()};
}

Result<ServerSettings> read_own_server_settings(const std::string& source,
                                                base::FileSystem& files) {
  auto server = read_server_settings(
      source, {files, process_environment(), this_host_name(), config::default_host()});
  if (server) return server;
  return fail(Errc::kInvalid, "--settings-from " + source + ": " + describe(server.error()));
}

Status complete_path(std::string& flag, const Result<std::string>& setting,
                     const std::string& flag_name) {
  if (!flag.empty()) return {};
  if (!setting) {
    return fail(Errc::kInvalid,
                "--settings-from: " + setting.error().detail + "; give " + flag_name);
  }
  flag = *setting;
  return {};
}

void adopt_storage_variables(const ServerSettings& server) {
  const auto name_of = [](const std::string& one) { return one.substr(0, one.find('=')); };
  const auto is_of_aws = [](const std::string& one) { return one.starts_with("AWS_"); };
  if (std::ranges::any_of(server.environment, is_of_aws)) {
    for (const std::string& variable : process_environment()) {
      if (is_of_aws(variable)) (void)::unsetenv(name_of(variable).c_str());
    }
  }
  for (const std::string& variable : server.environment) {
    const bool is_of_proxy = base::lower_case(name_of(variable)).ends_with("_proxy");
    if (!is_of_aws(variable) && !variable.starts_with("SSL_CERT_") && !is_of_proxy) continue;
    (void)::setenv(name_of(variable).c_str(), variable.substr(variable.find('=') + 1).c_str(), 0);
  }
}

}  // namespace etcd::utl
