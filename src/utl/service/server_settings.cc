#include "utl/service/server_settings.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <functional>
#include <utility>

#include "base/url.h"
#include "base/whole_number.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "config/default_host.h"
#include "config/load_config.h"
#include "config/old_flags.h"
#include "config/static_pod.h"
#include "datadir/paths.h"
#include "s3/target.h"
#include "utl/service/flags_file.h"
#include "utl/service/running_server.h"
#include "utl/service/server_command.h"
#include "utl/service/service_unit.h"
#include "utl/service/settings_text.h"
#include "utl/service/variables_file.h"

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
  std::optional<std::string> config_file_text = {};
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

std::function<Result<std::string>(const std::string&)> locator(std::string root,
                                                               std::string folder) {
  return [root = std::move(root),
          folder = std::move(folder)](const std::string& path) -> Result<std::string> {
    if (path.starts_with('/')) return root + path;
    if (folder.starts_with('/')) return root + base::join_path(folder, path);
    return fail(Errc::kInvalid, path + " is relative to " + folder);
  };
}

Result<ServerLaunch> launch_of_process(const std::vector<int>& ids) {
  if (ids.empty()) return fail(Errc::kInvalid, "no member of etcd runs on this host");
  if (ids.size() > 1) {
    std::string choices;
    for (const int id : ids) choices += " process:" + std::to_string(id);
    return fail(Errc::kInvalid, "several members run on this host; choose one of" + choices);
  }
  TRY_ASSIGN(ServerProcess process, read_server_process(ids.front()));
  return ServerLaunch{.args = std::move(process.args),
                      .environment = std::move(process.environment),
                      .is_complete = true,
                      .locate = locator(process.root, process.working_folder)};
}

// The unit's files come first: they say how the server will start next time.
Result<ServerLaunch> launch_of_unit(const std::string& name, const HostFacts& host) {
  const bool asks_system = host.asks_system && name.find('/') == std::string::npos;
  auto unit =
      read_service_unit(host.files, name, host.name,
                        asks_system ? ask_systemd_for_files(name) : std::vector<std::string>());
  const Status understood = unit ? unwrap_server_command(host.files, *unit) : fail(unit.error());
  if (understood) {
    return ServerLaunch{std::move(unit->args), as_environment(unit->variables), unit->user, true,
                        locator("", unit->working_folder)};
  }
  if (understood.error().code != Errc::kInvalid) return fail(understood.error());
  const std::vector<int> running = asks_system ? find_server_processes(name) : std::vector<int>();
  if (!running.empty()) return launch_of_process(running);
  return fail(Errc::kInvalid, understood.error().detail +
                                  "; name the file with the server's settings instead, or the "
                                  "word process while the server runs");
}

// A unit may pass such a variable on as arguments, as Debian's does.
Status check_no_flags_in(const Variables& variables) {
  for (const auto& [name, value] : variables) {
    if (!value.starts_with('-') ||
        !(name.ends_with("ARGS") || name.find("OPT") != std::string::npos))
      continue;
    return fail(Errc::kInvalid, name + " has flags, which only the unit passes on; name the unit");
  }
  return {};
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
  if (source == "process") return launch_of_process(find_server_processes());
  if (const std::string prefix = "process:"; source.starts_with(prefix))
    return launch_of_process({base::whole_number<int>(source.substr(prefix.size())).value_or(0)});
  ServerLaunch launch = partial_launch(host.files);
  if (source == "environment") {
    launch.environment = host.environment;
    return launch;
  }
  TRY_ASSIGN(const std::string text, read_settings_text(host.files, source));
  if (begins_with_flag(text)) {
    TRY_ASSIGN(const std::vector<std::string> flags, read_flags_file(text));
    launch.args.insert(launch.args.end(), flags.begin(), flags.end());
    return launch;
  }
  if (begins_with_assignment(text)) {
    Variables variables;
    TRY(read_variables(text, VariablesSyntax::kShell, variables));
    TRY(check_no_flags_in(variables));
    launch.environment = as_environment(variables);
    return launch;
  }
  TRY_ASSIGN(const auto pod, config::read_static_pod(text));
  if (pod && pod->args.front().substr(pod->args.front().rfind('/') + 1) != "etcd")
    return fail(Errc::kInvalid, "it starts " + pod->args.front() + ", not etcd's own program");
  if (pod) return launch_of_pod(*pod);
  launch.args.push_back("--config-file=" + source);
  launch.config_file_text = text;
  return launch;
}

// Replaces the path of the configuration file by the one under which this process finds it.
Status locate_config_file(ServerLaunch& launch) {
  const auto locate_after = [&](std::string& word, std::size_t prefix) -> Status {
    if (word.size() == prefix) return {};
    TRY_ASSIGN(const std::string path, launch.locate(word.substr(prefix)));
    word = word.substr(0, prefix) + path;
    return {};
  };
  for (std::size_t i = 1; i < launch.args.size(); ++i) {
    std::string& word = launch.args[i];
    const std::string name = word.substr(0, word.find('='));
    if (name != "--config-file" && name != "-config-file") continue;
    if (name != word) TRY(locate_after(word, name.size() + 1));
    if (name == word && i + 1 < launch.args.size()) TRY(locate_after(launch.args[i + 1], 0));
  }
  constexpr std::string_view kVariable = "ETCD_CONFIG_FILE=";
  for (std::string& variable : launch.environment) {
    if (variable.starts_with(kVariable)) TRY(locate_after(variable, kVariable.size()));
  }
  return {};
}

