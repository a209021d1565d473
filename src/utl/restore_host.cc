#include "utl/restore_host.h"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "base/clock.h"
#include "base/hex.h"
#include "base/time_text.h"
#include "base/url.h"
#include "base/whole_file.h"
#include "cli/output.h"
#include "config/default_host.h"
#include "datadir/paths.h"
#include "restore/founding.h"
#include "restore/snapshot_copy.h"
#include "utl/file_owner.h"
#include "utl/member_lists.h"

namespace etcd::utl {

namespace {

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

// Absolute, without symbolic links and without a slash at the end.
std::string real_folder(const std::string& path) {
  std::error_code error;
  const auto real =
      std::filesystem::weakly_canonical(std::filesystem::absolute(path, error), error);
  if (error) return path;
  return (real.has_filename() ? real : real.parent_path()).string();
}

// "20270131T101459Z".
std::string time_for_names() {
  std::string text = base::utc_time(base::system_clock().wall_ns());
  text.erase(text.find('.'));
  std::erase_if(text, [](char c) { return c == '-' || c == ':'; });
  return text + "Z";
}

// The server's variables for AWS replace all of this process: a mixture would not be valid.
void adopt_storage_variables(const std::vector<std::string>& of_server) {
  const auto name_of = [](const std::string& one) { return one.substr(0, one.find('=')); };
  const auto is_of_aws = [](const std::string& one) { return one.starts_with("AWS_"); };
  if (std::ranges::any_of(of_server, is_of_aws)) {
    for (const std::string& variable : process_environment()) {
      if (is_of_aws(variable)) (void)::unsetenv(name_of(variable).c_str());
    }
  }
  for (const std::string& variable : of_server) {
    const bool is_of_proxy = base::lower_case(name_of(variable)).ends_with("_proxy");
    if (!is_of_aws(variable) && !variable.starts_with("SSL_CERT_") && !is_of_proxy) continue;
    (void)::setenv(name_of(variable).c_str(), variable.substr(variable.find('=') + 1).c_str(), 0);
  }
}

// Sets `flag` from the settings, unless the command line has set it.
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

void warn_unless_among(const char* variable, const std::vector<std::string>& folders) {
  const char* const value = std::getenv(variable);
  if (value == nullptr || *value == '\0') return;
  const auto is_it = [&](const std::string& one) { return real_folder(one) == real_folder(value); };
  if (std::ranges::any_of(folders, is_it)) return;
  cli::note("Warning: " + std::string(variable) + " is " + value +
            ", but the restore has written " + base::join(folders, ", ") +
            ". A server with this variable does NOT get the restored data. To restore into the "
            "server's folders, use --settings-from environment.");
}

}  // namespace

Result<ServerSettings> RestoreHost::read_settings() const {
  const std::string& source = settings_.host.settings_from;
  auto server = read_server_settings(
      source, {world_.files, process_environment(), this_host_name(), config::default_host()});
  if (server) return server;
  return fail(Errc::kInvalid, "--settings-from " + source + ": " + describe(server.error()));
}

Status RestoreHost::take_folders(const ServerSettings& server) {
  std::string& wal = settings_.restore.wal_folder;
  TRY(complete_path(settings_.data_folder, server.data_folder, "--data-dir"));
  const bool is_elsewhere =
      server.data_folder && real_folder(*server.data_folder) != real_folder(settings_.data_folder);
  if (is_elsewhere && wal.empty() && server.wal_folder != std::string()) {
    return fail(Errc::kInvalid,
                "--data-dir is not the server's, so give --wal-dir too: the server's WAL belongs "
                "to its own data directory");
  }
  TRY(complete_path(wal, server.wal_folder, "--wal-dir"));
  settings_.data_folder = real_folder(settings_.data_folder);
  if (!wal.empty()) wal = real_folder(wal);
  replacement_.label = time_for_names();
  replacement_.on_kept = [this](const datadir::Kept& kept) {
    kept_ += "The old " + kept.place + " is kept as " + kept.aside + "\n";
  };
  return take_owner(server);
}

Status RestoreHost::take_owner(const ServerSettings& server) {
  if (::geteuid() != 0) return {};  // only root can give files away
  const std::string passwd = base::read_whole_file(world_.files, "/etc/passwd").value_or("");
  TRY_ASSIGN(FileOwner owner, nearest_owner(datadir::Paths(settings_.data_folder).member));
  if (owner.user == 0) {  // as an earlier restore by root leaves it
    TRY_ASSIGN(owner, nearest_owner(settings_.data_folder));
  }
  if (!server.user.empty()) owner = find_user(passwd, server.user).value_or(owner);
  owner_ = std::to_string(owner.user) + ":" + std::to_string(owner.group);
  replacement_.set_owner = [owner](const std::string& path) { return set_owner(path, owner); };
  return {};
}

Status RestoreHost::take_members(const ServerSettings& server, std::string& name,
                                 std::string& initial_cluster) {
  const Settings::Host& given = settings_.host;
  if (!given.has_name) name = server.name;
  if (!given.has_peer_urls) settings_.restore.peer_urls = server.peer_urls;
  if (!given.has_initial_cluster) initial_cluster = server.initial_cluster;
  if (initial_cluster.empty())
    return fail(Errc::kInvalid, "the server finds its peers by discovery; give --initial-cluster");
  TRY_ASSIGN(const auto members,
             checked_members({name, settings_.restore.peer_urls, initial_cluster}, world_.resolve));
  if (server.forces_new_cluster && members.size() > 1) {
    return fail(Errc::kInvalid,
                "the server is set to --force-new-cluster, so it would remove the other members; "
                "remove that setting");
  }
  if (given.has_initial_cluster) return {};
  replacement_.check_db = [this, members, name](const std::string& db) -> Status {
    TRY_ASSIGN(const auto before, restore::members_in_db(world_.files, db));
    return check_same_members({.of_settings = members, .of_backup = before}, name);
  };
  return {};
}

Status RestoreHost::prepare_snapshot(const std::string& snapshot) {
  if (!is_used()) return {};
  Settings::Restore& flags = settings_.restore;
  TRY_ASSIGN(const ServerSettings server, read_settings());
  TRY(take_folders(server));
  TRY(take_members(server, flags.name, flags.initial_cluster));
  if (settings_.host.has_token) return {};
  // With the server's own token the cluster would keep its id, and accept members with other data.
  TRY_ASSIGN(const std::string fingerprint, restore::snapshot_fingerprint(world_.files, snapshot));
  flags.token = base::to_hex(fingerprint) + "/" + std::to_string(flags.revision_bump);
  return {};
}

Result<std::string> RestoreHost::prepare_archive(const std::string& given) {
  if (!is_used()) return given;
  Settings::Archive& flags = settings_.archive;
  TRY_ASSIGN(const ServerSettings server, read_settings());
  TRY(take_folders(server));
  TRY(take_members(server, flags.name, flags.initial_cluster));
  if (!flags.has_key_file) TRY(complete_path(flags.key_file, server.key_file, "--key-file"));
  std::string archive = given;
  TRY(complete_path(archive, server.archive, "the archive as an argument"));
  if (archive.empty())
    return fail(Errc::kInvalid, "the server has no --archive-to; give the archive as an argument");
  adopt_storage_variables(server.environment);
  return archive;
}

void RestoreHost::report(const std::vector<std::string>& data_folders) const {
  if (is_used()) {
    cli::print(kept_);
    cli::print_line("The restored member is in " + settings_.data_folder +
                    (owner_.empty() ? "" : ", owned by " + owner_) + ".");
    return;
  }
  std::vector<std::string> wal_folders;
  wal_folders.reserve(data_folders.size());
  for (const std::string& folder : data_folders) wal_folders.push_back(datadir::Paths(folder).wal);
  if (!settings_.restore.wal_folder.empty()) wal_folders = {settings_.restore.wal_folder};
  warn_unless_among("ETCD_DATA_DIR", data_folders);
  warn_unless_among("ETCD_WAL_DIR", wal_folders);
}

cli::Flag settings_from_flag(Settings& settings) {
  return {.name = "settings-from",
          .value = &settings.host.settings_from,
          .help =
              "Replace the data of this host's stopped member, and keep the old data aside. "
              "`SOURCE` has the server's settings: etcd.service, a file of variables, the "
              "configuration file, a static pod's manifest, or the word environment"};
}

}  // namespace etcd::utl
