#include "utl/setup/cert_command.h"

#include <algorithm>
#include <array>
#include <memory>
#include <set>
#include <utility>

#include "cli/output.h"
#include "cli/quoting.h"
#include "pki/ca_directory.h"
#include "text/format.h"
#include "utl/printing.h"
#include "utl/report.h"
#include "utl/service/settings_text.h"
#include "utl/setup/certificate_days.h"
#include "utl/setup/host_files.h"
#include "utl/setup/next_steps.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kCertHelp =
    R"(Issues, renews, revokes and lists certificates, and rotates their CA.

The directory is that of `etcdutl init`, or any other with a ca.crt and a ca.key. Each command
changes only that directory, and prints how the changed files get to their members and clients.)";

constexpr std::string_view kRotateHelp =
    R"(Makes the files for one step of replacing the CA. Install them before you take the next step.

Steps:
  trust    creates a new CA; the members trust both
  clients  each client gets a certificate of the new CA, and trusts both
  members  the members get certificates of the new CA
  finish   the old CA goes)";

constexpr std::array<std::string_view, 4> kRotationSteps = {"trust", "clients", "members",
                                                            "finish"};

struct CertFlags {
  CertificateDays days;
  std::string settings_from;
};

struct CertCall {
  const cli::Arguments& words;  // The first is the directory.
  const CertFlags& flags;
  const Settings& settings;
  base::FileSystem& files;
  pki::Tree& tree;
  pki::CaDirectory& directory;
};

Status save_and_tell(const CertCall& call) {
  TRY(call.tree.save());
  print_next_steps(call.tree, call.directory, AfterInstall::kNothing);
  return {};
}

// Returns an empty text if there are no settings to copy.
std::string file_with_settings(const CertCall& call) {
  if (!call.flags.settings_from.empty()) return call.flags.settings_from;
  for (const pki::Holder& holder : call.directory.holders()) {
    const std::string path = holder.name + '/' + kHostSettingsFile;
    if (holder.is_member() && holder.has_folder && call.tree.has(path))
      return base::join_path(call.tree.directory(), path);
  }
  return "";
}

Status add_member_certificate(const CertCall& call) {
  TRY_ASSIGN(const pki::Host host, pki::parse_host(call.words[1]));
  for (const pki::Holder& other : call.directory.holders()) {
    const auto& hosts = other.files.front().certificate.hosts;
    if (other.name != host.name && other.has_folder && other.is_member() &&
        hosts.front() == host.addresses.front())
      return fail(Errc::kExists, "the member " + other.name + " has this address; revoke it first");
  }
  const std::string source = file_with_settings(call);
  Result<std::string> shared;
  if (!source.empty()) {
    TRY_ASSIGN(const std::string member, read_settings_text(call.files, source));
    shared = settings_for_joining(member);
    if (!shared) return fail(Errc::kInvalid, source + ": " + shared.error().detail);
  }
  TRY(call.directory.add_member(host));
  TRY(write_host_files(call.tree, host, *shared, {host}));
  TRY(save_and_tell(call));
  if (source.empty()) {
    cli::print_line("# The host gets no settings; --settings-from would copy those of a member.");
    return {};
  }
  cli::print_line(text::format("# The settings follow {}.", cli::shell_line({source})));
  if (shared->contains("ARCHIVE_KEY_FILE=") && !call.tree.has(host.name + '/' + kArchiveKeyFile))
    cli::print_line("# Copy the key of the archive to the host, too.");
  cli::print_line("# The member joins when you run `systemctl enable --now etcd` on its host.");
  return {};
}

Status add_client_certificate(const CertCall& call) {
  TRY(call.directory.add_client(call.words[1]));
  return save_and_tell(call);
}

Status renew_certificates(const CertCall& call) {
  std::set<std::string> names(call.words.words.begin() + 1, call.words.words.end());
  if (names.empty()) {
    for (const pki::Holder& holder : call.directory.holders()) names.insert(holder.name);
  }
  if (names.empty())
    return fail(Errc::kKeyNotFound, call.words[0] + " has no certificates of its CA");
  for (const std::string& name : names) TRY(call.directory.renew(name));
  return save_and_tell(call);
}

Status revoke_certificates(const CertCall& call) {
  const bool has_archive_key = call.tree.has(call.words[1] + '/' + kArchiveKeyFile);
  TRY(call.directory.revoke(call.words[1]));
  TRY(save_and_tell(call));
  if (has_archive_key)
    cli::print_line("# That host had the archive's key: see docs/operate/backup.md#rotate-the-key");
  cli::print_line(
      "# Members read the list if ETCD_CLIENT_CRL_FILE and ETCD_PEER_CRL_FILE name it.");
  cli::print_line("# Members of Go's etcd keep open connections until you restart them.");
  return {};
}

