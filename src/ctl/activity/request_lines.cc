#include "ctl/activity/request_lines.h"

#include <algorithm>
#include <vector>

#include "base/go_text.h"
#include "base/json_reader.h"
#include "base/url.h"
#include "cli/quoting.h"

namespace etcd::ctl {

namespace {

constexpr std::size_t kMaxItemsInLine = 3;

// A field of the wrong type counts as missing.
template <typename Value>
Value field_in(const base::JsonReader& object, std::string_view key) {
  Value value{};
  (void)object.read(key, value);
  return value;
}

std::string text_in(const base::JsonReader& object, std::string_view key) {
  return field_in<std::string>(object, key);
}

std::uint64_t number_in(const base::JsonReader& object, std::string_view key) {
  return field_in<std::uint64_t>(object, key);
}

// The server has escaped the text, so only a space can make it look like several words.
std::string as_one_word(const std::string& escaped) {
  return escaped.find(' ') == std::string::npos ? escaped : '"' + escaped + '"';
}

std::string first_few(std::vector<std::string> items, std::uint64_t count) {
  items.resize(std::min(items.size(), kMaxItemsInLine));
  return base::join(items, ", ") +
         (count > items.size() ? " and " + std::to_string(count - items.size()) + " more" : "");
}

std::string author_in(const base::JsonReader& record) {
  const std::string name = text_in(record, "client");
  const std::string host = text_in(record, "host");
  const std::uint64_t port = number_in(record, "port");
  if (host.empty())
    return text_in(record, "method").starts_with("Member") ? "(the cluster)" : "(the leader)";
  return (name.empty() ? "" : as_one_word(name) + "@") +
         (host.find(':') == std::string::npos ? host : "[" + host + "]") +
         (port == 0 ? "" : ":" + std::to_string(port));
}

Result<std::string> request_in(const base::JsonReader& record) {
  std::string text = text_in(record, "method");
  const bool is_txn = text == "Txn";
  TRY_ASSIGN(const auto operations, record.objects("operations"));
  std::vector<std::string> items;
  for (const base::JsonReader& operation : operations) {
    const std::string end = text_in(operation, "range_end");
    items.push_back((is_txn ? text_in(operation, "type") + " " : "") +
                    as_one_word(text_in(operation, "key")) +
                    (end.empty() ? "" : " up to " + as_one_word(end)));
  }
  if (is_txn && text_in(record, "code") == "OK" && !field_in<bool>(record, "succeeded"))
    text += " (else)";
  if (!items.empty())
    text += " " + first_few(items, items.size() + number_in(record, "omitted_operations"));
  if (const std::string lease = text_in(record, "lease"); !lease.empty()) text += " " + lease;
  if (const std::string subject = text_in(record, "subject"); !subject.empty())
    text += " " + as_one_word(subject);
  return text;
}

std::string outcome_in(const base::JsonReader& record) {
  std::vector<std::string> parts;
  if (const std::uint64_t deleted = number_in(record, "deleted"); deleted > 0) {
    auto keys = field_in<std::vector<std::string>>(record, "deleted_keys");
    for (std::string& key : keys) key = as_one_word(key);
    parts.push_back("deleted " + first_few(keys, deleted));
  }
  if (field_in<bool>(record, "key_unconfirmed")) parts.emplace_back("(perhaps not your key)");
  if (const std::uint64_t revision = number_in(record, "revision"); revision > 0)
    parts.push_back("at revision " + std::to_string(revision));
  if (const std::string error = text_in(record, "error"); !error.empty()) {
    parts.push_back(
        (field_in<bool>(record, "outcome_unknown") ? "may have taken effect: " : "failed: ") +
        error);
  }
  return parts.empty() ? "OK" : base::join(parts, " ");
}

// Phases that took less than a tenth of the time are left out.
std::string times_in(const base::JsonReader& record) {
  const auto shown = [](std::uint64_t us) {
    us = std::min<std::uint64_t>(us, UINT32_MAX * std::uint64_t{1000});
    return base::format_duration(std::chrono::microseconds(us < 10'000 ? us : us / 1000 * 1000));
  };
  const std::uint64_t took_us = number_in(record, "took_us");
  std::vector<std::string> phases;
  for (const std::string phase : {"turn", "raft", "queue", "work"}) {
    const std::uint64_t us = number_in(record, phase + "_us");
    if (us > took_us / 10) phases.push_back(phase + " " + shown(us));
  }
  return "took " + shown(took_us) + (phases.empty() ? "" : " (" + base::join(phases, ", ") + ")");
}

}  // namespace

Result<RequestLine> parse_request_line(std::string_view json) {
  if (!json.starts_with("{\"")) return fail(Errc::kInvalid, "json: not an object");
  TRY_ASSIGN(const auto record, base::JsonReader::parse(json));
  RequestLine line{.time = cli::on_one_line(text_in(record, "time")),
                   .complete_since = cli::on_one_line(text_in(record, "complete_since")),
                   .omitted = number_in(record, "omitted"),
                   .limited_by = cli::on_one_line(text_in(record, "limited_by")),
                   .dropped = number_in(record, "dropped")};
  if (line.time.empty()) return line;
  TRY_ASSIGN(const std::string request, request_in(record));
  line.text = cli::on_one_line(
      base::join({author_in(record), request, outcome_in(record), times_in(record)}, "  "));
  return line;
}

}  // namespace etcd::ctl
