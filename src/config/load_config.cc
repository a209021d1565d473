#include "config/load_config.h"

#include <unistd.h>

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <system_error>

#include "base/go_text.h"
#include "cluster/version.h"
#include "config/build_info.h"
#include "config/config_file.h"
#include "config/flags.h"
#include "config/header_trace.h"
#include "config/old_flags.h"
#include "config/secrets.h"
#include "config/validate.h"

namespace etcd::config {

namespace {

constexpr std::string_view kVersionVariable = "ETCD_VERSION=";
constexpr std::string_view kConfigFileVariable = "ETCD_CONFIG_FILE=";
constexpr std::uint64_t kMaxConfigFileBytes = 64 * 1024 * 1024;
// The other keys of SettingTexts are the names of flags.
constexpr const char* kConfigFileKey = "config file";
constexpr const char* kDefaultHostKey = "default host";

// As in `--config-file <(envsubst < etcd.yml)`: it has no size, and is read to its end.
bool is_stream(const std::string& path) {
  std::error_code error;
  const std::filesystem::file_type type = std::filesystem::status(path, error).type();
  return type == std::filesystem::file_type::fifo || type == std::filesystem::file_type::character;
}

tl::unexpected<Error> too_large(const std::string& path) {
  return fail(Errc::kInvalid, path + " is too large for a configuration file");
}

Result<std::string> read_stream(const std::string& path) {
  std::ifstream stream(path, std::ios::binary);
  std::string text;
  for (std::istreambuf_iterator<char> next(stream), end; next != end; ++next) {
    if (text.size() == kMaxConfigFileBytes) return too_large(path);
    text += *next;
  }
  return text;
}

class Loading {
 public:
  Loading(const Invocation& invocation, base::FileSystem& files, LoggerSource loggers)
      : invocation_(invocation),
        files_(files),
        flags_(loaded_.config),
        logger_(std::move(loggers.first)),
        make_logger_(std::move(loggers.make)) {}

  std::variant<Loaded, Exit> run() {
    const CommandLine line = flags_.parse({invocation_.args.begin() + 1, invocation_.args.end()});
    if (line.outcome == CommandLine::Outcome::kBad) return Exit{2, "", line.error + "\n" + usage_text() + "\n"};
    if (line.outcome == CommandLine::Outcome::kHelpAsked) return Exit{0, help_text() + "\n", usage_text() + "\n"};
    if (line.rest.empty() && config().print_version) return Exit{0, version_text(), ""};

    const Status read = line.rest.empty() ? read_all() : fail(Errc::kInvalid, base::go_quote(line.rest[0]) + " is not a valid flag");
    logger_->info("Running: ", {{"args", without_secrets(invocation_.args)}});
    if (!read.has_value()) return refuse(read.error());
    config().command_line = invocation_.args;
    config().trace_header_fields = traces_header_fields(invocation_.environment);
    use_default_host();
    use_default_data_dir();
    config().setting_texts = std::move(texts_);
    config().is_self_restart = invocation_.inherited.has_value();
    loaded_.logger = std::move(logger_);
    return std::move(loaded_);
  }

  Result<Config> read_quietly() {
    const CommandLine line = flags_.parse({invocation_.args.begin() + 1, invocation_.args.end()});
    if (line.outcome == CommandLine::Outcome::kBad) return fail(Errc::kInvalid, line.error);
    if (!line.rest.empty())
      return fail(Errc::kInvalid, base::go_quote(line.rest[0]) + " is not a valid flag");
    TRY(read_all());
    use_default_host();
    return std::move(config());
  }

 private:
  Config& config() { return loaded_.config; }

  Exit refuse(const Error& error) {
    logger_->warn("failed to verify flags", {base::LogField(error)});
    if (error.code == Errc::kNotExist && config().cluster.advertise_client_urls.empty())
      logger_->warn("advertise client URLs are not set", {base::LogField(error)});
    return Exit{refusal_code_};
  }

  Status read_all() {
    config().config_file = config_file_path();
    const Status read = config().config_file.empty() ? read_flags() : read_file();
    Duration& warn_after = config().monitoring.warning_unary_request_duration;
    if (warn_after == Duration(0)) warn_after = MonitoringConfig().warning_unary_request_duration;
    warn_of_deprecated();
    return read;
  }

  std::string config_file_path() {
    if (!config().config_file.empty()) return config().config_file;
    for (const std::string& variable : invocation_.environment) {
      if (variable.starts_with(kConfigFileVariable)) return variable.substr(kConfigFileVariable.size());
    }
    return "";
  }

