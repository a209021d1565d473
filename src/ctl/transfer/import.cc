#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>

#include "base/go_text.h"
#include "cli/exported_key.h"
#include "cli/quota_filter.h"
#include "cli/terminal.h"
#include "ctl/commands.h"
#include "ctl/transfer/import_writer.h"
#include "ctl/transfer/json_objects.h"

namespace etcd::ctl {

namespace {

constexpr std::string_view kImportHelp =
    R"(Imports keys that `etcdctl export` has written, from a file or from stdin.
The objects may also be indented, or the elements of a JSON array.

It overwrites these keys at once, each with a revision of its own, and leaves all other keys alone.
A key that has a lease in the cluster keeps it. Other keys get their exported lease if it still
lives, or else a new lease with the same TTL.

Kubernetes objects need a stopped kube-controller-manager, except for missing Secrets, ConfigMaps
and Events. They are written after their owners and namespaces, and PersistentVolumes last. Unlike
`etcdutl put-back`, it changes no value and skips nothing; it only warns of a missing owner.

Examples:
  etcdctl import --dry-run app.jsonl
  etcdctl import app.jsonl)";

struct CloseFile {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using InputFile = std::unique_ptr<std::FILE, CloseFile>;

class Importer {
 public:
  Importer(Session& session, client::Client& client, const ImportWriter::Options& options)
      : session_(session),
        writer_(client, options),
        is_dry_(options.is_dry),
        progress_("import", cli::Progress::Unit::kCount) {}

  // Stops at the first invalid line, but still writes the keys before it.
  cli::Outcome run(std::FILE* input) {
    cli::Outcome done = read_lines(input);
    // The unread lines may have a volume's claim, or the claim's owner.
    const std::size_t dropped = done ? 0 : writer_.drop_volumes();
    const cli::Outcome written = writer_.finish();
    progress_.finish();
    if (!written) return written;
    if (!done) {
      const bool is_bad_line = done.error().exit_status == cli::kExitInvalidInput;
      if (is_bad_line && !is_dry_) done.error().text += " (the lines before it are imported)";
      if (dropped > 0)
        done.error().text += "; PersistentVolumes were left out: " + std::to_string(dropped);
      return done;
    }
    cli::print_line((is_dry_ ? "would import " : "imported ") + std::to_string(keys_) +
                    " keys with " + std::to_string(writer_.lease_count()) + " leases");
    return {};
  }

 private:
  cli::Outcome read_lines(std::FILE* input) {
    std::array<char, kReadBytes> buffer{};
    for (;;) {
      const ssize_t got = ::read(::fileno(input), buffer.data(), buffer.size());
      if (got < 0 && errno == EINTR) continue;
      if (got < 0) return cli::failed(cli::kExitError, "read input: " + base::error_text(errno));
      if (got == 0) break;
      TRY(take_all({buffer.data(), static_cast<std::size_t>(got)}));
    }
    if (const Status whole = objects_.finish(); !whole) return bad_line(whole.error());
    return {};
  }

  cli::Outcome take_all(std::string_view bytes) {
    while (!bytes.empty()) {
      const auto object = objects_.next(bytes);
      if (!object) return bad_line(object.error());
      if (*object) TRY(take(**object));
    }
    return {};
  }

  cli::Outcome bad_line(const Error& error) const {
    const std::string reason = error.code == Errc::kUnsupported
                                   ? too_large("the object", session_.input_limit())
                                   : error.detail;
    return cli::failed(cli::kExitInvalidInput,
                       "line " + std::to_string(objects_.line()) + ": " + reason);
  }

  cli::Outcome take(std::string_view object) {
    auto key = cli::parse_exported_key(object);
    if (!key) return bad_line(key.error());
    if (quotas_.leaves_out(key->key)) return {};
    if (kube::is_controller_lease(key->key)) {
      cli::note("The Lease of kube-controller-manager is left out.");
      return {};
    }
    progress_.update(static_cast<std::uint64_t>(++keys_), 0);
    return writer_.put(std::move(*key));
  }

  static constexpr std::size_t kReadBytes = std::size_t{64} * 1024;

  Session& session_;
  JsonObjects objects_{session_.input_limit()};
  ImportWriter writer_;
  const bool is_dry_;
  cli::Progress progress_;
  cli::QuotaFilter quotas_;
  std::int64_t keys_ = 0;
};

cli::Outcome import_keys(Session& session, const ImportWriter::Options& options,
                         const cli::Arguments& arguments) {
  InputFile file;
  if (arguments.count() == 1 && arguments[0] != "-") {
    file.reset(std::fopen(arguments[0].c_str(), "re"));
    if (file == nullptr)
      return cli::bad_arguments("open " + arguments[0] + ": " + base::error_text(errno));
  }
  TRY(session.begin(kAnyFormat));
  if (!file) session.keep_stdin();
  TRY_ASSIGN(client::Client* const client, session.client());
  return Importer(session, *client, options).run(file ? file.get() : stdin);
}

}  // namespace

cli::Command import_command(Session& session) {
  const auto options = std::make_shared<ImportWriter::Options>();
  return {.use = "import [options] [file]",
          .summary = "Imports keys that `etcdctl export` has written",
          .description = kImportHelp,
          .group = kKeyCommands,
          .flags = {{.name = "dry-run",
                     .value = &options->is_dry,
                     .help = "check and count the keys, but do not write them"},
                    {.name = "controllers-stopped",
                     .value = &options->target.has_stopped_controllers,
                     .help = kube::kStoppedFlagHelp}},
          .run = [&session, options](const cli::Arguments& arguments) {
            return import_keys(session, *options, arguments);
          }};
}

}  // namespace etcd::ctl
