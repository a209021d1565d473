#include <memory>
#include <type_traits>

#include "base/go_text.h"
#include "ctl/commands.h"
#include "ctl/keys/changes.h"
#include "ctl/keys/comparison.h"
#include "ctl/keys/requests.h"
#include "ctl/keys/txn_input.h"
#include "ctl/keys/words.h"

namespace etcd::ctl {

namespace {

tl::unexpected<cli::Failure> bad_input(const std::string& text) {
  return cli::failed(cli::kExitInvalidInput, text);
}

// Parses the words after the command's name with the flags of that command, and builds its request.
template <typename Options, typename Make>
std::invoke_result_t<Make, Options, cli::Arguments> request_of(
    const std::string& line, const std::vector<std::string>& words, Make make) {
  Options options;
  cli::Command command{.use = "request <key> [value or range_end]",
                       .counts_arguments = words.front() == "del",
                       .summary = "",
                       .flags = flags_of(options)};
  const auto arguments = cli::read_flags(command, {words.begin() + 1, words.end()});
  if (!arguments)
    return bad_input("invalid txn request: " + line + " (" + arguments.error().detail + ")");
  return make(options, *arguments);
}

Answer<client::RequestOp> parse_operation(const std::string& line, const TxnInput& input) {
  const auto words = split_words(line);
  if (!words) return bad_input(words.error().detail);
  if (words->size() < 2) return bad_input("invalid txn compare request: " + line);
  const std::string& name = words->front();
  client::RequestOp operation;
  if (name == "get") {
    TRY_ASSIGN(operation.request_range, request_of<GetOptions>(line, *words, range_request));
  } else if (name == "put") {
    const auto make = [&](const PutOptions& options,
                          const cli::Arguments& arguments) -> Answer<client::PutRequest> {
      // The rest of a file is the rest of the transaction, and must not become the value.
      if (arguments.count() == 1 && !options.ignore_value && !input.is_terminal())
        return cli::bad_arguments(
            "put command needs 1 argument and input from stdin or 2 arguments");
      return put_request(options, arguments, input.limit());
    };
    TRY_ASSIGN(operation.request_put, request_of<PutOptions>(line, *words, make));
  } else if (name == "del") {
    TRY_ASSIGN(operation.request_delete_range,
               request_of<DelOptions>(line, *words, delete_request));
  } else {
    return bad_input("invalid txn request: " + line);
  }
  return operation;
}

cli::Outcome read_operations(TxnInput& input, std::vector<client::RequestOp>& operations) {
  return input.read_part([&](const std::string& line) -> cli::Outcome {
    TRY_ASSIGN(client::RequestOp operation, parse_operation(line, input));
    operations.push_back(std::move(operation));
    return {};
  });
}

cli::Outcome read_comparisons(TxnInput& input, std::vector<client::Compare>& comparisons) {
  return input.read_part([&](const std::string& line) -> cli::Outcome {
    auto comparison = parse_comparison(line);
    if (!comparison) return bad_input(comparison.error().detail);
    comparisons.push_back(std::move(*comparison));
    return {};
  });
}

Answer<client::TxnRequest> read_request(TxnInput input, bool is_interactive) {
  const auto prompt = [is_interactive](std::string_view text) {
    if (!is_interactive) return;
    cli::print_line(text);
    (void)cli::flush();
  };
  client::TxnRequest request;
  prompt("compares:");
  TRY(read_comparisons(input, request.compare));
  prompt("success requests (get, put, del):");
  TRY(read_operations(input, request.success));
  prompt("failure requests (get, put, del):");
  TRY(read_operations(input, request.failure));
  TRY(input.finish());
  if (request.compare.empty() && !request.failure.empty()) {
    const std::string never = "without comparisons, the failure requests never run";
    if (request.success.empty())
      return bad_input(never + "; put only one empty line before the requests");
    cli::note("Warning: " + never);
  }
  return request;
}

// ---- The response

void print_responses(const Session& session, const client::TxnResponse& response) {
  cli::print_line(response.succeeded ? "SUCCESS" : "FAILURE");
  for (const client::ResponseOp& operation : response.responses) {
    cli::print("\n");
    if (operation.response_put) views_of(session, *operation.response_put).simple();
    if (operation.response_delete_range)
      views_of(session, *operation.response_delete_range).simple();
    if (!operation.response_range) continue;
    for (const client::KeyValue& kv : operation.response_range->kvs) print_kv(session, kv);
  }
}

// Each response within that of the transaction has its own header.
template <typename Response>
void print_inner_fields(const Session& session, const Response& response) {
  cli::print(header_fields(response.header, session.options().hex));
  views_of(session, response).fields();
}

void print_fields(const Session& session, const client::TxnResponse& response) {
  const bool hex = session.options().hex;
  cli::print(cli::field("Succeeded", response.succeeded ? "true" : "false"));
  for (const client::ResponseOp& operation : response.responses) {
    if (operation.response_put) print_inner_fields(session, *operation.response_put);
    if (operation.response_delete_range)
      print_inner_fields(session, *operation.response_delete_range);
    if (!operation.response_range) continue;
    const client::RangeResponse& range = *operation.response_range;
    cli::print(header_fields(range.header, hex));
    for (const client::KeyValue& kv : range.kvs) cli::print(kv_fields("", kv, hex));
    cli::print(cli::field("More", range.more ? "true" : "false") +
               cli::number_field("Count", range.count));
  }
}

// Go's etcdctl wraps each response in an object: {"Response":{"response_put":{...}}}.
void print_json(const client::TxnResponse& response) {
  client::TxnResponse head = response;
  head.responses.clear();
  std::string json = json_of(head);
  if (!response.responses.empty()) {
    json.pop_back();
    json += json == "{" ? "\"responses\":[" : ",\"responses\":[";
    for (const client::ResponseOp& operation : response.responses)
      json += "{\"Response\":" + json_of(operation) + "},";
    json.back() = ']';
    json += '}';
  }
  cli::print_line(json);
}

cli::Outcome txn(Session& session, bool is_interactive, const cli::Arguments& arguments) {
  if (arguments.count() != 0) return cli::bad_arguments("txn command does not accept argument");
  TRY(session.begin(kAllButTable));
  TRY(session.client());  // a password that it asks for comes before the transaction
  TRY_ASSIGN(const client::TxnRequest request,
             read_request(TxnInput(session.input_limit()), is_interactive));
  TRY_ASSIGN(const client::TxnResponse response, session.call(request));
  if (response.succeeded && request.success.empty() && !request.failure.empty())
    cli::note("No request has run: those after the second empty line run only on failure.");
  if (session.format() == cli::Format::kJson) {
    print_json(response);
    return {};
  }
  show(session, response,
       {.simple = [&] { print_responses(session, response); },
        .fields = [&] { print_fields(session, response); }});
  return {};
}

}  // namespace

cli::Command txn_command(Session& session) {
  const auto is_interactive = std::make_shared<bool>(false);
  return {
      .use = "txn [options]",
      .counts_arguments = true,
      .summary = "Executes several requests in one transaction",
      .description =
          "Reads a transaction from stdin and executes it. It has three parts: comparisons, "
          "requests to\n"
          "execute if all comparisons hold, and requests to execute otherwise. Each line has one "
          "comparison\n"
          "or request, and each part ends with an empty line.\n\n"
          "  mod(\"key1\") > \"0\"\n\n"
          "  put key1 \"changed\"\n\n"
          "  put key1 \"new\"\n"
          "  put key2 'as it is'\n\n"
          "Comparisons can use value, version, create and mod (revisions) or lease, with =, !=, "
          "< and >.",
      .group = kKeyCommands,
      .flags = {{.name = "interactive",
                 .value = is_interactive.get(),
                 .help = "prompt for each part",
                 .letter = 'i'}},
      .run = [&session, is_interactive](const cli::Arguments& arguments) {
        return txn(session, *is_interactive, arguments);
      }};
}

}  // namespace etcd::ctl
