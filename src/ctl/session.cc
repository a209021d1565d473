#include "ctl/session.h"

#include <unistd.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/go_text.h"
#include "base/hex.h"
#include "cli/environment.h"
#include "cli/terminal.h"

namespace etcd::ctl {

namespace {

constexpr std::string_view kPrefix = "ETCDCTL";
constexpr std::size_t kMinInputLimitBytes = std::size_t{32} << 20;

std::string_view name_of(cli::Format format) {
  switch (format) {
    case cli::Format::kSimple: return "simple";
    case cli::Format::kFields: return "fields";
    case cli::Format::kJson: return "json";
    case cli::Format::kProtobuf: return "protobuf";
    case cli::Format::kTable: return "table";
  }
  return "";
}

void print_settings(const std::vector<cli::Flag>& flags) {
  std::vector<std::string> lines;
  for (const cli::Flag& flag : flags) {
    const bool is_secret =
        flag.name == "password" || flag.name == "auth-jwt-token" || flag.name == "user";
    const std::string value = cli::print_value(flag.value);
    lines.push_back(cli::variable_name(kPrefix, flag.name) + "=" +
                    (is_secret && !value.empty() ? "***" : value));
  }
  std::ranges::sort(lines);
  for (const std::string& line : lines) cli::note(line);
}

}  // namespace

cli::Failure failure_of(const client::Error& error) {
  return {cli::kExitError, error.text()};
}

cli::Outcome Session::begin(const Formats& formats) {
  read_environment();
  if (options_.debug) print_settings(table_);
  const auto format = cli::parse_format(options_.write_out);
  if (!format) return cli::failed(cli::kExitBadFeature, "unsupported output format");
  format_ = *format;
  if (!formats.empty() && std::ranges::find(formats, format_) == formats.end()) {
    return cli::failed(cli::kExitBadFeature,
                       std::string(name_of(format_)) + " not supported as output format");
  }
  is_terminal_ = cli::is_terminal(STDOUT_FILENO);
  return prepare();
}

Answer<bool> Session::read_range(client::RangeRequest request, client::RangeReader::Options options,
                                 const std::function<cli::Outcome()>& after_pause) {
  TRY_ASSIGN(client::Client* const connected, client());
  options.stream = patient();
  client::RangeReader reader(*connected, std::move(request), std::move(options));
  while (!reader.is_done()) {
    if (const auto read = reader.read(); !read) return fail(failure_of(read.error()));
    if (after_pause) TRY(after_pause());
  }
  return reader.has_more();
}

// An escape in JSON or in a transaction takes up to six bytes for one.
std::size_t Session::input_limit() const {
  const auto request_bytes = std::clamp<std::int64_t>(options_.max_request_bytes, 0, INT32_MAX);
  return std::max(kMinInputLimitBytes, 8 * static_cast<std::size_t>(request_bytes));
}

void Session::print_bytes(std::string_view bytes) const {
  if (options_.hex) {
    for (const char byte : bytes) cli::print("\\x" + base::to_hex({&byte, 1}));
  } else if (is_terminal_) {
    cli::print(cli::printable(bytes));
  } else {
    cli::print(bytes);
  }
}

void Session::print_bytes_line(std::string_view bytes) const {
  print_bytes(bytes);
  cli::print("\n");
}

std::string too_large(std::string_view what, std::size_t limit) {
  return std::string(what) + " is larger than " + std::to_string(limit >> 20) +
         " MiB; a higher --max-request-bytes raises this limit";
}

std::vector<cli::Flag> global_flags(GlobalOptions& o) {
  std::vector<cli::Flag> flags = {
      {.name = "debug", .value = &o.debug, .help = "print all settings to stderr"},
      {.name = "write-out",
       .value = &o.write_out,
       .help = "output format: fields, json, protobuf, simple, table",
       .letter = 'w',
       .choices = cli::kFormats},
      {.name = "hex", .value = &o.hex, .help = "print keys, values and ids in hex"},
  };
  std::ranges::move(reach::table_of(o), std::back_inserter(flags));
  return flags;
}

}  // namespace etcd::ctl