  Status read_flags() {
    std::vector<std::string> environment = invocation_.environment;
    take_out_version(environment);
    const std::set<std::string> on_command_line = config().explicitly_set;
    TRY(flags_.read_environment(environment, *logger_));
    if (invocation_.inherited) {
      TRY(flags_.set_again(texts_));
    } else if (const std::string& folder = config().lifecycle.flags_dir; !folder.empty()) {
      TRY_ASSIGN(texts_, flags_.read_folder(files_, folder, on_command_line, *logger_));
    }
    raise_to_minimum("raft-read-timeout", config().member.raft_read_timeout);
    raise_to_minimum("raft-write-timeout", config().member.raft_write_timeout);
    drop_overridden_defaults();
    if (config().discovery.fallback == "proxy") {
      return fail(Errc::kInvalid, "v2 proxy is deprecated, and --discovery-fallback can't be configured as \"proxy\"");
    }
    return set_up_and_validate();
  }

  // A path on the command line is dropped with all else that was read there: the file says everything.
  Status read_file() {
    const std::string path = config().config_file;
    const Texts ignored = settings_beside_file();
    config() = Config();
    config().config_file = path;
    if (invocation_.config_file_text) {
      texts_[kConfigFileKey] = *invocation_.config_file_text;
    } else if (!invocation_.inherited) {
      TRY_ASSIGN(texts_[kConfigFileKey], read_settings_file(files_, path));
    }
    Status valid = read_config_file(texts_[kConfigFileKey], config());
    if (valid) valid = read_cluster_version_variable();
    if (valid) valid = set_up_and_validate();
    for (const std::string& setting : config().unknown_settings) {
      logger_->warn("unrecognized setting in the configuration file",
                    {{"path", path}, {"setting", setting}});
    }
    TRY(valid);
    logger_->info(
        "loaded server configuration, other configuration command line flags and environment variables will be ignored if provided",
        {{"path", path}});
    if (!ignored.empty()) {
      logger_->warn("ignoring settings that are not in the configuration file",
                    {{"path", path}, {"settings", ignored}});
    }
    return {};
  }

  // Returns the names of the flags and variables that have no effect beside a configuration file.
  Texts settings_beside_file() {
    Texts names;
    for (const Flag& flag : flags_.all()) {
      if (flag.name == "config-file") continue;
      const std::string variable = environment_name(flag.name);
      const auto sets_it = [&](const std::string& one) { return one.starts_with(variable + "="); };
      if (config().is_set(std::string(flag.name))) names.push_back("--" + std::string(flag.name));
      if (flag.name != "cluster-version" && std::ranges::any_of(invocation_.environment, sets_it))
        names.push_back(variable);
    }
    return names;
  }

  // To ignore it, like all other variables, would close the way back to the old program.
  Status read_cluster_version_variable() {
    if (config().is_set("cluster-version")) return {};
    std::vector<std::string> variable = invocation_.environment;
    std::erase_if(variable,
                  [](const auto& one) { return !one.starts_with("ETCD_CLUSTER_VERSION="); });
    return flags_.read_environment(variable, *logger_);
  }

  Status set_up_and_validate() {
    TRY(take_old_flags(config()));
    // etcd panics at a level that is none, which looks like any value that a flag can't have.
    refusal_code_ = parse_log_level(config().logging.level) ? 1 : 2;
    if (make_logger_) {
      TRY_ASSIGN(logger_, make_logger_(config().logging));
    }
    for (const std::string& text : describe_old_flags(config()))
      logger_->warn("a flag of an older etcd is set", {{"flag", text}});
    return validate(config(), *logger_);
  }

  // ETCD_VERSION would be taken for --version.
  void take_out_version(std::vector<std::string>& environment) {
    const auto at = std::find_if(environment.begin(), environment.end(), [](const std::string& v) { return v.starts_with(kVersionVariable); });
    if (at == environment.end()) return;
    const std::string value = at->substr(kVersionVariable.size());
    environment.erase(at);
    if (!value.empty()) logger_->warn("cannot set special environment variable", {{"key", "ETCD_VERSION"}, {"value", value}});
  }

  void raise_to_minimum(std::string_view flag, Duration& timeout) {
    constexpr Duration kMinimum = std::chrono::seconds(5);
    if (timeout >= kMinimum) return;
    timeout = kMinimum;
    logger_->info(std::string(flag) + " increased to minimum value: " + base::format_duration(kMinimum));
  }

