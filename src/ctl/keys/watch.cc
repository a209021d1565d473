#include "client/watch.h"

#include <algorithm>
#include <memory>

#include "base/go_text.h"
#include "ctl/answers.h"
#include "ctl/commands.h"
#include "ctl/keys/input_lines.h"
#include "ctl/keys/watch_line.h"
#include "ctl/keys/words.h"
#include "ctl/program.h"

namespace etcd::ctl {

namespace {

const char* name_of(client::EventType type) {
  return type == client::EventType::kPut ? "PUT" : "DELETE";
}

// Go's etcdctl prints its client's struct: names are capitalized, and zero fields are not left out.
std::string watch_json(const client::WatchResponse& response) {
  base::JsonWriter json;
  json.begin_object().key("Header").raw(json_of(response.header)).key("Events");
  if (response.events.empty()) {
    json.raw("null");
  } else {
    json.begin_array();
    for (const client::Event& event : response.events) write_json(json, event);
    json.end_array();
  }
  json.key("CompactRevision")
      .number(response.compact_revision)
      .key("Canceled")
      .boolean(response.canceled);
  json.key("Created")
      .boolean(response.created)
      .key("CancelReason")
      .text(response.cancel_reason)
      .end_object();
  return json.take();
}

void print_response(const Session& session, const client::WatchResponse& response) {
  const bool hex = session.options().hex;
  if (session.format() == cli::Format::kJson) return cli::print_line(watch_json(response));
  if (session.format() == cli::Format::kProtobuf) {
    client::WatchResponse printed = response;
    printed.watch_id = 0;
    return cli::print(client::encode(printed));
  }
  const bool is_simple = session.format() == cli::Format::kSimple;
  if (!is_simple) cli::print(header_fields(response.header, hex));
  for (const client::Event& event : response.events) {
    cli::print(is_simple ? name_of(event.type) + std::string("\n")
                         : cli::field("Type", name_of(event.type)));
    if (event.prev_kv)
      is_simple ? print_kv(session, *event.prev_kv)
                : cli::print(kv_fields("Prev", *event.prev_kv, hex));
    is_simple ? print_kv(session, event.kv) : cli::print(kv_fields("", event.kv, hex));
  }
}

std::string quoted_list(const std::vector<std::string>& words) {
  std::string text = "[";
  for (const std::string& word : words) text += (text.size() > 1 ? " " : "") + base::go_quote(word);
  return text + "]";
}

// Runs watches and prints their events, until one of them fails or the input is invalid.
class Watcher {
 public:
  Watcher(Session& session, client::Client& client) : session_(session), client_(client) {}

  void begin(WatchOrder order) {
    const auto program = std::make_shared<std::vector<std::string>>(std::move(order.program));
    watches_.push_back(std::make_unique<client::Watch>(
        client_, std::move(order.request),
        client::Watch::Events{
            .on_response = [this, program](
                               const client::WatchResponse& response) { take(response, *program); },
            .on_end = [this](const client::Error& error,
                             const client::WatchResponse& last) { on_end(error, last); }}));
  }

  void ask_for_progress() {
    for (const auto& watch : watches_) watch->ask_for_progress();
  }

  void end(cli::Failure failure) {
    if (!failure_) failure_ = std::move(failure);
  }

  cli::Outcome run() {
    (void)session_.loop().run_until([this] { return failure_.has_value(); });
    return fail(*failure_);
  }

 private:
  void take(const client::WatchResponse& response, const std::vector<std::string>& program) {
    if (response.events.empty())
      cli::print_line("progress notify: " + std::to_string(response.header.revision));
    print_response(session_, response);
    if (const auto flushed = cli::flush(); !flushed) return end(flushed.error());
    for (const client::Event& event : response.events) {
      if (!program.empty() && !failure_) run_for(event, response.header.revision, program);
    }
  }

  void run_for(const client::Event& event, std::int64_t revision,
               const std::vector<std::string>& program) {
    const auto exit =
        run_program(program, {{"ETCD_WATCH_REVISION", std::to_string(revision)},
                              {"ETCD_WATCH_EVENT_TYPE", base::go_quote(name_of(event.type))},
                              {"ETCD_WATCH_KEY", base::go_quote(event.kv.key)},
                              {"ETCD_WATCH_VALUE", base::go_quote(event.kv.value)}});
    const std::string trouble = exit ? exit->text : exit.error().detail;
    if (trouble.empty()) return;
    cli::note("command " + quoted_list(program) + " error (" + trouble + ")");
    end({cli::kExitError});
  }

