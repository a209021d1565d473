#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdio>
#include <filesystem>
#include <memory>
#include <optional>
#include <tuple>

#include "base/clock.h"
#include "base/go_text.h"
#include "base/log.h"
#include "cli/end_by_signal.h"
#include "cli/terminal.h"
#include "ctl/commands.h"
#include "ctl/interrupts.h"
#include "ctl/maintenance/every_endpoint.h"
#include "ctl/maintenance/offline_commands.h"
#include "ctl/maintenance/snapshot_file.h"
#include "rpc/loop.h"

namespace etcd::ctl {

namespace {

tl::unexpected<cli::Failure> interrupted(const std::string& text) {
  return cli::failed(cli::kExitInterrupted, text);
}

// Interrupts the loop if the server sends nothing for two minutes.
class SilenceLimit {
 public:
  explicit SilenceLimit(client::EventLoop& loop) : loop_(loop), timer_([this] { end(); }) {
    heard();
  }

  void heard() {
    loop_.inner().timers().start(timer_, loop_.inner().clock().monotonic_ns() + kLongest.count());
  }
  bool is_over() const { return is_over_; }

 private:
  static constexpr std::chrono::nanoseconds kLongest = std::chrono::minutes(2);

  void end() {
    is_over_ = true;
    loop_.interrupt();
  }

  client::EventLoop& loop_;
  rpc::Timer timer_;
  bool is_over_ = false;
};

// Downloads a snapshot. Shows a progress bar on a terminal, log lines otherwise.
class Download {
 public:
  Download(Session& session, client::Client& client)
      : session_(session),
        client_(client),
        logger_(base::fd_log_sink(STDERR_FILENO),
                is_quiet() ? base::LogLevel::kFatal : base::LogLevel::kInfo, base::LogFormat::kJson,
                base::system_clock()),
        progress_("snapshot", cli::Progress::Unit::kBytes) {}

  base::Logger& logger() { return logger_; }
  const std::string& version() const { return version_; }
  // For commands that must clean up first: from here on, a signal only ends the download.
  void catch_signals() { interrupts_.emplace(session_.loop()); }
  // The signal that was caught; 0: none.
  int signal() const { return interrupts_ ? interrupts_->signal() : 0; }

  // Calls `take` with each part of the snapshot.
  cli::Outcome run(const client::SnapshotRequest& request,
                   const std::function<Status(const client::SnapshotResponse&)>& take) {
    SilenceLimit silence(session_.loop());
    Status taken;
    std::uint64_t size = 0;
    const auto done = client_.read(
        request,
        [&](client::SnapshotResponse&& part) {
          silence.heard();
          size += part.blob.size();
          progress_.update(size, size + part.remaining_bytes);
          if (!part.version.empty()) version_ = part.version;
          taken = take(part);
          return taken.has_value();
        },
        session_.patient());
    progress_.finish();
    if (!taken) return interrupted(taken.error().detail);
    if (silence.is_over()) return interrupted("the server has sent nothing for 2m0s");
    if (!done) return interrupted(done.error().text());
    return {};
  }

 private:
  // On a terminal there is a progress bar instead of log lines.
  static bool is_quiet() { return cli::is_terminal(STDERR_FILENO); }

