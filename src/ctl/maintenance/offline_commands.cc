#include "ctl/maintenance/offline_commands.h"

#include <unistd.h>

#include <array>
#include <cerrno>
#include <filesystem>
#include <memory>
#include <utility>
#include <vector>

#include "base/go_text.h"
#include "base/url.h"

namespace etcd::ctl {

namespace {

using Words = std::vector<std::string>;

cli::Outcome become_etcdutl(const Words& command, const Words& flags, const Words& arguments) {
  Words words = {"etcdutl"};
  for (const Words& part : {command, flags, Words{"--"}, arguments})
    words.insert(words.end(), part.begin(), part.end());
  std::vector<char*> argv;
  argv.reserve(words.size() + 1);
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  const std::string replacement = "`etcdutl " + base::join(command, " ") + "`";
  cli::note("Deprecated: Use " + replacement + " instead.");
  std::error_code unknown;
  const auto self = std::filesystem::read_symlink("/proc/self/exe", unknown);
  if (!unknown) ::execv((self.parent_path() / "etcdutl").c_str(), argv.data());
  ::execvp("etcdutl", argv.data());
  return cli::failed(cli::kExitError, "this command runs " + replacement +
                                          "; install etcdutl beside etcdctl or in $PATH (" +
                                          base::error_text(errno) + ")");
}

// etcdutl checks the values and knows their defaults.
struct RestoreFlags {
  static constexpr std::array kTextNames = {"bump-revision",
                                            "data-dir",
                                            "initial-advertise-peer-urls",
                                            "initial-cluster",
                                            "initial-cluster-token",
                                            "initial-memory-map-size",
                                            "name",
                                            "wal-dir"};
  static constexpr std::array kSwitchNames = {"mark-compacted", "skip-hash-check"};

  std::vector<cli::Flag> flags() {
    constexpr std::string_view kHelp = "see etcdutl snapshot restore --help";
    std::vector<cli::Flag> all;
    for (std::size_t i = 0; i < texts.size(); ++i)
      all.push_back({.name = kTextNames[i], .value = &texts[i], .help = kHelp});
    for (std::size_t i = 0; i < switches.size(); ++i)
      all.push_back({.name = kSwitchNames[i], .value = &switches[i], .help = kHelp});
    for (std::size_t i = 0; i < all.size(); ++i) all[i].was_given = &was_given[i];
    return all;
  }

  Words given() {
    Words words;
    for (const cli::Flag& flag : flags()) {
      if (*flag.was_given)
        words.push_back("--" + std::string(flag.name) + "=" + cli::print_value(flag.value));
    }
    return words;
  }

  std::array<std::string, kTextNames.size()> texts;
  std::array<bool, kSwitchNames.size()> switches{};
  std::array<bool, kTextNames.size() + kSwitchNames.size()> was_given{};
};

}  // namespace

cli::Command snapshot_restore_command() {
  const auto flags = std::make_shared<RestoreFlags>();
  return {.use = "restore <filename> [options]",
          .counts_arguments = true,
          .summary = "Runs `etcdutl snapshot restore`",
          .description =
              "Restores a member from a snapshot, by running `etcdutl snapshot restore`.\n\n"
              "Examples:\n  etcdctl snapshot restore etcd.db --data-dir default.etcd",
          .flags = flags->flags(),
          .run =
              [flags](const cli::Arguments& arguments) {
                return become_etcdutl({"snapshot", "restore"}, flags->given(), arguments.words);
              },
          .is_hidden = true};
}

cli::Command snapshot_status_command(Session& session) {
  return {.use = "status <filename>",
          .counts_arguments = true,
          .summary = "Runs `etcdutl snapshot status`",
          .run =
              [&session](const cli::Arguments& arguments) {
                session.read_environment();
                return become_etcdutl({"snapshot", "status"},
                                      {"--write-out=" + session.options().write_out},
                                      arguments.words);
              },
          .is_hidden = true};
}

cli::Outcome defragment_offline(const std::string& data_folder) {
  return become_etcdutl({"defrag"}, {"--data-dir=" + data_folder}, {});
}

}  // namespace etcd::ctl
