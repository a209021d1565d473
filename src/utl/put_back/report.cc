#include "utl/put_back/report.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "base/escaped_text.h"
#include "cli/output.h"
#include "cli/terminal.h"
#include "utl/printing.h"

namespace etcd::utl {

namespace {

std::string patch_command(const VolumeAdvice& advice) {
  if (advice.policy.empty()) return "";
  return "kubectl patch pv " + shell_word(cli::listed_name(advice.name)) +
         R"( -p '{"spec":{"persistentVolumeReclaimPolicy":")" + advice.policy + R"("}}')";
}

class PutBackPrinter {
 public:
  PutBackPrinter(Report& report, const PutBackOptions& options)
      : report_(report), options_(options) {
    report_.json().key("keys").begin_array();
  }

  void print(const Difference& difference) {
    if (difference.is_unchecked && !std::exchange(has_warned_, true)) {
      cli::note(
          "Warning: encrypted values cannot be checked, so --write writes missing ones as they "
          "are. Kubernetes deletes an object again that was terminating, or has lost its owner. "
          "The first such key is " +
          cli::listed_name(difference.key));
    }
    const bool is_missing = difference.state == KeyState::kMissing;
    const std::string word = is_missing ? "missing" : "changed";
    const std::string name = cli::listed_name(difference.key);
    if (difference.skipped) {
      skipped_.push_back("skipped  " + name + "  " + cli::listed_name(*difference.skipped));
    } else {
      (is_missing ? can_write_ : can_overwrite_) = true;
    }
    if (!report_.is_json()) return report_.line(word + "  " + name);
    base::JsonWriter& json = report_.json();
    json.begin_object().field("key", base::escaped_text(difference.key)).field("state", word);
    if (difference.skipped) json.field("skipped", base::escaped_text(*difference.skipped));
    json.end_object();
  }

  // This is printed at once, because the operator must see it also if the command fails later.
  void print(const VolumeAdvice& advice) {
    const std::string volume = "the volume " + cli::listed_name(advice.name);
    const std::string problem = cli::listed_name(advice.problem);
    const std::string command = patch_command(advice);
    if (advice.kind == VolumeAdvice::Kind::kEndangered) {
      cli::note("Warning: Kubernetes may erase the disk of " + volume + ": " + problem +
                ". Save it first:\n  " + command);
    } else if (command.empty()) {
      report_.line("The policy of " + volume + " stays Retain: " + problem + ".");
    } else {
      report_.line("The policy of " + volume +
                   " is now Retain. When its claim is bound again, you can set the old one:\n  " +
                   command);
    }
    volumes_.push_back(advice);
  }

  void finish(const PutBackCounts& counts) {
    for (const std::string& line : skipped_) report_.line(line);
    report_.line("Keys at that time: " + std::to_string(counts.keys) +
                 ", missing now: " + std::to_string(counts.missing) +
                 ", changed since: " + std::to_string(counts.changed) + ".");
    if (counts.added > 0) print_count("Keys added since then", counts.added);
    if (counts.with_lease > 0) print_count("Keys with a lease were left out", counts.with_lease);
    if (options_.writes) print_count("Keys put back", counts.written);
    if (counts.overtaken > 0)
      print_count("Keys left alone, since others have just written them", counts.overtaken);
    if (!options_.writes && can_write_)
      report_.line("Nothing was written. Add --write to put the missing keys back.");
    if (!options_.overwrites && can_overwrite_)
      report_.line("Add --write --overwrite to give the changed keys their old values.");
    if (!options_.writes && counts.needs_stopped_controllers) {
      report_.line("--write needs stopped controllers. " +
                   std::string(kube::kHowToStopControllers));
    }
    base::JsonWriter& json = report_.json();
    json.end_array().field("written", counts.written).field("overtaken", counts.overtaken);
    json.field("withLease", counts.with_lease).field("skipped", counts.skipped);
    json.field("added", counts.added).key("volumes").begin_array();
    for (const VolumeAdvice& advice : volumes_) {
      json.begin_object().field("name", base::escaped_text(advice.name));
      json.field("endangered", advice.kind == VolumeAdvice::Kind::kEndangered);
      json.field("command", base::escaped_text(patch_command(advice))).end_object();
    }
    json.end_array();
    report_.finish();
  }

 private:
  void print_count(const std::string& label, std::size_t count) const {
    report_.line(label + ": " + std::to_string(count) + ".");
  }

  Report& report_;
  const PutBackOptions& options_;
  std::vector<std::string> skipped_;  // These lines come last, where the operator sees them.
  std::vector<VolumeAdvice> volumes_;
  bool has_warned_ = false;
  bool can_write_ = false;
  bool can_overwrite_ = false;
};

}  // namespace

cli::Outcome put_back_and_report(client::Client& cluster, const Past& past,
                                 const PutBackOptions& options, Report& report) {
  const PastKeys::Entries& keys = past.keys.entries();
  if (std::ranges::all_of(keys, [](const auto& entry) { return entry.second.lease != 0; })) {
    return cli::failed(keys.empty() ? cli::kExitNotFound : cli::kExitError,
                       !keys.empty()
                           ? "all keys that match had a lease, and such keys are not put back"
                           : "no key matches at that revision. Check the prefix or --namespace "
                             "(there are no wildcards), and that --at is before the deletion");
  }
  PutBackPrinter printer(report, options);
  const auto print = [&](const auto& event) { printer.print(event); };
  const auto counts = put_back(cluster, past, options, {print, print});
  if (!counts) return cli::failed(cli::kExitError, describe(counts.error()));
  printer.finish(*counts);
  if (counts->skipped == 0) return {};
  return cli::failed(cli::kExitError,
                     "skipped Kubernetes objects: " + std::to_string(counts->skipped) +
                         "; see docs/emergencies/restore.md#skipped-objects");
}

}  // namespace etcd::utl
