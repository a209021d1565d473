#include "utl/put_back_command.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "archive/past.h"
#include "cli/output.h"
#include "mvcc/key_value.h"
#include "utl/cluster_access.h"
#include "utl/kube_keys.h"
#include "utl/namespace_past.h"
#include "utl/opened_archive.h"
#include "utl/past_commands.h"
#include "utl/put_back.h"

namespace etcd::utl {

namespace {

using cli::Arguments;
using KeyFilter = std::function<bool(std::string_view key)>;

struct PutBackFlags {
  std::string at;
  std::string kube_namespace;
  PutBackOptions options;
  ClusterAccess cluster;
};

struct PastKeys {
  std::vector<client::KeyValue> keys;
  std::size_t with_lease = 0;  // left out
};

KeyFilter wanted_keys(std::vector<std::string> prefixes, const std::string& kube_namespace) {
  return [prefixes = std::move(prefixes), kube_namespace](std::string_view key) {
    return std::ranges::any_of(prefixes, [&](const std::string& prefix) {
      return kube_namespace.empty() ? key.starts_with(prefix)
                                    : is_in_kube_namespace(key, prefix, kube_namespace);
    });
  };
}

Result<std::optional<NamespaceHistory::Version>> version_of(const OpenedArchive& archive,
                                                            const archive::Source& source,
                                                            const std::string& key) {
  std::optional<std::string> found;
  TRY(archive.read(source, [&](const archive::PastState& state) -> Status {
    TRY_ASSIGN(found, archive::past_key(state, key));
    return {};
  }));
  if (!found) return std::nullopt;
  TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(*found));
  return NamespaceHistory::Version{kv.mod_revision, std::string(kv.value)};
}

// Finds an earlier state of the history that `end` lies in.
Result<archive::Source> find_earlier(OpenedArchive& archive, const archive::Source& end,
                                     Revision revision) {
  const archive::Target target{.revision = revision,
                               .cluster = end.history->cluster,
                               .history = end.history->id,
                               .accepts_less = end.target.accepts_less};
  TRY(archive.list_again({.first = target, .last = target}));
  return archive::find_target(archive.store(), archive.catalog(), target);
}

// Reads the log since the last copy first: that is a small part of the archive.
Result<std::optional<Revision>> last_deletion_of(OpenedArchive& archive, const archive::Source& end,
                                                 const std::string& key, const Progress& progress) {
  std::optional<Revision> deleted;
  const archive::ChangeVisitor look{[&](const mvcc::Change& change, const auto&) -> Status {
    if (!change.id.tombstone) return progress(0, 0);
    TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(change.kv));
    if (kv.key == key) deleted = change.id.revision.main;
    return {};
  }};
  const archive::Target last_copy{.revision = end.base->revision};
  const archive::ChangeRange recent{.after = last_copy, .last = {.revision = end.goal.revision}};
  TRY(archive::past_changes(archive.store(), *end.history, recent, look));
  if (deleted) return deleted;
  const archive::ChangeRange earlier{.last = last_copy};
  TRY(archive.list_again({.first = earlier.after, .last = last_copy, .omits_joined_files = true}));
  const archive::Chain* const last = archive::find_chain(archive.catalog(), end.history->id);
  if (last == nullptr) return fail(Errc::kNotExist, "the history has been removed meanwhile");
  TRY_ASSIGN(const auto history, archive::read_history(archive.store(), archive.catalog(), *last));
  TRY(archive::past_changes(archive.store(), history, earlier, look));
  return deleted;
}

// The state of --at, or the last one before it in which the namespace was not yet being deleted.
Result<archive::Source> state_to_put_back(OpenedArchive& archive, const PutBackFlags& flags,
                                          const Progress& progress) {
  TRY_ASSIGN(const archive::Source end, archive.find());
  if (flags.kube_namespace.empty()) return end;
  const std::string key = flags.options.kube_roots.front() + "namespaces/" + flags.kube_namespace;
  const auto version_at =
      [&](std::optional<Revision> at) -> Result<std::optional<NamespaceHistory::Version>> {
    if (!at) return version_of(archive, end, key);
    TRY_ASSIGN(const archive::Source source, find_earlier(archive, end, *at));
    return version_of(archive, source, key);
  };
  const auto last_deletion = [&] { return last_deletion_of(archive, end, key, progress); };
  const SearchFrom from = flags.at.empty() ? SearchFrom::kNewest : SearchFrom::kGivenMoment;
  TRY_ASSIGN(const auto alive, before_termination({version_at, last_deletion}, from));
  if (!alive) return end;
  cli::print_line("Revision " + std::to_string(alive->value) +
                  " is the last before the namespace " + flags.kube_namespace +
                  " began to terminate.");
  return find_earlier(archive, end, *alive);
}

