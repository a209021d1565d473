#include "utl/restore/host.h"

#include <unistd.h>

#include <algorithm>
#include <cstdlib>
#include <filesystem>
#include <system_error>
#include <utility>

#include "archive/succession.h"
#include "base/clock.h"
#include "base/hex.h"
#include "base/time_text.h"
#include "base/url.h"
#include "base/whole_file.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "datadir/paths.h"
#include "mvcc/newest_revision.h"
#include "restore/snapshot_copy.h"
#include "utl/archive/opened_archive.h"
#include "utl/file_owner.h"
#include "utl/printing.h"

namespace etcd::utl {

namespace {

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

void warn_unless_among(const char* variable, const std::vector<std::string>& folders) {
  const char* const value = std::getenv(variable);
  if (value == nullptr || *value == '\0') return;
  const auto is_it = [&](const std::string& one) { return real_folder(one) == real_folder(value); };
  if (std::ranges::any_of(folders, is_it)) return;
  cli::note("Warning: " + std::string(variable) + " is " + value +
            ", but the restore has written " + base::join(folders, ", ") +
            ". A server with this variable does NOT get the restored data. To restore into the "
            "server's directories, use --settings-from environment.");
}

}  // namespace

Status RestoreHost::take_folders(const ServerSettings& server) {
  std::string& wal = settings_.restore.wal_folder;
  TRY(complete_path(settings_.data_folder, server.data_folder, "--data-dir"));
  const bool is_elsewhere =
      server.data_folder && real_folder(*server.data_folder) != real_folder(settings_.data_folder);
  if (is_elsewhere && wal.empty() && server.wal_folder != std::string()) {
    return fail(
        Errc::kInvalid,
        "--data-dir is not the server's data directory, so give --wal-dir too; the server's "
        "WAL belongs to the server's data directory");
  }
  TRY(complete_path(wal, server.wal_folder, "--wal-dir"));
  settings_.data_folder = real_folder(settings_.data_folder);
  if (!wal.empty()) wal = real_folder(wal);
  if (!is_elsewhere) old_ticket_ = ReplacedTicket(world_.files, settings_.data_folder);
  if (old_ticket_.has_note()) adopt_storage_variables(server);
  replacement_.label = time_for_names();
  replacement_.on_kept = [this](const datadir::Kept& kept) { kept_.push_back(kept); };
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
                                 const std::string& initial_cluster) {
  const Settings::Host& given = settings_.host;
  std::string& peer_urls = settings_.restore.peer_urls;
  if (!given.has_name) name = server.name;
  if (!given.has_peer_urls) peer_urls = server.peer_urls;
  TRY_ASSIGN(const std::vector<base::Url> advertised, base::parse_member_urls(peer_urls));
  const auto members = checked_members(
      {name, peer_urls, given.has_initial_cluster ? initial_cluster : server.initial_cluster},
      world_.resolve);
  if (given.has_initial_cluster && !members) return fail(members.error());
  members_ = {.self = {name, base::to_strings(advertised)},
              .of_settings = members.value_or(MemberList()),
              .are_settings_given = server.has_initial_cluster,
              .expects_peers = server.expects_peers};
  forces_new_cluster_ = server.forces_new_cluster;
  return {};
}

// Data that cannot be read may be the very reason for the restore.
void RestoreHost::read_replaced() {
  const datadir::Paths paths(settings_.data_folder, settings_.restore.wal_folder);
  auto read = read_replaced_member(world_.files, paths);
  was_in_use_ = !read && read.error().code == Errc::kLocked;
  if (!read && !was_in_use_ && read.error().code != Errc::kNotExist)
    warn_of_uncompared_data(read.error());
  if (!read) return;
  replaced_ = std::move(*read);
  if (replaced_->wal_failure) {
    cli::note(
        "Warning: the old WAL cannot be used, so its writes are not compared with the backup: " +
        text_of(*replaced_->wal_failure));
  }
  replacement_.successor_mark = replaced_->successor_mark;
  replacement_.is_proven_successor = true;
  highest_revision_ = replaced_->state.revision;
}

// If the old data cannot be read, the settings name the other members, without their ids.
std::vector<cluster::Member> RestoreHost::old_members() const {
  if (replaced_) return replaced_->state.members;
  std::vector<cluster::Member> others;
  for (const auto& [name, peer_urls] : members_.of_settings) {
    if (name == members_.self.name) continue;
    others.emplace_back().name = name;
    others.back().peer_urls = peer_urls;
  }
  return others;
}

// Without old data, only the server's archive knows the cluster that a snapshot replaces.
Status RestoreHost::read_own_archive(const ServerSettings& server) {
  cli::note(
      "Reading the server's archive; if that hangs, temporarily remove the archive from the "
      "settings.");
  ArchiveCall call{.world = world_, .settings = settings_, .server = server};
  TRY(take_archive_of_server(call));
  TRY_ASSIGN(const OpenedArchive archive, OpenedArchive::open(call, {}));
  TRY_ASSIGN(const auto all, archive.histories());
  const std::vector<archive::HistoryPtr> current = archive::current_histories(all);
  if (current.size() != 1) return {};
  highest_revision_ = archive::end_of(*current.front()).revision;
  replacement_.successor_mark =
      archive::mark_for_successor(current.front(), all, base::system_clock().wall_ns() / 1'000'000);
  return {};
}

Status RestoreHost::prepare(const ServerSettings& server, std::string& name,
                            const std::string& initial_cluster) {
  note_found_member(server);
  TRY(take_folders(server));
  TRY(take_members(server, name, initial_cluster));
  read_replaced();
  return was_in_use_ ? Status() : old_ticket_.begin_watch(old_members());
}

Status RestoreHost::prepare_snapshot(const std::string& snapshot) {
  if (!is_used()) return {};
  Settings::Restore& flags = settings_.restore;
  TRY_ASSIGN(const ServerSettings server,
             read_own_server_settings(settings_.host.settings_from, world_.files));
  TRY(prepare(server, flags.name, flags.initial_cluster));
  const bool has_archive = server.archive != std::string();
  const Status read =
      !replaced_ && !was_in_use_ && has_archive ? read_own_archive(server) : Status();
  if (!read)
    cli::note("Warning: the archive cannot be compared with the backup: " + text_of(read.error()));
  if (settings_.host.has_token) return {};
  // With the server's own token the cluster would keep its id, and accept members with other data.
  TRY_ASSIGN(const std::string fingerprint, restore::snapshot_fingerprint(world_.files, snapshot));
  flags.token = base::to_hex(fingerprint) + "/" + std::to_string(flags.revision_bump);
  return {};
}

Status RestoreHost::prepare_archive(const std::optional<ServerSettings>& server) {
  return server ? prepare(*server, settings_.archive.name, settings_.archive.initial_cluster)
                : Status();
}

std::string RestoreHost::needed_bump(Revision first, Revision base) const {
  // The same restore once more would give the id and the revision of a cluster that has run.
  const bool is_bumped = settings_.restore.revision_bump > 0 || !settings_.archive.name.empty();
  const bool has_run = !replaced_ || !replaced_->is_just_restored;
  if (first > highest_revision_ || (first == highest_revision_ && !(is_bumped && has_run)))
    return {};
  return std::to_string(
      mvcc::revision_far_above(Revision(highest_revision_.value - base.value)).value);
}

Error RestoreHost::lowering_error(Revision first, const std::vector<std::string>& flags) const {
  return {Errc::kInvalid, "the restored cluster would begin at revision " +
                              std::to_string(first.value) +
                              ", but the cluster that it replaces is at revision " +
                              std::to_string(highest_revision_.value) +
                              ", and clients would miss changes; run this on every host, including "
                              "hosts that are already restored:\n  " +
                              command_with(world_.command_line, flags)};
}

Result<MemberList> RestoreHost::choose_members(const restore::DbState& backup,
                                               bool is_current) const {
  if (was_in_use_) return fail(Errc::kLocked, "the server has only just stopped; try again");
  MemberFacts facts = members_;
  facts.of_backup = backup.started_voters();
  facts.is_backup_current = is_current;
  if (replaced_) {
    facts.of_data = replaced_->state.started_voters();
    facts.is_data_outdated = replaced_->is_older_than(backup);
  }
  TRY_ASSIGN(MemberList members,
             has_given_members() ? facts.of_settings : utl::choose_members(facts, world_.resolve));
  if (forces_new_cluster_ && members.size() > 1) {
    return fail(Errc::kInvalid,
                "the server is set to --force-new-cluster, so it would remove the other members; "
                "remove that setting");
  }
  TRY(old_ticket_.finish_watch(world_.progress));
  return members;
}

void RestoreHost::take_old_ticket() {
  has_taken_ticket_ = old_ticket_.take();
}

void RestoreHost::report(const std::vector<std::string>& data_folders, Report& report) const {
  if (is_used()) {
    if (replaced_) {
      const Revision revision = replaced_->state.revision;
      report.line("The old data was at revision " + std::to_string(revision.value) + ".");
      report.json().field("replacedRevision", revision.value);
    }
    std::vector<std::string> kept_folders;
    for (const datadir::Kept& kept : kept_) {
      report.line("The old " + kept.place + " is kept as " + kept.aside);
      kept_folders.push_back(kept.aside);
    }
    report.json().field_if("kept", kept_folders);
    if (has_taken_ticket_)
      report.line("The witness's ticket is taken, so no member can serve the old data alone.");
    report.line("The restored member is in " + settings_.data_folder +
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

void warn_of_uncompared_data(const Error& error) {
  cli::note("Warning: the old data cannot be compared with the backup: " + text_of(error));
}

void report_new_cluster(const cluster::Bootstrap& cluster, Revision revision, Report& report) {
  MemberList members;
  for (const cluster::Member& member : cluster.members)
    members.push_back({member.name, member.peer_urls});
  const std::string id = cluster::to_hex(cluster.cluster_id);
  const std::string list = cluster::to_string(members);
  report.line("New cluster " + id + " at revision " + std::to_string(revision.value) +
              " with the members " + cli::listed_name(list));
  report.json().field("newClusterID", id).field("newRevision", revision.value);
  report.json().field("members", list);
}

cli::Flag settings_from_flag(Settings& settings) {
  return {.name = "settings-from",
          .value = &settings.host.settings_from,
          .help =
              "Replace the data of this host's stopped member, and keep the old data aside. "
              "`SOURCE` has the server's settings: etcd.service, a file of variables, the "
              "configuration file, a static pod's manifest, or 'environment'"};
}

}  // namespace etcd::utl
