#include <unistd.h>

#include <array>
#include <cerrno>
#include <cstdio>
#include <memory>
#include <unordered_map>

#include "base/go_text.h"
#include "cli/terminal.h"
#include "ctl/commands.h"
#include "ctl/exported_key.h"
#include "ctl/import_writer.h"
#include "ctl/json_objects.h"

namespace etcd::ctl {

namespace {

constexpr std::string_view kImportHelp =
    R"(Imports keys that `etcdctl export` has written, from a file or from stdin.
The objects may also be indented, or the elements of a JSON array.

It overwrites these keys at once, each with a revision of its own, and leaves all other keys alone.
A key that has a lease in the cluster keeps it. Other keys get their exported lease if it still
lives, or else a new lease with the same TTL.

Kubernetes objects are written after their owners, then namespaces, and PersistentVolumes last.
Unlike `etcdutl put-back`, it does not check whether an object is safe to write.

Examples:
  etcdctl import --dry-run app.jsonl
  etcdctl import app.jsonl)";

struct CloseFile {
  void operator()(std::FILE* file) const { std::fclose(file); }
};
using InputFile = std::unique_ptr<std::FILE, CloseFile>;

class Importer {
 public:
  Importer(Session& session, client::Client& client, bool is_dry)
      : session_(session),
        writer_(client),
        is_dry_(is_dry),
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
                    " keys with " + std::to_string(leases_.size()) + " leases");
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
    auto key = parse_exported_key(object);
    if (!key) return bad_line(key.error());
    progress_.update(static_cast<std::uint64_t>(++keys_), 0);
    client::PutRequest request;
    if (key->lease != 0) {
      TRY_ASSIGN(request.lease, lease_like(*key));
    }
    if (is_dry_) return {};
    request.key = std::move(key->key);
    request.value = std::move(key->value);
    return writer_.put(std::move(request));
  }

  // Returns the exported lease if it still lives in this cluster, and otherwise a new one. Keys
  // that shared a lease do so again.
  Answer<std::int64_t> lease_like(const ExportedKey& key) {
    const auto known = leases_.find(key.lease);
    if (known != leases_.end()) return known->second;
    if (is_dry_) return leases_[key.lease] = 0;
    const auto old = session_.call(client::LeaseTimeToLiveRequest{.ID = key.lease});
    if (old && old->TTL > 0 && old->grantedTTL == key.ttl) return leases_[key.lease] = key.lease;
    TRY_ASSIGN(const std::int64_t id, writer_.grant(key.ttl));
    return leases_[key.lease] = id;
  }

  static constexpr std::size_t kReadBytes = std::size_t{64} * 1024;

  Session& session_;
  JsonObjects objects_{session_.input_limit()};
  ImportWriter writer_;
  const bool is_dry_;
  cli::Progress progress_;
  std::int64_t keys_ = 0;
  std::unordered_map<std::int64_t, std::int64_t> leases_;  // from the file's ids to the new ones
};

cli::Outcome import_keys(Session& session, bool is_dry, const cli::Arguments& arguments) {
  if (arguments.count() > 1) return cli::bad_arguments("import command takes one file at most");
  InputFile file;
  if (arguments.count() == 1 && arguments[0] != "-") {
    file.reset(std::fopen(arguments[0].c_str(), "re"));
    if (file == nullptr)
      return cli::bad_arguments("open " + arguments[0] + ": " + base::error_text(errno));
  }
  TRY(session.begin(kAnyFormat));
  if (!file) session.keep_stdin();
  TRY_ASSIGN(client::Client* const client, session.client());
  return Importer(session, *client, is_dry).run(file ? file.get() : stdin);
}

}  // namespace

cli::Command import_command(Session& session) {
  const auto is_dry = std::make_shared<bool>(false);
  return {.use = "import [options] [file]",
          .summary = "Imports keys that `etcdctl export` has written",
          .description = kImportHelp,
          .group = kKeyCommands,
          .flags = {{.name = "dry-run",
                     .value = is_dry.get(),
                     .help = "check and count the keys, but do not write them"}},
          .run = [&session, is_dry](const cli::Arguments& arguments) {
            return import_keys(session, *is_dry, arguments);
          }};
}

}  // namespace etcd::ctl
