#include "config/config_file.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <map>
#include <vector>

#include "base/go_text.h"
#include "config/config_text.h"
#include "config/config_value.h"
#include "config/flags.h"
#include "config/old_flags.h"

namespace etcd::config {

namespace {

using Keys = std::map<std::string, YAML::Node>;

// In quotes it is a key as any other.
bool is_merge(const YAML::Node& key) { return key.Scalar() == "<<" && key.Tag() != "!"; }

// yaml-cpp takes a last line `name:etcd-1` for a key without a value. Such a value stands where its
// key does; one that was left empty stands behind the colon.
bool lacks_colon(const YAML::Node& key, const YAML::Node& value) {
  return value.IsNull() && value.Mark().pos == key.Mark().pos;
}

// Adds what a map holds, the maps that it merges (`<<: *base`) included, which yaml-cpp leaves to us. As in etcd the later one of equal keys counts, merged or
// not; of a list of maps the first. `around` are the maps that are being merged into. Nodes are reset(), not assigned: that would change the document for all
// who refer to the same one.
Status add_entries(const YAML::Node& map, std::vector<YAML::Node>& around, Keys& entries) {
  if (!map.IsMap()) return fail(Errc::kInvalid, "error converting YAML to JSON: yaml: map merge requires map or sequence of maps as the value");
  if (std::any_of(around.begin(), around.end(), [&](const YAML::Node& one) { return one.is(map); })) {
    return fail(Errc::kInvalid, "error converting YAML to JSON: yaml: anchor value contains itself");
  }
  around.push_back(map);
  for (const auto& item : map) {
    if (lacks_colon(item.first, item.second)) {
      throw YAML::Exception(item.first.Mark(), "could not find expected ': '");
    }
    if (is_merge(item.first) && item.second.IsSequence()) {
      for (std::size_t i = item.second.size(); i-- > 0;) TRY(add_entries(item.second[i], around, entries));
    } else if (is_merge(item.first)) {
      TRY(add_entries(item.second, around, entries));
    } else if (item.first.IsScalar()) {
      entries[item.first.Scalar()].reset(item.second);
    }
  }
  around.pop_back();
  return {};
}

bool holds_settings(const std::vector<Flag>& settings, const std::string& map) {
  return std::any_of(settings.begin(), settings.end(), [&](const Flag& setting) { return setting.file_key.starts_with(map); });
}

// All entries of the document under the path that leads to them, in lower case: Go's JSON decoder takes keys in any. It meets them in the order of
// their bytes, so that of two spellings the last one counts, but null says nothing.
Status collect(const YAML::Node& map, const std::string& prefix, const std::vector<Flag>& settings, Keys& keys) {
  Keys entries;
  std::vector<YAML::Node> around;
  TRY(add_entries(map, around, entries));
  for (const auto& [name, value] : entries) {
    const std::string path = prefix + base::lower_case(name);
    const auto [at, is_new] = keys.emplace(path, value);
    if (!is_new && kind_of(value) != YamlKind::kNull) at->second.reset(value);
    if (value.IsMap() && holds_settings(settings, path + "/")) TRY(collect(value, path + "/", settings, keys));
  }
  return {};
}

Status check_maps(const Keys& keys, const std::string& file) {
  for (const char* name : {"client-transport-security", "discovery-config", "peer-transport-security", "socket-options"}) {
    const auto at = keys.find(name);
    if (at == keys.end() || kind_of(at->second) == YamlKind::kMap ||
        kind_of(at->second) == YamlKind::kNull) {
      continue;
    }
    return refuse_value(file, at->second, name, "must be a map of settings");
  }
  // All of its entries may be commented out; those for clients may be, but here etcd insists.
  const auto peers = keys.find("peer-transport-security");
  if (peers != keys.end() && kind_of(peers->second) == YamlKind::kNull) {
    return fail(Errc::kInvalid, "invalid peer-transport-security");
  }
  return {};
}

// As etcd notes what was set: top-level keys, and those of peer-transport-security with "peer-" before them.
void note_set(const Keys& keys, Config& config) {
  constexpr std::string_view kPeer = "peer-transport-security/";
  for (const auto& [path, node] : keys) {
    if (path.find('/') == std::string::npos) config.explicitly_set.insert(path);
    if (path.starts_with(kPeer)) config.explicitly_set.insert("peer-" + path.substr(kPeer.size()));
  }
}

// etcd has no such settings: "data_dir", or "client-transport-security.ca-file".
Texts unknown_settings(const Keys& keys, const std::vector<Flag>& settings) {
  Texts unknown;
  for (const auto& [path, node] : keys) {
    const auto is_it = [&](const Flag& setting) { return key_of(setting) == path; };
    const bool is_known =
        std::ranges::any_of(settings, is_it) || holds_settings(settings, path + "/");
    if (is_known || kind_of(node) == YamlKind::kNull) continue;
    unknown.push_back(path);
    std::ranges::replace(unknown.back(), '/', '.');
  }
  return unknown;
}

Status read_keys(const Keys& keys, const std::vector<Flag>& settings, Config& config) {
  TRY(check_maps(keys, config.config_file));
  const std::string initial_cluster = config.cluster.initial_cluster;
  for (const Flag& flag : settings) {
    const auto at = keys.find(std::string(key_of(flag)));
    if (at == keys.end() || kind_of(at->second) == YamlKind::kNull) continue;
    TRY(read_value(config.config_file, flag, at->second));
  }
  note_set(keys, config);
  const bool discovers = !config.discovery.srv.empty() || !config.discovery.endpoints.empty();
  if (discovers && config.cluster.initial_cluster == initial_cluster) config.cluster.initial_cluster.clear();
  if (config.cluster.initial_cluster_state.empty()) config.cluster.initial_cluster_state = "new";
  if (config.security.self_signed_cert_validity_years == 0) config.security.self_signed_cert_validity_years = 1;
  return {};
}

// Makes comments of the lines "---" before the first setting. The first document alone counts, and
// it is empty if a template writes such a line before a text that begins with its own.
std::string without_empty_documents(std::string text) {
  for (std::size_t at = 0, end = 0; at < text.size(); at = end + 1) {
    end = std::min(text.find('\n', at), text.size());
    const std::string_view line(&text[at], end - at);
    const std::string_view content = base::trimmed(line.substr(0, line.find('#')));
    const bool is_marker = content == "---" || content == "...";
    if (!content.empty() && !is_marker) break;
    if (is_marker) text[at] = '#';
  }
  return text;
}

void note_further_document(std::string_view text, Config& config) {
  constexpr std::string_view kMarker = "\n---\n";
  const std::size_t at = text.find(kMarker);
  if (at == text.npos || at + kMarker.size() == text.size()) return;
  const auto lines = std::ranges::count(text.substr(0, at + 1), '\n');
  config.unknown_settings.push_back("all that follows --- in line " + std::to_string(lines + 1));
}

// A marker behind the last line. With it yaml-cpp refuses a text whose closing quote is missing;
// without, the text goes to the end of the file.
constexpr std::string_view kEnd = "...\n";

std::string with_end(std::string text) {
  if (!text.empty() && !text.ends_with('\n')) text += '\n';
  return text.append(kEnd);
}

// Faults within brackets, as in JSON, or quotes: tabs are allowed there.
bool is_within_brackets(std::string_view message) {
  using namespace YAML::ErrorMsg;
  const std::string_view faults[] = {END_OF_MAP_FLOW, END_OF_SEQ_FLOW, FLOW_END, INVALID_ESCAPE,
                                     INVALID_UNICODE};
  return std::ranges::any_of(faults, [&](auto fault) { return message.starts_with(fault); });
}

// Go's words for an end too early, for a missing comma, and for a tab in the indentation, which
// looks like spaces.
std::string reason_of(const YAML::Exception& fault, std::string_view text) {
  const auto lines = base::split(text, '\n');
  const auto at = static_cast<std::size_t>(fault.mark.line);
  if (at + 2 >= lines.size()) return "found unexpected end of stream";
  if (fault.msg == YAML::ErrorMsg::END_OF_MAP_FLOW) return "did not find expected ',' or '}'";
  if (fault.msg == YAML::ErrorMsg::END_OF_SEQ_FLOW) return "did not find expected ',' or ']'";
  if (is_within_brackets(fault.msg)) return fault.msg;
  const std::string_view line = at < lines.size() ? lines[at] : "";
  const bool has_tab = line.substr(0, line.find_first_not_of(" \t")).find('\t') != line.npos;
  return has_tab ? "found character that cannot start any token: a tab" : fault.msg;
}

}  // namespace

Status read_config_file(std::string_view file, Config& config) {
  Keys keys;
  TRY_ASSIGN(std::string read, config_text(file));
  read = without_empty_documents(std::move(read));
  const std::string text = with_end(read);
  try {
    const YAML::Node document = YAML::Load(text);
    const YamlKind kind = kind_of(document);
    if (kind != YamlKind::kMap && kind != YamlKind::kNull) {
      // etcd's own text, and what helps.
      return fail(Errc::kInvalid,
                  "error unmarshaling JSON: while decoding JSON: json: cannot unmarshal " +
                      std::string(name_of(kind)) + " into Go value of type embed.configYAML; " +
                      config.config_file + ": expected settings in YAML, such as \"name: default\"" +
                      (document.IsScalar()
                           ? "; variables such as ETCD_NAME belong in the environment"
                           : ""));
    }
    std::vector<Flag> settings = file_table(config);
    std::ranges::copy(old_flag_table(config), std::back_inserter(settings));
    if (kind == YamlKind::kMap) TRY(collect(document, "", settings, keys));
    config.unknown_settings = unknown_settings(keys, settings);
    note_further_document(read, config);
    return read_keys(keys, settings, config);
  } catch (const YAML::Exception& fault) {
    return fail(Errc::kInvalid, "error converting YAML to JSON: yaml: line " +
                                    std::to_string(fault.mark.line + 1) + ": " +
                                    reason_of(fault, text));
  }
}

}  // namespace etcd::config