  void drop_overridden_defaults() {
    if (config().is_set("listen-client-urls") && !config().is_set("advertise-client-urls")) config().cluster.advertise_client_urls.clear();
    const DiscoveryConfig& discovery = config().discovery;
    const bool discovers = !discovery.srv.empty() || !discovery.srv_name.empty() || !discovery.endpoints.empty();
    if (discovers && !config().is_set("initial-cluster")) config().cluster.initial_cluster.clear();
  }

  void warn_of_deprecated() {
    if (config().is_set("max-snapshots")) {
      logger_->warn("--max-snapshots is deprecated in 3.6 and will be decommissioned in 3.8.");
    }
    if (config().is_set("v2-deprecation")) {
      logger_->warn("--v2-deprecation is deprecated and scheduled for removal in v3.8. The default value is enforced, ignoring user input.");
    }
  }

  // The machine's routes may have changed before a self-restart.
  Result<std::string> default_host() {
    if (!invocation_.inherited && invocation_.default_host)
      texts_[kDefaultHostKey] = *invocation_.default_host;
    if (texts_.contains(kDefaultHostKey)) return texts_[kDefaultHostKey];
    if (!invocation_.default_host) return invocation_.default_host;
    return fail(Errc::kNotExist, "there was none before the restart");
  }

  // A member that listens on 0.0.0.0 and advertises the default would advertise localhost.
  void use_default_host() {
    ClusterConfig& cluster = config().cluster;
    const Result<std::string> host = default_host();
    bool used = false;
    if (host.has_value()) used = advertise_host(*host, config().member.listen_peer_urls, cluster.initial_advertise_peer_urls, "2380");
    if (config().member.name != MemberConfig().name && cluster.initial_cluster == ClusterConfig().initial_cluster) {
      cluster.initial_cluster = initial_cluster_of(config().member.name, cluster.initial_advertise_peer_urls);
    }
    if (host.has_value()) used |= advertise_host(*host, config().member.listen_client_urls, cluster.advertise_client_urls, "2379");
    if (used) logger_->info("detected default host for advertise", {{"host", *host}});
    if (!host.has_value()) logger_->info("failed to detect default host", {base::LogField(host.error())});
  }

  static bool advertise_host(const std::string& host, const Urls& listened, Urls& advertised, const std::string& default_port) {
    const auto place = base::split_host_port(listened.front().host);
    const bool everywhere = place.has_value() && place->host == "0.0.0.0";
    const bool is_default = advertised.size() == 1 && advertised[0].to_string() == "http://localhost:" + default_port;
    if (!everywhere || !is_default) return false;
    advertised[0].host = host + ":" + place->port;
    return true;
  }

  void use_default_data_dir() {
    if (!config().member.data_dir.empty()) return;
    config().member.data_dir = config().member.name + ".etcd";
    logger_->warn("'data-dir' was empty; using default", {{"data-dir", config().member.data_dir}});
  }

  const Invocation& invocation_;
  base::FileSystem& files_;
  SettingTexts texts_ = invocation_.inherited.value_or(SettingTexts());
  Loaded loaded_;
  FlagSet flags_;
  std::unique_ptr<base::Logger> logger_;
  decltype(LoggerSource::make) make_logger_;
  int refusal_code_ = 1;
};

}  // namespace

std::variant<Loaded, Exit> load_config(const Invocation& invocation, base::FileSystem& files,
                                       LoggerSource loggers) {
  return Loading(invocation, files, std::move(loggers)).run();
}

Result<std::string> read_settings_file(base::FileSystem& files, const std::string& path) {
  if (is_stream(path)) return read_stream(path);
  TRY_ASSIGN(const auto file, files.open(path, base::OpenMode::kRead));
  TRY_ASSIGN(const std::uint64_t size, file->size());
  if (size > kMaxConfigFileBytes) return too_large(path);
  std::string text(size, '\0');
  TRY_ASSIGN(const std::size_t got, file->pread(0, text.data(), text.size()));
  text.resize(got);
  return text;
}

Result<Config> read_config(const Invocation& invocation, base::FileSystem& files) {
  auto quiet =
      std::make_unique<base::Logger>(base::fd_log_sink(STDERR_FILENO), base::LogLevel::kFatal,
                                     base::LogFormat::kConsole, base::system_clock());
  return Loading(invocation, files, {std::move(quiet)}).read_quietly();
}

std::string version_text() {
  return "etcd Version: " + cluster::to_string(cluster::kServerVersion) + "\nGit SHA: " + std::string(git_sha()) + "\nGo Version: " + std::string(kToolchain) +
         "\nGo OS/Arch: " + std::string(kOs) + "/" + std::string(kArch) +
         "\netcd++ Version: " + std::string(product_version()) + "\n";
}

}  // namespace etcd::config