Status rotate_ca(const CertCall& call) {
  const auto* const step = std::ranges::find(kRotationSteps, call.words[1]);
  if (step == kRotationSteps.end())
    return fail(Errc::kInvalid, "the step must be trust, clients, members or finish");
  TRY(call.directory.rotate(static_cast<pki::RotationStep>(step - kRotationSteps.begin())));
  TRY(save_and_tell(call));
  if (step + 1 != kRotationSteps.end()) {
    if (!std::ranges::all_of(call.directory.holders(), &pki::Holder::has_folder))
      cli::print_line("# Copy any other certificate of the old CA here, or it will be locked out.");
    cli::print_line(
        text::format("# Check with `etcdctl doctor`, then run: etcdutl cert rotate {} {}",
                     cli::shell_line({call.words[0]}), step[1]));
  }
  return {};
}

Status list_certificates(const CertCall& call) {
  TRY_ASSIGN(const auto listed, call.directory.list());
  Report report(call.settings);
  report.json().key("certificates").begin_array();
  std::vector<std::vector<std::string>> rows;
  for (const auto& [name, kind, state, certificate] : listed) {
    const std::string expires = text::format("{:%FT%TZ}", certificate.expires);
    rows.push_back({cli::quoted_if_odd(name), std::string(kind),
                    cli::quoted_if_odd(certificate.common_name),
                    cli::quoted_if_odd(certificate.issuer_name), expires, std::string(state)});
    report.json().begin_object().field("name", name).field("kind", kind).field("state", state);
    report.json().field("common_name", certificate.common_name).field("hosts", certificate.hosts);
    report.json().field("issuer", certificate.issuer_name).field("serial", certificate.serial);
    report.json().field("expires", expires).end_object();
  }
  report.json().end_array();
  if (!report.is_json())
    cli::print(cli::table({"name", "kind", "common name", "issuer", "expires", "state"}, rows));
  report.finish();
  return {};
}

}  // namespace

cli::Command cert_command(const Settings& settings, const World& world) {
  const auto flags = std::make_shared<CertFlags>();
  // A line of usage names the required arguments in <>.
  const auto subcommand = [&](Status (*act)(const CertCall&), cli::Command command) {
    command.run = [&settings, &world, flags, act,
                   use = command.use](const cli::Arguments& words) -> cli::Outcome {
      if (std::cmp_less(words.count(), std::ranges::count(use, '<')))
        return cli::bad_arguments(text::format("usage: etcdutl cert {}", use));
      const auto period = flags->days.from_now();
      if (!period) return cli::bad_arguments(period.error().detail);
      return outcome_of([&]() -> Status {
        TRY_ASSIGN(pki::Tree tree, pki::Tree::open(world.files, words[0]));
        TRY_ASSIGN(pki::CaDirectory directory, pki::CaDirectory::open(tree, *period));
        return act({words, *flags, settings, world.files, tree, directory});
      }());
    };
    return command;
  };
  const cli::Flag settings_from{
      .name = "settings-from",
      .value = &flags->settings_from,
      .help = "a copy of a member's /etc/default/etcd; the default is in a member's folder"};
  return {.use = "cert <subcommand>",
          .summary = "Issues, renews, revokes and lists certificates, and rotates their CA",
          .description = kCertHelp,
          .commands = {
              subcommand(add_member_certificate,
                         {.use = "add-member <directory> <name=address>",
                          .summary = "Writes the certificates and settings of a further member",
                          .flags = {flags->days.flag(), settings_from}}),
              subcommand(add_client_certificate,
                         {.use = "add-client <directory> <name>",
                          .summary = "Issues a certificate for a client; the name is its user",
                          .flags = {flags->days.flag()}}),
              subcommand(renew_certificates,
                         {.use = "renew <directory> [name...]",
                          .summary = "Renews the named certificates, or all; the keys stay",
                          .flags = {flags->days.flag()}}),
              subcommand(revoke_certificates,
                         {.use = "revoke <directory> <name>",
                          .summary = "Revokes all certificates of a member or client"}),
              subcommand(list_certificates, {.use = "list <directory>",
                                             .summary = "Lists the certificates and their expiry"}),
              subcommand(rotate_ca, {.use = "rotate <directory> <step>",
                                     .summary = "Makes the files for one step of replacing the CA",
                                     .description = kRotateHelp,
                                     .flags = {flags->days.flag()}})}};
}

}  // namespace etcd::utl