// Any YAML passes as a configuration file, and any program's variables as the server's.
Status check_is_of_etcd(const config::Config& config) {
  const std::vector<std::string>& unknown = config.unknown_settings;
  for (const char* const key : {"apiVersion", "kind", "services"}) {
    if (std::ranges::count(unknown, key) > 0)
      return fail(Errc::kInvalid,
                  "it is neither a configuration file of etcd nor a pod's manifest");
  }
  const auto is_known = [&](const std::string& name) {
    return name != "config-file" && std::ranges::count(unknown, name) == 0;
  };
  if (std::ranges::any_of(config.explicitly_set, is_known)) return {};
  return fail(Errc::kInvalid, "it has no setting of etcd");
}

// The default counts only if a member is there: otherwise a setting was probably missed.
Result<std::string> data_folder_in(const config::MemberConfig& member, const ServerLaunch& launch,
                                   base::FileSystem& files) {
  if (!member.data_dir.empty()) return launch.locate(member.data_dir);
  if (!launch.is_complete) {
    return fail(Errc::kInvalid,
                "no data directory is set there (if a service sets it, use --settings-from "
                "etcd.service)");
  }
  TRY_ASSIGN(std::string folder, launch.locate(member.name + ".etcd"));
  if (files.exists(datadir::Paths(folder).member)) return folder;
  return fail(Errc::kInvalid, "no data directory is set there, and " + folder + " has no member");
}

// An advertised name may not resolve here, as outside a container, and an address on which the
// server listens may not be in its certificate.
std::vector<std::string> endpoints_of(const config::Config& config) {
  std::vector<std::string> endpoints = base::to_strings(config.cluster.advertise_client_urls);
  for (base::Url url : config.member.listen_client_urls) {
    for (const std::string_view any : {"0.0.0.0:", "[::]:"}) {
      if (url.host.starts_with(any)) url.host.replace(0, any.size(), "127.0.0.1:");
    }
    if (std::ranges::count(endpoints, url.to_string()) == 0) endpoints.push_back(url.to_string());
  }
  return endpoints;
}

// The server's gateway shows the same certificate to the server.
void take_client_files(const config::TlsConfig& tls, const ServerLaunch& launch,
                       ServerSettings& server) {
  const auto is_secure = [](const std::string& url) { return url.starts_with("https:"); };
  if (tls.trusted_ca_file.empty() || std::ranges::none_of(server.endpoints, is_secure)) return;
  const bool has_own = !tls.client_cert_file.empty();
  const auto locate = [&](const std::string& path) {
    return path.empty() ? path : launch.locate(path).value_or("");
  };
  server.ca_file = locate(tls.trusted_ca_file);
  server.cert_file = locate(has_own ? tls.client_cert_file : tls.cert_file);
  server.cert_key_file = locate(has_own ? tls.client_key_file : tls.key_file);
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
  TRY_ASSIGN(ServerLaunch launch, launch_of(source, host));
  if (launch.is_complete) TRY(locate_config_file(launch));
  TRY_ASSIGN(const config::Config config,
             config::read_config({.args = launch.args,
                                  .environment = launch.environment,
                                  .default_host = host.default_address,
                                  .config_file_text = launch.config_file_text},
                                 host.files));
  const bool is_file = !launch.is_complete && source != "environment";
  if (is_file || !config.config_file.empty()) TRY(check_is_of_etcd(config));
  const auto locate = [&](const std::string& path) -> Result<std::string> {
    return path.empty() || s3::is_s3(path) ? Result<std::string>(path) : launch.locate(path);
  };
  ServerSettings server{
      .name = config.member.name,
      .initial_cluster = config.cluster.initial_cluster,
      .has_initial_cluster = config.is_set("initial-cluster"),
      .expects_peers =
          !config.repair.join.empty() || config.cluster.initial_cluster_state == "existing",
      .peer_urls = base::join(base::to_strings(config.cluster.initial_advertise_peer_urls), ","),
      .forces_new_cluster = config.maintenance.force_new_cluster,
      .data_folder = data_folder_in(config.member, launch, host.files),
      .wal_folder = locate(config.member.wal_dir),
      .archive = locate(config.archive.to),
      .key_file = locate(config.archive.key_file),
      .user = launch.user,
      .environment = launch.environment,
      .old_flags = config::describe_old_flags(config),
      .version_limit = config.cluster.version_limit(),
      .may_drop_v2_keys = config.cluster.may_drop_v2_keys(),
      .advertised_client_urls = base::to_strings(config.cluster.advertise_client_urls),
      .endpoints = endpoints_of(config)};
  take_client_files(config.security.client, launch, server);
  return server;
}

Result<ServerSettings> read_own_server_settings(const std::string& source,
                                                base::FileSystem& files) {
  auto server = read_server_settings(
      source, {files, process_environment(), this_host_name(), config::default_host(), true});
  if (server) return server;
  return fail(Errc::kInvalid, "--settings-from " + source + ": " + describe(server.error()));
}

void note_found_member(const ServerSettings& server) {
  cli::note(cli::printable(
      "Using the settings of member " + server.name +
      (server.data_folder ? ", with the data directory " + *server.data_folder : "") + "."));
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
