#include "cli/command.h"

#include <gtest/gtest.h>

#include <map>

#include "base/url.h"
#include "cli/completion.h"
#include "cli/surplus.h"

namespace etcd::cli {
namespace {

// A tool with commands and flags like those of etcd's tools. `log_` records which command ran.
class CommandTest : public testing::Test {
 protected:
  CommandTest() {
    program_.groups = {"Keys", "Others"};
    program_.shows_global_flags = false;
    program_.help_footer = "The end.";
    program_.root.flags = {{.name = "format",
                            .value = &format_,
                            .help = "how",
                            .letter = 'w',
                            .choices = {"json", "simple"}},
                           {.name = "hex", .value = &hex_, .help = "in hex"}};
    program_.root.commands = {
        {.use = "get [options] <key> [end] [more]",
         .summary = "Prints a key",
         .group = "Keys",
         .flags = {{.name = "prefix", .value = &prefix_, .help = "all that begin so"},
                   {.name = "limit", .value = &limit_, .help = "at most"}},
         .run = logged("get")},
        {.use = "lease <subcommand>",
         .summary = "Does things to leases",
         .group = "Others",
         .flags = {{.name = "all", .value = &all_, .help = "all of them"}},
         .commands = {{.use = "grant <ttl>", .summary = "Makes one", .run = logged("grant")},
                      {.use = "list", .summary = "Lists them", .run = logged("list")}}},
        {.use = "lock <name>", .summary = "Locks", .group = "Others", .run = logged("lock")},
        {.use = "restore",
         .summary = "Restores",
         .group = "Others",
         .flags =
             {{.name = "data-dir", .value = &format_, .help = "where to", .is_required = true}},
         .run = logged("restore")},
    };
    program_.root.commands.push_back(completion_command("tool"));
    program_.root.commands.back().group = "Others";
  }

  std::function<Outcome(const Arguments&)> logged(const std::string& name) {
    return [this, name](const Arguments& arguments) -> Outcome {
      log_ += name + "(" + base::join(arguments.words, " ") + ")";
      if (arguments.before_dashes) log_ += "@" + std::to_string(*arguments.before_dashes);
      if (arguments.count() > 0 && arguments[0] == "bad") return bad_arguments("no good");
      return {};
    };
  }

  struct Ran {
    int status;
    std::string log, out, err;
  };
  Ran run_tool(std::vector<std::string> words) {
    log_.clear();
    testing::internal::CaptureStdout();
    testing::internal::CaptureStderr();
    const int status = run(program_, std::move(words));
    std::string err = testing::internal::GetCapturedStderr();
    return {status, log_, testing::internal::GetCapturedStdout(), std::move(err)};
  }

