// Session: the global flags, the client and the output format, which all commands of etcdctl share.
//
// Owner: main(); one thread. Each command calls begin() first, which reads the environment
// variables and rejects an output format that the command does not support, before a request is
// sent.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "cli/command.h"
#include "cli/output.h"
#include "client/client.h"
#include "client/range_reader.h"
#include "reach/connector.h"

namespace etcd::ctl {

using reach::Answer;

// "etcdserver: key not found", with exit status 1.
cli::Failure failure_of(const client::Error& error);

// The error text for input that exceeds Session::input_limit().
std::string too_large(std::string_view what, std::size_t limit);

struct GlobalOptions : reach::Flags {
  std::string write_out = "simple";
  bool hex = false;
  bool debug = false;
};
std::vector<cli::Flag> global_flags(GlobalOptions& options);

using Formats = std::vector<cli::Format>;
inline const Formats kAllButTable = {cli::Format::kSimple, cli::Format::kFields, cli::Format::kJson,
                                     cli::Format::kProtobuf};
inline const Formats kAllButProtobuf = {cli::Format::kSimple, cli::Format::kFields,
                                        cli::Format::kJson, cli::Format::kTable};
inline const Formats kNoFields = {cli::Format::kSimple, cli::Format::kJson, cli::Format::kProtobuf};
// For commands whose output does not depend on the format.
inline const Formats kAnyFormat = {};

class Session : public reach::Connector {
 public:
  // `flags` are the program's global flags, bound to `options`.
  Session(GlobalOptions& options, std::vector<cli::Flag>& flags)
      : Connector(options), options_(options), table_(flags) {}

  cli::Outcome begin(const Formats& formats);
  // Sets flags from ETCDCTL_* variables. Commands that need no server call this instead of begin().
  void read_environment() { reach::read_variables(options_, table_); }
  cli::Format format() const { return format_; }
  const GlobalOptions& options() const { return options_; }

  // Sends the request to one of the endpoints and waits for the response, at most
  // --command-timeout.
  template <typename Request>
  Answer<typename Request::Response> call(const Request& request,
                                          const client::CallOptions& limits = {}) {
    TRY_ASSIGN(client::Client* const connected, client());
    auto response = connected->call(request, limits);
    if (!response) return fail(failure_of(response.error()));
    return std::move(*response);
  }
  // Reads a range in parts, and calls `after_pause` after each pause and at the end. Returns true
  // if the request's limit has cut the range.
  Answer<bool> read_range(client::RangeRequest request, client::RangeReader::Options options,
                          const std::function<cli::Outcome()>& after_pause = {});
  // The maximum size of a value, transaction or line that a command reads. It is larger than any
  // request that this session can send.
  std::size_t input_limit() const;

  // Print `bytes` in the `simple` format: unchanged, in hex with --hex, or with escaped control
  // characters if stdout is a terminal.
  void print_bytes(std::string_view bytes) const;
  void print_bytes_line(std::string_view bytes) const;

 private:
  GlobalOptions& options_;
  std::vector<cli::Flag>& table_;
  cli::Format format_ = cli::Format::kSimple;
  bool is_terminal_ = false;
};

}  // namespace etcd::ctl
