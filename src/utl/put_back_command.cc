#include "utl/put_back_command.h"

#include <algorithm>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "archive/past.h"
#include "base/escaped_text.h"
#include "base/whole_number.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "mvcc/key_value.h"
#include "utl/cluster_access.h"
#include "utl/cluster_past.h"
#include "utl/kube_keys.h"
#include "utl/namespace_past.h"
#include "utl/opened_archive.h"
#include "utl/past_commands.h"
#include "utl/put_back.h"
#include "utl/report.h"

namespace etcd::utl {

namespace {

using KeyFilter = std::function<bool(std::string_view key)>;

constexpr const char* kPutBackUsage =
    "archive put-back requires an archive, and a prefix or --namespace";

struct PutBackFlags {
  std::string at;
  std::string kube_namespace;
  std::string archive;  // It is empty for `archive put-back`, which has it as an argument.
  PutBackOptions options;
  ClusterAccess cluster;
};

struct PastKeys {
  std::vector<client::KeyValue> keys;
  std::size_t with_lease = 0;  // left out
};

void report_alive_revision(Revision alive, const PutBackFlags& flags, const Settings& settings) {
  Report(settings).line("Revision " + std::to_string(alive.value) +
                        " is the last before the namespace " + flags.kube_namespace +
                        " began to terminate.");
}

std::string namespace_key(const PutBackFlags& flags) {
  return flags.options.kube_roots.front() + "namespaces/" + flags.kube_namespace;
}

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
Result<archive::Source> state_to_put_back(OpenedArchive& archive, const archive::Source& end,
                                          const PutBackFlags& flags, const ArchiveCall& call) {
  const Progress& progress = call.world.progress;
  if (flags.kube_namespace.empty()) return end;
  const std::string key = namespace_key(flags);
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
  report_alive_revision(*alive, flags, call.settings);
  return find_earlier(archive, end, *alive);
}

// `ask_cluster_id` is called only if several histories may have the state.
Result<PastKeys> read_past_keys(const ArchiveCall& call, const KeyFilter& wanted,
                                const PutBackFlags& flags,
                                const std::function<std::optional<ClusterId>()>& ask_cluster_id) {
  TRY_ASSIGN(OpenedArchive archive,
             OpenedArchive::open_at(call, flags.at.empty() ? "newest" : flags.at));
  TRY(archive.wait_for_target());
  auto end = archive.find();
  if (!end && end.error().code == Errc::kInvalid) {
    archive::Target target = archive.target();
    target.preferred = ask_cluster_id();
    end = archive::find_target(archive.store(), archive.catalog(), target);
  }
  if (!end) return fail(end.error());
  TRY_ASSIGN(const archive::Source source, state_to_put_back(archive, *end, flags, call));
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

// Keys are put back in the order of their creation, as from an archive.
Result<PastKeys> read_keys_of_cluster(client::Client& cluster, Revision revision,
                                      const std::vector<std::string>& prefixes,
                                      const PutBackFlags& flags, const Settings& settings) {
  if (!flags.kube_namespace.empty()) {
    const NamespaceHistory history = history_in_cluster(cluster, namespace_key(flags), revision);
    TRY_ASSIGN(const auto alive, before_termination(history, SearchFrom::kGivenMoment));
    if (alive) report_alive_revision(*alive, flags, settings);
    revision = alive.value_or(revision);
  }
  const KeyFilter wanted = wanted_keys(prefixes, flags.kube_namespace);
  std::map<std::pair<std::int64_t, std::string>, client::KeyValue> found;  // Prefixes may overlap.
  for (const std::string& prefix : prefixes) {
    TRY(read_past_prefix(cluster, prefix, revision, [&](client::KeyValue kv) {
      if (wanted(kv.key)) found.try_emplace({kv.create_revision, kv.key}, kv);
    }));
  }
  PastKeys past;
  for (auto& [place, kv] : found) {
    if (kv.lease != 0) ++past.with_lease;
    if (kv.lease == 0) past.keys.push_back(std::move(kv));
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
  text.pop_back();
  return text;
}

std::optional<ClusterId> id_of(client::Client& cluster) {
  const auto listed = cluster.call(client::MemberListRequest{});
  return listed ? std::optional(ClusterId(listed->header.cluster_id)) : std::nullopt;
}

cli::Outcome put_back_and_report(client::Client& cluster, const PastKeys& past,
                                 const PutBackFlags& flags, const Settings& settings) {
  Report report(settings);
  report.json().key("keys").begin_array();
  const auto print = [&](KeyState state, const client::KeyValue& kv) {
    const std::string word = state == KeyState::kMissing ? "missing" : "changed";
    if (!report.is_json()) return report.line(word + "  " + cli::listed_name(kv.key));
    report.json().begin_object().field("key", base::escaped_text(kv.key));
    report.json().field("state", word).end_object();
  };
  const auto counts = put_back(cluster, past.keys, flags.options, print);
  if (!counts) {
    const client::Error& error = counts.error();
    const bool is_refusal = error.code == client::Code::kFailedPrecondition;
    return cli::failed(cli::kExitError, is_refusal ? error.message : error.text());
  }
  report.line(summary_of(past, *counts, flags.options));
  report.json().end_array().field("written", counts->written);
  report.json().field("overtaken", counts->overtaken).field("withLease", past.with_lease);
  report.finish();
  return {};
}

// With --namespace, the prefixes are the roots of Kubernetes' keys.
std::vector<std::string> take_prefixes(const std::vector<std::string>& words, PutBackFlags& flags) {
  if (!flags.kube_namespace.empty() && !words.empty()) flags.options.kube_roots = words;
  return words.empty() ? flags.options.kube_roots : words;
}

cli::Outcome put_back_from_archive(const ArchiveCall& call, PutBackFlags& flags) {
  if (flags.at.empty() && flags.kube_namespace.empty())
    return cli::failed(cli::kExitError, "required flag(s) \"at\" not set");
  if (call.words.empty() && flags.kube_namespace.empty()) return cli::bad_arguments(kPutBackUsage);
  const KeyFilter wanted = wanted_keys(take_prefixes(call.words, flags), flags.kube_namespace);
  client::EventLoop loop;
  std::optional<decltype(flags.cluster.connect(loop))> cluster;
  const auto past = read_past_keys(call, wanted, flags, [&] {
    cluster = flags.cluster.connect(loop);
    return *cluster ? id_of(***cluster) : std::nullopt;
  });
  if (!past) return outcome_of(fail(past.error()));
  if (!cluster) cluster = flags.cluster.connect(loop);
  TRY_ASSIGN(const auto connected, std::move(*cluster));
  return put_back_and_report(*connected, *past, flags, call.settings);
}

cli::Outcome put_back_from_cluster(const std::vector<std::string>& words, PutBackFlags& flags,
                                   const Settings& settings) {
  const Revision revision(base::whole_number<std::int64_t>(flags.at).value_or(0));
  if (revision.value <= 0) {
    return cli::bad_arguments(
        "--at must be a revision before the deletion; `etcdctl requests --deleted` lists "
        "deletions. A time needs --archive");
  }
  const std::vector<std::string> prefixes = take_prefixes(words, flags);
  client::EventLoop loop;
  TRY_ASSIGN(const auto cluster, flags.cluster.connect(loop));
  const auto past = read_keys_of_cluster(*cluster, revision, prefixes, flags, settings);
  if (!past) return cli::failed(cli::kExitError, past.error().detail);
  return put_back_and_report(*cluster, *past, flags, settings);
}

std::vector<cli::Flag> flags_of(PutBackFlags& flags) {
  std::vector<cli::Flag> all = flags.cluster.flags();
  all.push_back({.name = "at",
                 .value = &flags.at,
                 .help = "A revision. With an archive also a time like 2027-01-31T10:14:59Z, or "
                         "newest, and then a --namespace that was deleted needs none"});
  all.push_back({.name = "write",
                 .value = &flags.options.writes,
                 .help = "Put the missing keys back, not only list them"});
  all.push_back({.name = "overwrite",
                 .value = &flags.options.overwrites,
                 .help = "With --write: also give changed keys their old values"});
  all.push_back({.name = "namespace",
                 .value = &flags.kube_namespace,
                 .help = "Only the objects of this Kubernetes namespace, as they were before it "
                         "began to terminate"});
  return all;
}

}  // namespace

cli::Command archive_put_back_command(const Settings& settings, const World& world) {
  const auto flags = std::make_shared<PutBackFlags>();
  const auto run = [flags](const ArchiveCall& call) { return put_back_from_archive(call, *flags); };
  return {.use = "put-back <archive> [prefix...] [--at {time}] [options]",
          .summary = "Compares a running cluster with the past, and puts missing keys back",
          .flags = flags_of(*flags),
          .run = on_archive({0, SIZE_MAX, kPutBackUsage}, settings, world, run)};
}

cli::Command put_back_command(const Settings& settings, const World& world) {
  const auto flags = std::make_shared<PutBackFlags>();
  cli::Command command{
      .use = "put-back [prefix...] --at {revision} [options]",
      .summary = "Undoes a deletion, from the cluster's own history or from an archive",
      .flags = flags_of(*flags),
      .run = [flags, &settings, &world](const cli::Arguments& arguments) -> cli::Outcome {
        if (arguments.count() == 0 && flags->kube_namespace.empty())
          return cli::bad_arguments("put-back requires a prefix or --namespace");
        if (flags->archive.empty()) return put_back_from_cluster(arguments.words, *flags, settings);
        return put_back_from_archive({world, settings, flags->archive, arguments.words}, *flags);
      }};
  command.flags.push_back({.name = "archive",
                           .value = &flags->archive,
                           .help = "Read the past from this archive. The command 'archive "
                                   "put-back' has further flags for it"});
  return command;
}

}  // namespace etcd::utl
