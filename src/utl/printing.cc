#include "utl/printing.h"

#include <algorithm>
#include <cctype>
#include <vector>

#include "base/go_text.h"
#include "base/hex.h"
#include "base/json_writer.h"
#include "base/url.h"

namespace etcd::utl {

namespace {

using Row = std::vector<std::string>;

std::string print_row(const Row& titles, const Row& row, cli::Format format) {
  if (format == cli::Format::kTable) return cli::table(titles, {row});
  return base::join(row, ", ") + "\n";
}

std::string fields(const SnapshotStatus& status) {
  return cli::number_field("Hash", status.hash) + cli::number_field("Revision", status.revision) +
         cli::number_field("Keys", status.live_keys) + cli::number_field("Size", status.bytes) +
         cli::field("Version", status.version);
}

std::string json(const SnapshotStatus& status) {
  base::JsonWriter json;
  json.begin_object();
  json.key("hash").number(status.hash);
  json.key("revision").number(status.revision);
  json.key("totalKey").number(status.live_keys);
  json.key("totalSize").number(status.bytes);
  json.key("version").text(status.version);
  return json.end_object().take() + "\n";
}

std::string fields(const mvcc::HashKv& hash) {
  return cli::number_field("Hash", hash.hash) +
         cli::number_field("Hash revision", hash.revision.value) +
         cli::number_field("Compact revision", hash.compact_revision.value);
}

std::string json(const mvcc::HashKv& hash) {
  base::JsonWriter json;
  json.begin_object();
  json.key("hash").number(hash.hash);
  json.key("hashRevision").number(hash.revision.value);
  json.key("compactRevision").number(hash.compact_revision.value);
  return json.end_object().take() + "\n";
}

}  // namespace

tl::expected<cli::Format, cli::Failure> format_of(std::string_view name) {
  const auto format = cli::parse_format(name);
  if (!format) return cli::failed(cli::kExitBadFeature, "unsupported output format");
  if (format != cli::Format::kProtobuf) return *format;
  return cli::failed(cli::kExitBadFeature, "protobuf not supported as output format");
}

cli::Outcome outcome_of(const Status& status) {
  if (status) return {};
  const bool is_absent = status.error().code == Errc::kKeyNotFound;
  return cli::failed(is_absent ? cli::kExitNotFound : cli::kExitError, text_of(status.error()));
}

std::string print_status(const SnapshotStatus& status, cli::Format format) {
  if (format == cli::Format::kFields) return fields(status);
  if (format == cli::Format::kJson) return json(status);
  return print_row(
      {"hash", "revision", "total keys", "total size", "version"},
      {base::hex_number(status.hash), std::to_string(status.revision),
       std::to_string(status.live_keys), base::human_bytes(status.bytes), status.version},
      format);
}

std::string print_hash(const mvcc::HashKv& hash, cli::Format format) {
  if (format == cli::Format::kFields) return fields(hash);
  if (format == cli::Format::kJson) return json(hash);
  return print_row({"hash", "hash revision", "compact revision"},
                   {std::to_string(hash.hash), std::to_string(hash.revision.value),
                    std::to_string(hash.compact_revision.value)},
                   format);
}

std::string shell_word(const std::string& text) {
  const auto is_plain = [](unsigned char c) {
    return std::isalnum(c) != 0 ||
           std::string_view("/.:=,_-").find(static_cast<char>(c)) != std::string_view::npos;
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return text;
  std::string quoted = "'";
  for (const char c : text) quoted += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return quoted + "'";
}

std::string command_with(const std::vector<std::string>& words,
                         const std::vector<std::string>& flags) {
  std::vector<std::string> line;
  for (std::size_t i = 0; i < words.size(); ++i) {
    const std::string name = words[i].substr(0, words[i].find('='));
    const auto flag = name.starts_with("--") ? std::ranges::find(flags, name) : flags.end();
    if (flag == flags.end()) {
      line.push_back(shell_word(words[i]));
    } else if (name == words[i] && flag + 1 != flags.end() && !flag[1].starts_with("--")) {
      ++i;
    }
  }
  for (const std::string& flag : flags) line.push_back(shell_word(flag));
  return base::join(line, " ");
}

std::string text_of(const Error& error) {
  if (error.code == Errc::kCompacted) return "mvcc: required revision has been compacted";
  if (error.code == Errc::kFutureRevision) return "mvcc: required revision is a future revision";
  return describe(error);
}

}  // namespace etcd::utl
