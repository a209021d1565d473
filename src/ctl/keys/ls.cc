#include <unistd.h>

#include <algorithm>
#include <memory>

#include "base/escaped_text.h"
#include "cli/terminal.h"
#include "ctl/answers.h"
#include "ctl/commands.h"

namespace etcd::ctl {

namespace {

struct ListOptions {
  bool names_only = false;
  std::string separator = "/";
};

// A line of the listing: a key, or all keys with a common prefix.
struct Entry {
  std::string name;
  std::int64_t keys = 0;
  std::uint64_t bytes = 0;  // of keys and values
};

// The part of `key` up to and including the first separator after the prefix.
std::string entry_name(const std::string& key, std::size_t prefix_size,
                       const std::string& separator) {
  if (separator.empty()) return key;
  // Listing "/a" also lists the entries below "/a/".
  const bool is_at_separator = std::string_view(key).substr(prefix_size).starts_with(separator);
  const std::size_t from = prefix_size + (is_at_separator ? separator.size() : 0);
  const std::size_t end = key.find(separator, from);
  return end == std::string::npos ? key : key.substr(0, end + separator.size());
}

// Sums up the keys of each entry. Keys arrive in order, so an entry's keys follow each other.
class Listing {
 public:
  Listing(Session& session, const ListOptions& options, std::string prefix)
      : session_(session), options_(options), prefix_(std::move(prefix)) {}

  Answer<std::vector<Entry>> read_all() {
    TRY(session_.read_range(range(), {.on_key = [this](const client::KeyValue& kv) { add(kv); }}));
    return std::move(entries_);
  }

  // Reads pages of keys without values. If an entry continues after the end of a page, the server
  // counts its keys, and the next page begins after it.
  Answer<std::vector<Entry>> read_names() {
    client::RangeRequest next = range();
    next.keys_only = true;
    next.limit = kPageKeys;
    for (;;) {
      TRY_ASSIGN(const client::RangeResponse page, session_.call(next));
      for (const client::KeyValue& kv : page.kvs) add(kv);
      if (!page.more || page.kvs.empty()) return std::move(entries_);
      next.revision = next.revision == 0 ? page.header.revision : next.revision;
      Entry& last = entries_.back();
      next.key = page.kvs.back().key + '\0';
      if (last.name == page.kvs.back().key) continue;
      TRY_ASSIGN(last.keys, count_below(last.name, next.revision));
      next.key = client::end_of_prefix(last.name);
      if (next.key == client::kToTheEnd) return std::move(entries_);  // no key can follow
    }
  }

 private:
  static constexpr std::int64_t kPageKeys = 1000;

  Answer<std::int64_t> count_below(const std::string& name, std::int64_t revision) {
    client::RangeRequest below;
    below.key = name;
    below.range_end = client::end_of_prefix(name);
    below.revision = revision;
    below.count_only = true;
    TRY_ASSIGN(const client::RangeResponse response, session_.call(below));
    return response.count;
  }

  client::RangeRequest range() const {
    client::RangeRequest request;
    request.key = prefix_.empty() ? client::kToTheEnd : prefix_;
    request.range_end = client::end_of_prefix(prefix_);
    return request;
  }

  void add(const client::KeyValue& kv) {
    std::string name = entry_name(kv.key, prefix_.size(), options_.separator);
    if (entries_.empty() || entries_.back().name != name) entries_.push_back({std::move(name)});
    ++entries_.back().keys;
    entries_.back().bytes += kv.key.size() + kv.value.size();
  }

  Session& session_;
  const ListOptions& options_;
  const std::string prefix_;
  std::vector<Entry> entries_;
};

void print_json(const std::vector<Entry>& entries, bool names_only) {
  base::JsonWriter json;
  json.begin_array();
  for (const Entry& entry : entries) {
    json.begin_object().key("name").text(entry.name).key("keys").number(entry.keys);
    if (!names_only) json.key("bytes").number(entry.bytes);
    json.end_object();
  }
  cli::print_line(base::escaped_json(json.end_array().str()));
}

// Prints aligned columns with readable sizes on a terminal; otherwise exact numbers between tabs.
void print_simple(const Session& session, const std::vector<Entry>& entries, bool names_only) {
  const bool is_terminal = cli::is_terminal(STDOUT_FILENO);
  if (is_terminal && !entries.empty())
    cli::print_line(names_only ? "      KEYS NAME" : "      KEYS       SIZE  NAME");
  for (const Entry& entry : entries) {
    std::string keys = std::to_string(entry.keys), bytes = std::to_string(entry.bytes);
    if (is_terminal) {
      bytes = base::human_bytes(entry.bytes);
      keys = std::string(10 - std::min<std::size_t>(keys.size(), 10), ' ') + keys;
      bytes = std::string(10 - std::min<std::size_t>(bytes.size(), 10), ' ') + bytes + " ";
    }
    cli::print(keys + (is_terminal ? " " : "\t") +
               (names_only ? "" : bytes + (is_terminal ? " " : "\t")));
    session.print_bytes_line(session.options().hex ? entry.name : cli::listed_name(entry.name));
  }
}

// On a terminal, a level with a single prefix is skipped: `ls /` shows what is below /registry/.
Answer<std::vector<Entry>> read_entries(Session& session, const ListOptions& options,
                                        std::string prefix) {
  const bool descends = session.format() == cli::Format::kSimple && cli::is_terminal(STDOUT_FILENO);
  for (;;) {
    Listing listing(session, options, prefix);
    TRY_ASSIGN(std::vector<Entry> entries,
               options.names_only ? listing.read_names() : listing.read_all());
    if (!descends || entries.size() != 1 || entries[0].keys == 1 || entries[0].name == prefix)
      return entries;
    prefix = entries[0].name;
  }
}

cli::Outcome list(Session& session, const ListOptions& options, const cli::Arguments& arguments) {
  TRY(session.begin({cli::Format::kSimple, cli::Format::kJson, cli::Format::kTable}));
  TRY_ASSIGN(const std::vector<Entry> entries,
             read_entries(session, options, arguments.count() == 0 ? "" : arguments[0]));
  if (session.format() == cli::Format::kJson) print_json(entries, options.names_only);
  if (session.format() == cli::Format::kSimple) print_simple(session, entries, options.names_only);
  if (session.format() != cli::Format::kTable) return {};
  std::vector<std::vector<std::string>> rows;
  for (const Entry& entry : entries) {
    rows.push_back({base::escaped_text(entry.name), std::to_string(entry.keys),
                    options.names_only ? "" : base::human_bytes(entry.bytes)});
  }
  cli::print(cli::table({"name", "keys", "size"}, rows));
  return {};
}

}  // namespace

cli::Command ls_command(Session& session) {
  const auto options = std::make_shared<ListOptions>();
  return {.use = "ls [options] [prefix]",
          .summary = "Lists one level of keys below a prefix, with the number and size of keys",
          .group = kKeyCommands,
          .flags = {{.name = "names-only",
                     .value = &options->names_only,
                     .help = "leave out the sizes, so that no values are read"},
                    {.name = "separator",
                     .value = &options->separator,
                     .help = "text that separates levels"}},
          .run = [&session, options](const cli::Arguments& arguments) {
            return list(session, *options, arguments);
          }};
}

}  // namespace etcd::ctl