  void on_end(const client::Error& error, const client::WatchResponse& last) {
    cli::note("watch was canceled (" + error.text() + ")");
    if (last.canceled && session_.format() != cli::Format::kSimple) print_response(session_, last);
    // With `watch -i` the other watches continue.
    if (!is_interactive) end({cli::kExitInterrupted, "watch is canceled by the server"});
  }

 public:
  bool is_interactive = false;

 private:
  Session& session_;
  client::Client& client_;
  std::vector<std::unique_ptr<client::Watch>> watches_;
  std::optional<cli::Failure> failure_;
};

// Executes the lines of `watch -i`. Prints a note about most invalid lines and continues.
class LineReader {
 public:
  LineReader(Watcher& watcher, WatchVariables variables)
      : watcher_(watcher), variables_(std::move(variables)) {}

  void take(const std::string& line) {
    const auto words = split_words(line);
    if (!words) return watcher_.end({cli::kExitInvalidInput, words.error().detail});
    if (words->empty())
      return cli::note("Invalid command: " + line + " (watch and progress supported)");
    if (words->front() == "progress") return watcher_.ask_for_progress();
    if (words->front() != "watch")
      return cli::note("Invalid command " + line + " (only support watch)");
    if (words->size() < 2 && variables_.key.empty()) {
      return cli::note("Invalid command " + line + " (command type or key is not provided)");
    }
    begin_watch(line, {words->begin() + 1, words->end()});
  }

 private:
  void begin_watch(const std::string& line, const std::vector<std::string>& words) {
    WatchOptions options;
    cli::Command command{.use = "watch ...", .summary = "", .flags = flags_of(options)};
    const auto arguments = cli::read_flags(command, words);
    if (!arguments) return watcher_.end({cli::kExitBadArguments, arguments.error().detail});
    auto order = watch_order(options, variables_, *arguments);
    if (order) return watcher_.begin(std::move(*order));
    if (order.error().text.starts_with("bad number")) return watcher_.end(order.error());
    cli::note("Invalid command " + line + " (" + order.error().text + ")");
  }

  Watcher& watcher_;
  const WatchVariables variables_;
};

cli::Outcome watch(Session& session, const WatchOptions& options, const cli::Arguments& arguments) {
  TRY_ASSIGN(const WatchVariables variables, watch_variables());
  if (options.is_interactive && arguments.count() > 0)
    return cli::bad_arguments("with --interactive, type `watch KEY` instead of giving arguments");
  WatchOrder order;
  if (!options.is_interactive) {
    TRY_ASSIGN(order, watch_order(options, variables, arguments));
  }
  TRY(session.begin(kAllButTable));
  TRY_ASSIGN(client::Client* const client, session.lasting_client());
  Watcher watcher(session, *client);
  if (!options.is_interactive) {
    watcher.begin(std::move(order));
    return watcher.run();
  }
  watcher.is_interactive = true;
  LineReader reader(watcher, variables);
  InputLines lines(
      session.loop(), session.input_limit(),
      [&reader](const std::string& line) { reader.take(line); },
      [&watcher](const std::string& reason) {
        watcher.end({cli::kExitInvalidInput, "error reading watch request line: " + reason});
      });
  return watcher.run();
}

}  // namespace

cli::Command watch_command(Session& session) {
  const auto options = std::make_shared<WatchOptions>();
  return {
      .use = "watch [options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]",
      .summary = "Prints changes of keys as they happen",
      .description =
          "Prints changes of a key or a range as they happen, and runs a program for each if one "
          "is given.\n\n"
          "The program gets the change in the variables ETCD_WATCH_REVISION, "
          "ETCD_WATCH_EVENT_TYPE,\n"
          "ETCD_WATCH_KEY and ETCD_WATCH_VALUE. ETCDCTL_WATCH_KEY and ETCDCTL_WATCH_RANGE_END "
          "can replace\n"
          "the arguments.",
      .group = kKeyCommands,
      .flags = flags_of(*options),
      .run = [&session, options](const cli::Arguments& arguments) {
        return watch(session, *options, arguments);
      }};
}

}  // namespace etcd::ctl
