#include "base/escaped_text.h"
#include "cli/quoting.h"
#include "ctl/commands.h"
#include "reach/pages.h"

namespace etcd::ctl {

namespace {

constexpr std::string_view kSpaceHelp =
    R"(Shows how much of the database the keys below each prefix take.
It asks the first endpoint, which must run etcd++. With authentication it needs the role root.

Columns:
  SIZE       the bytes of keys and values in all revisions
  NEWEST     the bytes that remain after a compaction
  KEYS       the keys that exist
  REVISIONS  their revisions, including those of deleted keys

Examples:
  etcdctl space
  etcdctl space /registry/pods/
  etcdctl space -w json)";

cli::Outcome show_space(Session& session, const cli::Arguments& arguments) {
  TRY(session.begin({cli::Format::kSimple, cli::Format::kJson}));
  const std::string prefix = arguments.count() == 0 ? "" : arguments[0];
  const std::string format = session.format() == cli::Format::kJson ? "json" : "text";
  if (session.endpoints().empty()) return cli::bad_arguments("--endpoints is empty");
  const std::string& endpoint = session.endpoints().front();
  const auto page = reach::body_of(
      reach::get_page(session, endpoint,
                      {"/debug/space?format=" + format + "&prefix=" + cli::query_escaped(prefix)}));
  if (!page) return cli::failed(cli::kExitError, endpoint + ": " + page.error().detail);
  cli::print(format == "json" ? base::escaped_json(*page) : *page);
  return {};
}

}  // namespace

cli::Command space_command(Session& session) {
  return {.use = "space [prefix]",
          .summary = "Shows how much of the database the keys below each prefix take",
          .description = kSpaceHelp,
          .group = kClusterCommands,
          .run = [&session](const cli::Arguments& arguments) {
            return show_space(session, arguments);
          }};
}

}  // namespace etcd::ctl