Result<PastKeys> read_past_keys(const std::string& place, const KeyFilter& wanted,
                                const PutBackFlags& flags, const Settings& settings,
                                const World& world) {
  TRY_ASSIGN(
      OpenedArchive archive,
      OpenedArchive::open_at(place, flags.at.empty() ? "newest" : flags.at, settings, world));
  TRY_ASSIGN(const archive::Source source, state_to_put_back(archive, flags, world.progress));
  std::vector<std::string> found;
  TRY_ASSIGN(const archive::Source used,
             archive.read(source, [&](const archive::PastState& state) -> Status {
               TRY_ASSIGN(found, archive::past_keys(state, wanted));
               return {};
             }));
  cli::note(describe_source(used));
  PastKeys past;
  for (const std::string& bytes : found) {
    TRY_ASSIGN(const mvcc::KeyValue kv, mvcc::decode_key_value(bytes));
    if (kv.lease != LeaseId()) {
      ++past.with_lease;
      continue;
    }
    client::KeyValue& key = past.keys.emplace_back();
    key.key = kv.key;
    key.value = kv.value;
  }
  return past;
}

std::string summary_of(const PastKeys& past, const PutBackCounts& counts,
                       const PutBackOptions& options) {
  const auto number = [](std::size_t count) { return std::to_string(count); };
  std::string text = "Keys at that time: " + number(past.keys.size()) +
                     ", missing now: " + number(counts.missing) +
                     ", changed since: " + number(counts.changed) + ".\n";
  if (past.with_lease > 0)
    text += "Keys with a lease were left out: " + number(past.with_lease) + ".\n";
  if (options.writes) text += "Keys put back: " + number(counts.written) + ".\n";
  if (counts.overtaken > 0)
    text +=
        "Keys left alone, since others have just written them: " + number(counts.overtaken) + ".\n";
  if (!options.writes && counts.missing > 0)
    text += "Nothing was written. Add --write to put the missing keys back.\n";
  if (!options.overwrites && counts.changed > 0)
    text += "Add --write --overwrite to give the changed keys their old values.\n";
  return text;
}

cli::Outcome run_put_back(const Arguments& words, PutBackFlags& flags, const Settings& settings,
                          const World& world) {
  if (flags.at.empty() && flags.kube_namespace.empty())
    return cli::failed(cli::kExitError, "required flag(s) \"at\" not set");
  const std::size_t least = flags.kube_namespace.empty() ? 2 : 1;
  if (words.count() < least)
    return cli::bad_arguments("archive put-back requires an archive, and a prefix or --namespace");
  std::vector<std::string> prefixes(words.words.begin() + 1, words.words.end());
  if (prefixes.empty()) prefixes = flags.options.kube_roots;
  if (!flags.kube_namespace.empty()) flags.options.kube_roots = prefixes;
  const auto past =
      read_past_keys(words[0], wanted_keys(prefixes, flags.kube_namespace), flags, settings, world);
  if (!past) return outcome_of(fail(past.error()));
  client::EventLoop loop;
  TRY_ASSIGN(const auto cluster, flags.cluster.connect(loop));
  const auto print = [](KeyState state, const client::KeyValue& kv) {
    cli::print_line((state == KeyState::kMissing ? "missing  " : "changed  ") + shown(kv.key));
  };
  const auto counts = put_back(*cluster, past->keys, flags.options, print);
  if (!counts) {
    const client::Error& error = counts.error();
    const bool is_refusal = error.code == client::Code::kFailedPrecondition;
    return cli::failed(cli::kExitError, is_refusal ? error.message : error.text());
  }
  cli::print(summary_of(*past, *counts, flags.options));
  return {};
}

}  // namespace

cli::Command put_back_command(const Settings& settings, const World& world) {
  const auto flags = std::make_shared<PutBackFlags>();
  cli::Command command{
      .use = "put-back <archive> [prefix...] [--at {time}] [options]",
      .summary = "Compares a running cluster with the past, and puts missing keys back",
      .flags = flags->cluster.flags(),
      .run = [flags, &settings, &world](const Arguments& words) {
        return run_put_back(words, *flags, settings, world);
      }};
  command.flags.push_back({.name = "at",
                           .value = &flags->at,
                           .help = "A time like 2027-01-31T10:14:59Z, a revision, or newest. "
                                   "Required, except for a --namespace that was deleted"});
  command.flags.push_back({.name = "write",
                           .value = &flags->options.writes,
                           .help = "Put the missing keys back, not only list them"});
  command.flags.push_back({.name = "overwrite",
                           .value = &flags->options.overwrites,
                           .help = "With --write: also give changed keys their old values"});
  command.flags.push_back({.name = "namespace",
                           .value = &flags->kube_namespace,
                           .help = "Only the objects of this Kubernetes namespace, as they were "
                                   "before it began to terminate"});
  return command;
}

}  // namespace etcd::utl