  Session& session_;
  client::Client& client_;
  base::Logger logger_;
  cli::Progress progress_;
  std::string version_;
  std::optional<Interrupts> interrupts_;
};

// The shell creates the file of `>FILE` with the user's umask. Some file systems have no modes.
void close_stdout_to_others() {
  struct stat file {};
  if (::fstat(STDOUT_FILENO, &file) == 0 && S_ISREG(file.st_mode) && (file.st_mode & S_IRWXO) != 0)
    (void)::fchmod(STDOUT_FILENO, file.st_mode & S_IRWXU);
}

cli::Outcome save_to_stdout(Download& download) {
  close_stdout_to_others();
  return download.run({}, [](const client::SnapshotResponse& part) -> Status {
    cli::print(part.blob);
    if (const auto flushed = cli::flush(); !flushed) return fail(Errc::kIo, flushed.error().text);
    return {};
  });
}

cli::Outcome print_saved(const Download& download, const std::string& path) {
  cli::print_line("Snapshot saved at " + path);
  if (!download.version().empty()) cli::print_line("Server version " + download.version());
  return {};
}

// A device, a pipe or a directory: it must not be replaced by a file.
bool is_special(const std::string& path) {
  std::error_code unknown;
  const auto status = std::filesystem::status(path, unknown);
  return std::filesystem::exists(status) && !std::filesystem::is_regular_file(status);
}

cli::Outcome save_to_special(Download& download, const std::string& path) {
  using File = std::unique_ptr<std::FILE, int (*)(std::FILE*)>;
  const File file(std::fopen(path.c_str(), "we"), &std::fclose);
  if (!file) return interrupted("could not open " + path + " (" + base::error_text(errno) + ")");
  TRY(download.run({}, [&](const client::SnapshotResponse& part) -> Status {
    const std::size_t written = std::fwrite(part.blob.data(), 1, part.blob.size(), file.get());
    if (written == part.blob.size() && std::fflush(file.get()) == 0) return {};
    return fail(Errc::kIo, "could not write snapshot: " + base::error_text(errno));
  }));
  return print_saved(download, path);
}

cli::Outcome save_to_file(Download& download, const std::string& path,
                          const std::string& endpoint) {
  download.catch_signals();
  auto file = SnapshotFile::create(path);
  if (!file) return interrupted(file.error().detail);
  base::Logger& logger = download.logger();
  logger.info("created temporary db file", {{"path", (*file)->part_path()}});
  logger.info("fetching snapshot", {{"endpoint", endpoint}});
  const auto begun = std::chrono::steady_clock::now();
  TRY(download.run({.wants_crc32c = true},
                   [&](const client::SnapshotResponse& part) { return (*file)->append(part); }));
  const Status finished = (*file)->finish();
  if (!finished) return interrupted(finished.error().detail);
  for (const std::string& warning : (*file)->warnings()) cli::note("Warning: " + warning);
  logger.info("fetched snapshot",
              {{"endpoint", endpoint},
               {"size", base::human_bytes((*file)->size())},
               {"took", base::format_duration(std::chrono::steady_clock::now() - begun)},
               {"etcd-version", download.version()}});
  logger.info("saved", {{"path", path}});
  return print_saved(download, path);
}

bool is_stdout(const std::string& path) {
  return path == "-" || path == "/dev/stdout";
}

// Reports a bad path before the wait for a server. The part file is removed again, because another
// process would take it for abandoned during a long wait.
cli::Outcome check_destination(Session& session, const std::string& path) {
  if (is_stdout(path)) return {};
  std::error_code unknown;
  if (std::filesystem::is_directory(path, unknown))
    return interrupted("could not open " + path + " (" + base::error_text(EISDIR) + ")");
  if (is_special(path)) return {};
  const Interrupts deferred(session.loop());  // A signal takes effect after the file is removed.
  if (const auto file = SnapshotFile::create(path); !file) return interrupted(file.error().detail);
  return {};
}

cli::Outcome save_to(Download& download, const std::string& path, const std::string& endpoint) {
  if (is_stdout(path)) return save_to_stdout(download);
  if (is_special(path)) return save_to_special(download, path);
  return save_to_file(download, path, endpoint);
}

// Every member's status lists the alarms of all members.
bool is_corrupt(const client::StatusResponse& status) {
  const std::string member = "memberID:" + std::to_string(status.header.member_id) + " ";
  return std::ranges::any_of(status.errors, [&](const std::string& error) {
    return error.starts_with(member) && error.find("CORRUPT") != std::string::npos;
  });
}

// A learner keeps naming its leader while it is isolated.
bool is_good_source(const client::StatusResponse& status) {
  return status.leader != 0 && !status.isLearner && !is_corrupt(status);
}

// Chooses the endpoint with the newest data, so that a member that lags is not the source. A member
// with a CORRUPT alarm is the last choice.
Answer<std::string> choose_source(Session& session) {
  const std::vector<std::string>& endpoints = session.endpoints();
  if (endpoints.empty()) return interrupted("etcdclient: no available endpoints");
  if (endpoints.size() == 1) return endpoints.front();
  const GracePeriod<client::StatusResponse> grace{std::chrono::seconds(1), is_good_source};
  TRY_ASSIGN(auto answers, ask_each(session, endpoints, client::StatusRequest{}, grace));
  const auto failures = std::ranges::stable_partition(
      answers, [](const auto& answer) { return answer.response.has_value(); });
  if (failures.size() == answers.size()) return interrupted(answers[0].response.error().text());
  answers.erase(failures.begin(), failures.end());
  for (const auto& answer : answers) {
    if (answer.response->header.cluster_id == answers[0].response->header.cluster_id) continue;
    return interrupted(answers[0].endpoint + " and " + answer.endpoint +
                       " belong to different clusters");
  }
  const auto rank = [](const auto& answer) {
    const client::StatusResponse& status = *answer.response;
    return std::tuple(!is_corrupt(status), status.raftAppliedIndex, status.errors.empty());
  };
  return std::ranges::max_element(answers, {}, rank)->endpoint;
}

cli::Outcome save(Session& session, const cli::Arguments& arguments) {
  if (arguments.count() != 1)
    return cli::bad_arguments("snapshot save expects one argument <filename>");
  TRY(session.begin(kAnyFormat));
  TRY(check_destination(session, arguments[0]));
  TRY(session.wait_for_server());
  TRY_ASSIGN(const std::string source, choose_source(session));
  TRY_ASSIGN(const auto client, session.client_for({source}));
  Download download(session, *client);
  const auto saved = save_to(download, arguments[0], source);
  if (download.signal() != 0) cli::end_by_signal(download.signal());
  return saved;
}

}  // namespace

cli::Command snapshot_command(Session& session) {
  cli::Command command{.use = "snapshot <subcommand>",
                       .summary = "Saves a member's database",
                       .description =
                           "Saves a member's database.\n\n"
                           "`snapshot restore` and `snapshot status` run etcdutl.",
                       .group = kClusterCommands};
  command.commands = {
      {.use = "save <filename>",
       .counts_arguments = true,
       .summary = "Saves a member's database to a file, or to stdout if the name is \"-\"",
       .run = [&session](const cli::Arguments& arguments) { return save(session, arguments); }},
      snapshot_restore_command(),
      snapshot_status_command(session)};
  return command;
}

}  // namespace etcd::ctl
