#include "mvcc/space_report.h"

#include <array>

#include "base/go_text.h"
#include "base/log.h"

namespace etcd::mvcc {

namespace {

constexpr std::size_t kColumn = 12;

std::string cells(const std::array<std::string, 4>& texts) {
  std::string line;
  for (const std::string& text : texts) {
    line.append(kColumn - std::min(text.size(), kColumn - 1), ' ').append(text);
  }
  return line + "  ";
}

std::string cells_of(const KeyUsage& usage) {
  return cells({base::human_bytes(static_cast<std::uint64_t>(usage.bytes)),
                base::human_bytes(static_cast<std::uint64_t>(usage.current_bytes)),
                std::to_string(usage.keys), std::to_string(usage.revisions)});
}

std::string shown_prefix(const std::string& prefix) {
  const std::string quoted = base::go_quote(prefix);
  return quoted.size() == prefix.size() + 2 ? prefix : quoted;
}

void write_usage(base::JsonWriter& json, const KeyUsage& usage) {
  json.field("keys", usage.keys).field("revisions", usage.revisions).field("bytes", usage.bytes);
  json.field("current_bytes", usage.current_bytes);
}

}  // namespace

std::string space_text(const KeyGroups& found) {
  std::string text = cells({"SIZE", "NEWEST", "KEYS", "REVISIONS"}) + "PREFIX\n";
  for (const KeyGroup& group : found.groups) {
    text += cells_of(group) + shown_prefix(group.prefix) + "\n";
  }
  if (found.others.revisions > 0) text += cells_of(found.others) + "(others)\n";
  return text;
}

std::string space_json(const KeyGroups& found, std::string_view prefix,
                       const std::function<void(base::JsonWriter&)>& add_fields) {
  base::JsonWriter json;
  json.begin_object().key("prefix").raw(base::json_string(prefix)).key("groups").begin_array();
  for (const KeyGroup& group : found.groups) {
    write_usage(json.begin_object().key("prefix").raw(base::json_string(group.prefix)), group);
    json.end_object();
  }
  write_usage(json.end_array().key("others").begin_object(), found.others);
  json.end_object();
  if (add_fields) add_fields(json);
  return json.end_object().take() + '\n';
}

}  // namespace etcd::mvcc
