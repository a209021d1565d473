// etcdutl: works on the files of members and on snapshots, without a server.
#include <unistd.h>

#include <memory>
#include <string>
#include <string_view>

#include "base/clock.h"
#include "base/process_start.h"
#include "cli/end_by_signal.h"
#include "cli/terminal.h"
#include "dns/name_service.h"
#include "utl/commands.h"
#include "utl/stop_request.h"

namespace {

using namespace etcd;

// Log lines and the progress bar share stderr, so this erases the bar before each line.
class SinkBesideBar : public base::LogSink {
 public:
  explicit SinkBesideBar(cli::Progress& bar) : bar_(bar) {}
  void write(std::string_view line) override {
    bar_.finish();
    stderr_->write(line);
  }

 private:
  cli::Progress& bar_;
  std::shared_ptr<base::LogSink> stderr_ = base::fd_log_sink(STDERR_FILENO);
};

}  // namespace

int main(int argc, char** argv) {
  base::prepare_process();
  utl::note_stop_requests();
  cli::Progress bar("", cli::Progress::Unit::kBytes);
  base::Logger log(std::make_shared<SinkBesideBar>(bar), base::LogLevel::kInfo,
                   base::LogFormat::kConsole, base::system_clock());
  const auto files = base::posix_file_system();
  const auto resolve = [&](const std::vector<std::string>& urls) {
    return dns::resolved(urls, dns::patient(dns::system_name_service(), log));
  };
  const auto progress = [&](std::uint64_t done, std::uint64_t total) -> Status {
    if (utl::stop_request() != 0) return fail(Errc::kCanceled, "interrupted");
    if (total > 0) bar.update(done, total);
    return {};
  };
  const utl::World world{.files = *files,
                         .log = log,
                         .resolve = resolve,
                         .progress = progress,
                         .command_line = {argv, argv + argc}};
  utl::Settings settings;
  cli::Program program = utl::program(settings, world);
  const int status = cli::run(program, {argv + 1, argv + argc});
  bar.finish();
  if (status != 0 && utl::stop_request() != 0) cli::end_by_signal(utl::stop_request());
  return status;
}
