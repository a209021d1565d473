#include "utl/setup/init_command.h"

#include <algorithm>
#include <memory>

#include "archive/age.h"
#include "base/hex.h"
#include "cli/output.h"
#include "cli/quoting.h"
#include "pki/ca_directory.h"
#include "s3/target.h"
#include "text/format.h"
#include "utl/printing.h"
#include "utl/setup/certificate_days.h"
#include "utl/setup/host_files.h"
#include "utl/setup/next_steps.h"

namespace etcd::utl {

namespace {

constexpr std::string_view kInitHelp =
    R"(Writes a CA, and each host's certificates and settings, for a new cluster with TLS.
It contacts no host, and prints the commands that install these files and start the members.

A member advertises its first address. Further addresses only go into its certificate.
Keep the directory outside the cluster: `etcdutl cert` needs it, and it has all keys.

Examples:
  etcdutl init cluster etcd-1=10.0.0.1 etcd-2=10.0.0.2 etcd-3=10.0.0.3
  etcdutl init cluster one=db.example.org,2001:db8::1 --kubernetes --archive-to /mnt/backup/etcd)";

constexpr const char* kApiServerName = "kube-apiserver-etcd-client";
constexpr std::size_t kClusterTokenBytes = 16;

struct InitFlags {
  NewCluster cluster;
  bool has_archive = false;
  CertificateDays days;
};

Status add_initial_host(const std::string& word, std::vector<pki::Host>& hosts) {
  TRY_ASSIGN(pki::Host host, pki::parse_host(word));
  for (const pki::Host& other : hosts) {
    if (other.name == host.name) return fail(Errc::kInvalid, "two members are named " + host.name);
    if (other.addresses.front() == host.addresses.front())
      return fail(Errc::kInvalid, "two members have the address " + host.addresses.front());
  }
  hosts.push_back(std::move(host));
  return {};
}

Status check_archive_target(const std::string& target) {
  if (target != cli::on_one_line(target))
    return fail(Errc::kInvalid, "--archive-to has a control character");
  if (target.starts_with('/')) return {};
  if (!target.starts_with("s3://"))
    return fail(Errc::kInvalid, "--archive-to must be an absolute path or an s3:// URL");
  TRY(s3::parse_target(target));
  return {};
}

Status write_new_cluster(base::FileSystem& files, const std::string& path,
                         const NewCluster& cluster, const pki::Period& period) {
  TRY_ASSIGN(pki::Tree tree, pki::Tree::open(files, path));
  if (!tree.names().empty()) {
    return fail(Errc::kExists,
                path + " is not empty; to add to a cluster's directory, use `etcdutl cert`");
  }
  TRY_ASSIGN(pki::CaDirectory directory, pki::CaDirectory::create(tree, period));
  if (!cluster.archive.empty()) TRY(tree.create_key(kArchiveKeyFile, archive::new_age_key_file()));
  for (const pki::Host& host : cluster.hosts) {
    TRY(directory.add_member(host));
    TRY(write_host_files(tree, host, settings_of_cluster(cluster), cluster.hosts));
  }
  if (cluster.is_for_kubernetes) TRY(directory.add_client(kApiServerName));
  TRY(tree.save());
  cli::print_line("# Install etcd on each host. Then these commands start the cluster:");
  print_next_steps(tree, directory, AfterInstall::kBootstrap);
  cli::print_line(text::format("# Keep {} in a safe place. It has the key of the CA{}.",
                               cli::shell_line({path}),
                               cluster.archive.empty() ? "" : ", and that of the archive"));
  return {};
}

Result<pki::Period> read_init_arguments(const cli::Arguments& words, InitFlags& flags) {
  if (words.count() < 2 || words[0].contains('='))
    return fail(Errc::kInvalid, "init requires a directory, and NAME=ADDRESS for each member");
  for (std::size_t i = 1; i < words.count(); ++i)
    TRY(add_initial_host(words[i], flags.cluster.hosts));
  if (flags.has_archive) TRY(check_archive_target(flags.cluster.archive));
  return flags.days.from_now();
}

cli::Outcome run_init(const cli::Arguments& words, InitFlags flags, base::FileSystem& files) {
  const auto period = read_init_arguments(words, flags);
  if (!period) return cli::bad_arguments(period.error().detail);
  flags.cluster.token = base::to_hex(pki::secret_bytes(kClusterTokenBytes));
  const std::string& path = words[0];
  const bool is_new = !files.exists(path);
  Status written = files.make_directories(path);
  if (written) written = write_new_cluster(files, path, flags.cluster, *period);
  if (!written && is_new) (void)files.remove(path);  // This succeeds only if it is empty.
  return outcome_of(written);
}

}  // namespace

cli::Command init_command(const World& world) {
  const auto flags = std::make_shared<InitFlags>();
  return {
      .use = "init <directory> <name=address>...",
      .summary = "Writes the certificates and settings of a new cluster",
      .description = kInitHelp,
      .flags = {{.name = "archive-to",
                 .value = &flags->cluster.archive,
                 .help = "a shared directory or s3:// URL for an archive, with a new key",
                 .was_given = &flags->has_archive},
                {.name = "kubernetes",
                 .value = &flags->cluster.is_for_kubernetes,
                 .help = "add the API server's certificate, and leave compaction to Kubernetes"},
                flags->days.flag()},
      .run = [flags, &world](const cli::Arguments& words) {
        return run_init(words, *flags, world.files);
      }};
}

}  // namespace etcd::utl