  Program program_{.root = {.use = "tool", .summary = "A tool."}};
  std::string format_ = "simple";
  bool hex_ = false, prefix_ = false, all_ = false;
  std::int64_t limit_ = 0;
  std::string log_;
};

TEST_F(CommandTest, AcceptsFlagsAndArgumentsInAnyOrder) {
  EXPECT_EQ(run_tool({"--limit", "3", "get", "a", "--prefix", "-wjson", "b", "--", "--hex"}).log,
            "get(a b --hex)@2");
  EXPECT_EQ(limit_, 3);
  EXPECT_TRUE(prefix_);
  EXPECT_FALSE(hex_);
  EXPECT_EQ(format_, "json");
}

TEST_F(CommandTest, RefusesArgumentsThatTheUsageDoesNotShow) {
  const Ran ran = run_tool({"lock", "my", "name"});
  EXPECT_EQ(ran.status, kExitBadArguments);
  EXPECT_EQ(ran.log, "");
  EXPECT_EQ(ran.err,
            "Error: unexpected argument \"name\": quote an argument that contains spaces\n");
  EXPECT_TRUE(run_tool({"lease", "list", "--all", "false"}).err.contains("--flag=false"));
  EXPECT_TRUE(run_tool({"restore", "--data-dir=a", "b"}).err.contains("use --data-dir"));
  EXPECT_EQ(run_tool({"lease", "list", ""}).log, "list()");
  EXPECT_EQ(run_tool({"lease", "list", "", "x"}).status, kExitBadArguments);
}

TEST(Usage, CountsTheArguments) {
  for (const auto& [use, count] : std::map<std::string_view, std::size_t>{
           {"defrag", 0},
           {"top [options]", 0},
           {"put [options] <key> <value> (<value> can also be given from stdin)", 2},
           {"grant-permission [options] <role name> <permission type> <key> [endkey]", 4},
           {"requests (--slow | --deleted) [options] [key]", 1},
           {"export [prefix] {--archive ARCHIVE | --from PATH} [options]", 1},
           {"restore {--settings-from SOURCE | <archive> --data-dir DIR} [options]", 1},
           {"remove <archive> --history {id} [--write] [--at {time}]", 1},
           {"issue NAME", 1},
           {"lock <name> [command arg1 ...]", SIZE_MAX}}) {
    EXPECT_EQ(max_arguments(use), count) << use;
  }
}

TEST_F(CommandTest, AcceptsUniquePrefixesOfNames) {
  EXPECT_EQ(run_tool({"le", "gr", "5", "--all"}).log, "grant(5)");
  EXPECT_EQ(run_tool({"l"}).err,
            "Error: unknown command \"l\" for \"tool\"\n\nDid you mean this?\n\tlease\n\tlock\n\n"
            "Run 'tool --help' for usage.\n");
}

TEST_F(CommandTest, FailsOnAnUnknownSubcommand) {
  const Ran ran = run_tool({"lease", "lost"});
  EXPECT_EQ(ran.status, 1);
  EXPECT_EQ(ran.err,
            "Error: unknown command \"lost\" for \"tool lease\"\n\nDid you mean this?\n\tlist\n\n"
            "Run 'tool lease --help' for usage.\n");
  EXPECT_EQ(run_tool({"lease", "lost", "--help"}).status, 1);
  EXPECT_EQ(run_tool({"help", "lost"}).status, 1);
  EXPECT_EQ(run_tool({"help", "lease", "lost"}).status, 1);
  EXPECT_EQ(run_tool({"lease"}).status, 0);
}

TEST_F(CommandTest, SelectsAHiddenCommandOnlyByItsFullName) {
  program_.root.commands[2].is_hidden = true;
  EXPECT_EQ(run_tool({"l", "list"}).log, "list()");
  EXPECT_EQ(run_tool({"lock"}).log, "lock()");
}

TEST_F(CommandTest, CompletesNoFilesForCommandsThatTakeNone) {
  EXPECT_EQ(run_tool({"__complete", "lease", "grant", ""}).out, ":0\n");
  program_.root.commands[1].completes_files = false;
  EXPECT_EQ(run_tool({"__complete", "lease", "grant", ""}).out, ":4\n");
}

TEST_F(CommandTest, TakesTheWordAfterAnUnknownFlagForItsValue) {
  EXPECT_EQ(run_tool({"--bogus", "get", "abc"}).err,
            "Error: unknown command \"abc\" for \"tool\"\nRun 'tool --help' for usage.\n");
}

TEST_F(CommandTest, ExplainsInvalidFlagsAndArguments) {
  const auto first_line = [&](std::vector<std::string> words) {
    const Ran ran = run_tool(std::move(words));
    EXPECT_EQ(ran.status, 1);
    EXPECT_EQ(ran.log, "");
    return ran.err.substr(0, ran.err.find('\n'));
  };
  EXPECT_EQ(first_line({"get", "--bogus"}), "Error: unknown flag: --bogus");
  EXPECT_EQ(first_line({"get", "-xw"}), "Error: unknown shorthand flag: 'x' in -xw");
  EXPECT_EQ(first_line({"get", "--limit"}), "Error: flag needs an argument: --limit");
  EXPECT_EQ(first_line({"get", "-w"}), "Error: flag needs an argument: 'w' in -w");
  EXPECT_EQ(first_line({"get", "---"}), "Error: bad flag syntax: ---");
  EXPECT_EQ(first_line({"get", "--limit=x"}),
            "Error: invalid argument \"x\" for \"--limit\" flag: strconv.ParseInt: parsing \"x\": "
            "invalid syntax");
  EXPECT_EQ(first_line({"restore"}), "Error: required flag(s) \"data-dir\" not set");
  EXPECT_EQ(first_line({"completion"}), "Error: accepts 1 arg(s), received 0");
  EXPECT_EQ(first_line({"completion", "dash"}),
            "Error: invalid argument \"dash\" for \"tool completion\"");
}

TEST_F(CommandTest, ReturnsTheExitStatusOfAFailure) {
  const Ran ran = run_tool({"get", "bad"});
  EXPECT_EQ(ran.status, 128);
  EXPECT_EQ(ran.err, "Error: no good\n");
}

TEST_F(CommandTest, PrintsHelp) {
  const Ran ran = run_tool({"lease", "--help"});
  EXPECT_EQ(ran.status, 0);
  EXPECT_EQ(
      ran.out,
      "Does things to leases\n\nUsage:\n  tool lease [command]\n\nAvailable Commands:\n"
      "  grant       Makes one\n  list        Lists them\n\nFlags:\n"
      "      --all    all of them\n  -h, --help   help for lease\n\n"
      "Use \"tool lease [command] --help\" for more information about a command.\nThe end.\n");
  EXPECT_EQ(run_tool({"help", "lease"}).out, ran.out);
  EXPECT_EQ(run_tool({"lease"}).out, ran.out);
  EXPECT_NE(
      run_tool({"lease", "grant", "-h"}).out.find("\nGlobal Flags:\n      --all   all of them\n"),
      std::string::npos);
}

TEST_F(CommandTest, PrintsADescriptionAlsoIfTheProgramOmitsSummaries) {
  program_.describes_commands = false;
  program_.root.commands.front().description = "Reads a key.";
  EXPECT_TRUE(run_tool({"get", "--help"}).out.starts_with("Reads a key.\n\nUsage:\n"));
  EXPECT_TRUE(run_tool({"lock", "--help"}).out.starts_with("Usage:\n"));
}

TEST_F(CommandTest, GroupsTheCommandsOfTheRoot) {
  const std::string out = run_tool({}).out;
  EXPECT_NE(out.find("\n\nKeys\n  get         Prints a key\n\nOthers\n  completion  "),
            std::string::npos)
      << out;
  EXPECT_EQ(out.find("--hex"), std::string::npos);
}

TEST_F(CommandTest, CompletesNamesFlagsAndValues) {
  const auto complete_last = [&](std::vector<std::string> words) {
    words.insert(words.begin(), "__complete");
    return run_tool(words).out;
  };
  EXPECT_EQ(complete_last({"l"}), "lease\tDoes things to leases\nlock\tLocks\n:4\n");
  EXPECT_EQ(complete_last({"get", "--pr"}), "--prefix\tall that begin so\n:4\n");
  EXPECT_EQ(complete_last({"get", "-w", "js"}), "json\n:4\n");
  EXPECT_EQ(complete_last({"get", "--format=s"}), "simple\n:4\n");
  EXPECT_EQ(complete_last({"get", "a", ""}), ":0\n");
  EXPECT_EQ(complete_last({"help", "lo"}), "lock\tLocks\n:4\n");
  EXPECT_EQ(format_, "simple");
}

}  // namespace
}  // namespace etcd::cli
