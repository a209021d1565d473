#include "server/logging.h"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <optional>

#include "base/go_text.h"
#include "base/url.h"
#include "config/validate.h"
#include "member/rotating_log.h"
#include "server/journal_log.h"
#include "server/queued_log.h"

namespace etcd::server {

namespace {

constexpr std::string_view kDefault = "default";
constexpr std::string_view kStandardError = "stderr";
constexpr std::string_view kStandardOutput = "stdout";
constexpr std::string_view kJournal = "systemd/journal";

// A file that others may append to or truncate meanwhile, as logrotate's copytruncate does.
class AppendedFile : public base::LogSink {
 public:
  static Result<std::shared_ptr<base::LogSink>> open(const std::string& path) {
    const int descriptor = ::open(path.c_str(), O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0666);
    if (descriptor < 0) {
      return etcd::fail(Errc::kIo, "open sink " + base::go_quote(path) + ": open " + path + ": " +
                                       base::error_text(errno));
    }
    return std::shared_ptr<base::LogSink>(new AppendedFile(descriptor));
  }
  ~AppendedFile() override { ::close(descriptor_); }
  AppendedFile(const AppendedFile&) = delete;
  AppendedFile& operator=(const AppendedFile&) = delete;

  void write(std::string_view line) override { sink_->write(line); }

 private:
  explicit AppendedFile(int descriptor) : descriptor_(descriptor), sink_(base::fd_log_sink(descriptor)) {}

  const int descriptor_;
  const std::shared_ptr<base::LogSink> sink_;
};

class Tee : public base::LogSink {
 public:
  explicit Tee(std::vector<std::shared_ptr<base::LogSink>> sinks) : sinks_(std::move(sinks)) {}
  void write(std::string_view line) override {
    for (const auto& sink : sinks_) sink->write(line);
  }

 private:
  const std::vector<std::shared_ptr<base::LogSink>> sinks_;
};

Result<base::LogFormat> parse_format(const std::string& text) {
  if (text == "json" || text.empty()) return base::LogFormat::kJson;
  if (text == "console") return base::LogFormat::kConsole;
  return fail(Errc::kInvalid, "unknown log format: " + text + ", supported values json, console");
}

bool is_console(std::string_view output) {
  return output == kDefault || output == kStandardError || output == kStandardOutput;
}

Status check_rotation(const std::set<std::string>& outputs) {
  std::size_t paths = 0;
  for (const std::string& output : outputs) paths += is_console(output) ? 0 : 1;
  if (paths > 1 || (outputs.size() == 1 && paths == 0)) {
    return fail(Errc::kInvalid, "--log-outputs requires a single file path when --log-rotate-config-json is defined");
  }
  return {};
}

// A file may be named by a URL, as zap allows: file:///var/log/etcd.log.
Result<std::string> path_of(const std::string& output) {
  if (!output.starts_with("file://")) return output;
  TRY_ASSIGN(const base::Url url, base::Url::parse(output));
  if (url.host.empty() || url.host == "localhost") return url.path;
  return fail(Errc::kInvalid, "open sink " + base::go_quote(output) +
                                  ": file URLs must leave host empty or use localhost");
}

Result<std::shared_ptr<base::LogSink>> open_output(
    const std::string& output, const std::optional<member::RotationLimits>& rotation,
    const LogWorld& world) {
  if (output == kDefault || output == kStandardError) return world.standard_error;
  if (output == kStandardOutput) return world.standard_output;
  TRY_ASSIGN(const std::string path, path_of(output));
  if (!rotation) return AppendedFile::open(path);
  TRY_ASSIGN(std::shared_ptr<base::LogSink> log,
             member::RotatingLog::open(path, *rotation, world.files, world.clock));
  return log;
}

std::shared_ptr<base::LogSink> queued(const std::shared_ptr<base::LogSink>& output,
                                      base::LogFormat format, const LogWorld& world) {
  return world.queues == nullptr ? output : world.queues->queue_for(output, format);
}

std::unique_ptr<base::Logger> logger_for(std::shared_ptr<base::LogSink> sink, base::LogLevel level,
                                         base::LogFormat format, const LogWorld& world) {
  auto logger = std::make_unique<base::Logger>(std::move(sink), level, format, world.clock);
  if (world.queues != nullptr) logger->on_fatal([queues = world.queues] { queues->flush(); });
  return logger;
}

Result<std::shared_ptr<base::LogSink>> open_outputs(const config::LoggingConfig& config,
                                                    base::LogFormat format, const LogWorld& world) {
  const std::set<std::string>& outputs = config.outputs;
  if (outputs.size() > 1 && outputs.count(std::string(kDefault)) != 0) {
    return fail(Errc::kInvalid, "multi logoutput for \"default\" is not supported yet");
  }
  std::optional<member::RotationLimits> rotation;
  if (config.enable_rotation) {
    TRY(check_rotation(outputs));
    TRY_ASSIGN(rotation, member::RotationLimits::parse(config.rotation_config_json));
  }
  if (outputs.count(std::string(kJournal)) != 0) {
    if (outputs.size() > 1) return fail(Errc::kInvalid, "running with systemd/journal but other '--log-outputs' values are configured too");
    TRY_ASSIGN(std::shared_ptr<base::LogSink> journal, JournalLog::open(world.standard_error));
    return queued(journal, format, world);
  }
  std::vector<std::shared_ptr<base::LogSink>> sinks;
  for (const std::string& output : outputs) {
    if (output == "/dev/null") return std::shared_ptr<base::LogSink>(std::make_shared<Tee>(std::vector<std::shared_ptr<base::LogSink>>()));
    TRY_ASSIGN(std::shared_ptr<base::LogSink> sink, open_output(output, rotation, world));
    sinks.push_back(queued(sink, format, world));
  }
  if (sinks.empty()) return queued(world.standard_error, format, world);
  return std::shared_ptr<base::LogSink>(std::make_shared<Tee>(std::move(sinks)));
}

}  // namespace

Result<std::unique_ptr<base::Logger>> make_logger(const config::LoggingConfig& config,
                                                  const LogWorld& world) {
  if (config.logger != "zap" && config.logger != "capnslog")
    return fail(Errc::kInvalid, "unknown logger option " + base::go_quote(config.logger));
  const auto level = etcd::config::parse_log_level(config.level);
  if (!level) return fail(Errc::kInvalid, "unrecognized level: " + base::go_quote(config.level));
  TRY_ASSIGN(const base::LogFormat format, parse_format(config.format));
  TRY_ASSIGN(std::shared_ptr<base::LogSink> sink, open_outputs(config, format, world));
  auto logger = logger_for(std::move(sink), *level, format, world);
  logger->thin_out();
  return logger;
}

std::unique_ptr<base::Logger> make_default_logger(const LogWorld& world) {
  const base::LogFormat format = base::LogFormat::kJson;
  return logger_for(queued(world.standard_error, format, world), base::LogLevel::kInfo, format,
                    world);
}

std::variant<config::Loaded, config::Exit> load_config(const config::Invocation& invocation,
                                                       const LogWorld& world) {
  const auto make = [&](const config::LoggingConfig& config) { return make_logger(config, world); };
  return config::load_config(invocation, world.files, {make_default_logger(world), make});
}

}  // namespace etcd::server
