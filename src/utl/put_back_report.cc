#include "utl/put_back_report.h"

#include <string>
#include <utility>

#include "base/escaped_text.h"
#include "cli/output.h"
#include "cli/terminal.h"

namespace etcd::utl {

namespace {

class PutBackPrinter {
 public:
  PutBackPrinter(Report& report, const PutBackOptions& options)
      : report_(report), options_(options) {
    report_.json().key("keys").begin_array();
  }

  void print(const Difference& difference) {
    if (difference.is_unchecked && !std::exchange(has_warned_, true)) {
      cli::note(
          "Warning: encrypted values, and values in CBOR, cannot be checked, so --write writes "
          "them as they are. An object that was terminating, or a volume without its claim, can "
          "make Kubernetes delete data. The first such key is " +
          cli::listed_name(difference.key));
    }
    const bool is_missing = difference.state == KeyState::kMissing;
    const std::string word = is_missing ? "missing" : "changed";
    const std::string name = cli::listed_name(difference.key);
    if (difference.threat) {
      cli::note("Warning: Kubernetes may delete " + name + " again and erase its disk, because " +
                cli::listed_name(*difference.threat) +
                ". Before you start the controllers, put that owner back, or set the volume's "
                "reclaim policy to Retain.");
    }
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

  void finish(std::size_t keys, const PutBackCounts& counts, std::size_t with_lease) {
    for (const std::string& line : skipped_) report_.line(line);
    report_.line("Keys at that time: " + std::to_string(keys) +
                 ", missing now: " + std::to_string(counts.missing) +
                 ", changed since: " + std::to_string(counts.changed) + ".");
    if (with_lease > 0) print_count("Keys with a lease were left out", with_lease);
    if (options_.writes) print_count("Keys put back", counts.written);
    if (counts.overtaken > 0)
      print_count("Keys left alone, since others have just written them", counts.overtaken);
    if (!options_.writes && can_write_)
      report_.line("Nothing was written. Add --write to put the missing keys back.");
    if (!options_.overwrites && can_overwrite_)
      report_.line("Add --write --overwrite to give the changed keys their old values.");
    report_.json().end_array().field("written", counts.written);
    report_.json().field("overtaken", counts.overtaken).field("withLease", with_lease);
    report_.json().field("skipped", counts.skipped);
    report_.finish();
  }

 private:
  void print_count(const std::string& label, std::size_t count) const {
    report_.line(label + ": " + std::to_string(count) + ".");
  }

  Report& report_;
  const PutBackOptions& options_;
  std::vector<std::string> skipped_;  // These lines come last, where the operator sees them.
  bool has_warned_ = false;
  bool can_write_ = false;
  bool can_overwrite_ = false;
};

}  // namespace

cli::Outcome put_back_and_report(client::Client& cluster, std::vector<client::KeyValue> keys,
                                 const PutBackOptions& options, Report& report) {
  const std::size_t with_lease = std::erase_if(keys, [](const auto& kv) { return kv.lease != 0; });
  if (keys.empty()) {
    return cli::failed(cli::kExitError,
                       with_lease > 0
                           ? "all keys that match had a lease, and such keys are not put back"
                           : "no key matches at that revision. Check the prefix or --namespace "
                             "(there are no wildcards), and that --at is before the deletion");
  }
  PutBackPrinter printer(report, options);
  const auto counts =
      put_back(cluster, keys, options, [&](const Difference& found) { printer.print(found); });
  if (!counts) return cli::failed(cli::kExitError, counts.error().detail);
  printer.finish(keys.size(), *counts, with_lease);
  if (counts->skipped == 0) return {};
  return cli::failed(cli::kExitError,
                     "skipped Kubernetes objects: " + std::to_string(counts->skipped) +
                         "; see docs/emergencies/restore.md#skipped-objects");
}

}  // namespace etcd::utl
