#include "utl/setup/next_steps.h"

#include "base/hex.h"
#include "base/url.h"
#include "cli/output.h"
#include "cli/quoting.h"
#include "text/format.h"
#include "utl/setup/host_files.h"

namespace etcd::utl {

namespace {

// scp takes a leading dash for a flag, and the text before a colon for a host.
std::string shown_path(const pki::Tree& tree, const std::string& path) {
  const std::string full = base::join_path(tree.directory(), path);
  const bool is_ambiguous = !full.starts_with('/') && (full.starts_with('-') || full.contains(':'));
  return cli::shell_line({is_ambiguous ? "./" + full : full});
}

// The copy has a random name, since it is removed with all that is in it.
void print_installation(const pki::Tree& tree, const pki::Holder& host, AfterInstall after) {
  const std::string& address = host.files.front().certificate.hosts.front();
  const std::string copy = "etcd-install-" + base::to_hex(pki::secret_bytes(4));
  const std::string install =
      text::format(R"(trap "rm -r {0}" EXIT; sudo sh {0}/{1}{2})", copy, kInstallScript,
                   after == AfterInstall::kBootstrap ? " --bootstrap" : "");
  cli::print_line(text::format("scp -r {} {}", shown_path(tree, host.name),
                               cli::shell_line({pki::bracketed(address) + ':' + copy})));
  cli::print_line(cli::shell_line({"ssh", "-t", address, install}));
}

std::string files_of(const pki::Tree& tree, const pki::Holder& holder) {
  if (holder.has_folder) return shown_path(tree, holder.name);
  std::vector<std::string> paths = {shown_path(tree, holder.files.front().path),
                                    shown_path(tree, pki::kCaFile)};
  if (holder.is_member() && tree.has(pki::kRevokedFile))
    paths.push_back(shown_path(tree, pki::kRevokedFile));
  return base::join(paths, " and ");
}

}  // namespace

void print_next_steps(const pki::Tree& tree, const pki::CaDirectory& directory,
                      AfterInstall after) {
  for (const pki::Holder& holder : directory.holders()) {
    if (!holder.is_affected) continue;
    if (holder.has_folder && holder.is_member()) {
      print_installation(tree, holder, after);
    } else {
      cli::print_line(text::format("# Copy {} to the {} {}.", files_of(tree, holder),
                                   holder.is_member() ? "member" : "client",
                                   cli::shell_line({holder.name})));
    }
  }
}

}  // namespace etcd::utl
