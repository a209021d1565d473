// What is peculiar to the file; load_config_test.cc has its errors, and how it goes together with flags.
#include "config/config_file.h"

#include <gtest/gtest.h>

#include <type_traits>

#include "base/url.h"
#include "config/flags.h"

namespace etcd::config {
namespace {

Config read(std::string_view text) {
  Config config;
  const Status outcome = read_config_file(text, config);
  EXPECT_TRUE(outcome) << outcome.error().detail;
  return config;
}

TEST(ConfigFile, SaysWhichClientsAreLetInWhereNoFlagCan) {
  const Config config = read("client-transport-security:\n  allowed-cn: [alice, bob]\n  skip-client-san-verification: true\n");
  EXPECT_EQ(config.security.client.allowed_cn, (Texts{"alice", "bob"}));
  EXPECT_TRUE(config.security.client.skip_client_san_verification);
  EXPECT_EQ(config.security.peer.allowed_cn, Texts());
}

TEST(ConfigFile, OfAMapAndThoseThatItMergesTheLaterOneCounts) {
  const Config config = read(R"(
tls: &tls
  cert-file: shared.crt
  key-file: shared.key
  trusted-ca-file: ca.crt
client-transport-security:
  key-file: own.key
  <<: *tls
  cert-file: own.crt
peer-transport-security:
  <<: [{key-file: peer.key}, *tls]
)");
  EXPECT_EQ(config.security.client.cert_file, "own.crt");
  EXPECT_EQ(config.security.client.key_file, "shared.key");
  EXPECT_EQ(config.security.client.trusted_ca_file, "ca.crt");
  EXPECT_EQ(config.security.peer.cert_file, "shared.crt") << "and others that merge the same are none the wiser";
  EXPECT_EQ(config.security.peer.key_file, "peer.key");
  EXPECT_EQ(config.security.peer.trusted_ca_file, "ca.crt");
}

TEST(ConfigFile, MergesMayBeNestedAndStandAtTheTop) {
  const Config config = read("a: &a {max-txn-ops: 5, name: a}\nb: &b {<<: [*a], name: b}\n<<: *b\n");
  EXPECT_EQ(config.member.name, "b");
  EXPECT_EQ(config.member.max_txn_ops, 5U);
}

TEST(ConfigFile, RejectsAnUnknownChoiceOfAnExtension) {
  EXPECT_EQ(read("move-pages: never\n").extensions.move_pages, "never");
  Config config;
  const Status outcome = read_config_file("move-pages: false\n", config);
  ASSERT_FALSE(outcome);
  EXPECT_TRUE(outcome.error().detail.ends_with(R"("false" is not one of "auto", "never")"))
      << outcome.error().detail;
}

TEST(ConfigFile, SecurityAmongPeersIsNotLeftEmpty) {
  Config config;
  EXPECT_TRUE(read_config_file("client-transport-security:\n", config));
  EXPECT_EQ(read_config_file("peer-transport-security:\n#  cert-file: a\n", config).error().detail, "invalid peer-transport-security");
}

TEST(ConfigFile, OnlyMapsCanBeMerged) {
  Config config;
  const Status outcome = read_config_file("peer-transport-security:\n  <<: [tls]\n", config);
  ASSERT_FALSE(outcome);
  EXPECT_EQ(outcome.error().detail, "error converting YAML to JSON: yaml: map merge requires map or sequence of maps as the value");
  EXPECT_FALSE(read_config_file("a: &a {<<: *a}\n<<: *a\n", config));
}

TEST(ConfigFile, KeysMayBeInAnyCase) {
  const Config config = read("name: lower\nName: mixed\nDATA-DIR: /d\ndata-dir:\nClient-Transport-Security: {Client-Cert-Auth: true}\n");
  EXPECT_EQ(config.member.name, "lower") << "the last in the order of bytes";
  EXPECT_EQ(config.member.data_dir, "/d");
  EXPECT_TRUE(config.security.client.client_cert_auth);
}

// A text that the setting's flag takes; of several parts where it takes a list.
std::string example_of(const Flag& setting) {
  return std::visit(
      [](const auto& value) -> std::string {
        using Value = std::remove_cvref_t<decltype(value)>;
        if constexpr (std::is_same_v<Value, Choice> || std::is_same_v<Value, ChoiceList>) {
          return std::string(value.allowed.back());
        }
        if constexpr (std::is_same_v<Value, bool*>) return *value ? "false" : "true";
        if constexpr (std::is_same_v<Value, Duration*>) return "90s";
        if constexpr (std::is_same_v<Value, Urls*> || std::is_same_v<Value, OriginSet>) {
          return "http://127.0.0.1:1,http://127.0.0.1:2";
        }
        if constexpr (std::is_same_v<Value, FeatureGates*>) {
          return "LeaseCheckpoint=true,PriorityRequest=true";
        }
        if constexpr (std::is_same_v<Value, std::set<std::string>*> ||
                      std::is_same_v<Value, Texts*>) {
          return "a,b";
        }
        return "24";  // of numbers, and of texts that look like one
      },
      setting.value);
}

// "a/b" and a value as "a:\n  b: value\n".
std::string entry(std::string_view key, const std::string& value) {
  std::string out, indent;
  for (const std::string_view part : base::split(key, '/')) {
    out += (out.empty() ? "" : "\n") + indent + std::string(part) + ":";
    indent += "  ";
  }
  return out + " " + value + "\n";
}

TEST(ConfigFile, TakesEachSettingInEachTypeThatSaysTheSame) {
  Config by_flag;
  const std::vector<Flag> flags = file_table(by_flag);
  int checked = 0;
  for (std::size_t i = 0; i < flags.size(); ++i) {
    if (flags[i].file_key == "-" || is_ignored(flags[i].value)) continue;
    const std::string text = example_of(flags[i]);
    if (auto* origins = std::get_if<OriginSet>(&flags[i].value)) origins->at->clear();
    ASSERT_TRUE(set_value(flags[i].value, text)) << flags[i].name;
    const auto parts = base::split(text, ',');
    const std::string quoted = "\"" + base::join({parts.begin(), parts.end()}, "\", \"") + "\"";
    for (const std::string& value : {text, "'" + text + "'", "[" + quoted + "]"}) {
      Config from_file;
      const std::string_view key = flags[i].file_key.empty() ? flags[i].name : flags[i].file_key;
      const Status outcome = read_config_file(entry(key, value), from_file);
      ASSERT_TRUE(outcome) << outcome.error().detail << " in " << entry(key, value);
      EXPECT_EQ(print_value(file_table(from_file)[i].value), print_value(flags[i].value))
          << entry(key, value);
      ++checked;
    }
  }
  EXPECT_GT(checked, 250);
}

TEST(ConfigFile, TakesNumbersOfOtherNotations) {
  const Config config = read(R"(
quota-backend-bytes: "8589934592"
max-txn-ops: 0x10
heartbeat-interval: 250ms
election-timeout: 2s
auth-token-ttl: 5m
watch-progress-notify-interval: 10s
backend-batch-interval: "200000000"
auto-compaction-retention: 1.50
pre-vote: "no"
snapshot-count: +5_000
max-wals: -0
)");
  EXPECT_EQ(config.member.quota_backend_bytes, 8'589'934'592);
  EXPECT_EQ(config.member.max_txn_ops, 16u);
  EXPECT_EQ(config.member.heartbeat_ms, 250u);
  EXPECT_EQ(config.member.election_ms, 2000u);
  EXPECT_EQ(config.security.auth_token_ttl_s, 300u);
  EXPECT_EQ(config.maintenance.watch_progress_notify_interval, std::chrono::seconds(10));
  EXPECT_EQ(config.member.backend_batch_interval, std::chrono::milliseconds(200));
  EXPECT_EQ(config.cluster.auto_compaction_retention, "1.50") << "a text stays as it was written";
  EXPECT_FALSE(config.cluster.pre_vote);
  EXPECT_EQ(config.member.snapshot_count, 5000u);
  EXPECT_EQ(config.member.max_wals, 0u);
}

// Helm writes 1000000 as 1e+06.
TEST(ConfigFile, TakesARetentionInAnyNotation) {
  const auto retention = [](const std::string& value) {
    return read("auto-compaction-retention: " + value + "\n").cluster.auto_compaction_retention;
  };
  EXPECT_EQ(retention("1e+06"), "1000000");
  EXPECT_EQ(retention("24.0"), "24");
  EXPECT_EQ(retention("10_000"), "10000");
  EXPECT_EQ(retention("0x10"), "16");
  EXPECT_EQ(retention("012"), "012") << "hours, as on the command line";
  EXPECT_EQ(retention("72h"), "72h");
  EXPECT_EQ(retention("1.5h"), "1.5h");
}

TEST(ConfigFile, LeavesDefaultsWhereValuesAreEmpty) {
  const Config config = read(
      "snapshot-count: ''\nquota-backend-bytes: \"\"\npre-vote: ''\ngrpc-keepalive-interval: ''\n"
      "log-outputs: [~]\ncipher-suites:\n  -\n");
  const Config defaults;
  EXPECT_EQ(config.member.snapshot_count, defaults.member.snapshot_count);
  EXPECT_EQ(config.member.quota_backend_bytes, defaults.member.quota_backend_bytes);
  EXPECT_EQ(config.cluster.pre_vote, defaults.cluster.pre_vote);
  EXPECT_EQ(config.member.grpc_keepalive_interval, defaults.member.grpc_keepalive_interval);
  EXPECT_EQ(config.security.cipher_suites, Texts());
}

TEST(ConfigFile, TakesMapsWhereAFlagHasPairsOrJson) {
  const Config config = read(R"(
initial-cluster:
  a: http://a:2380
  b: [http://b:2380, http://b:2381]
feature-gates: {LeaseCheckpoint: yes}
log-rotation-config-json: {maxsize: 5, localtime: true}
)");
  EXPECT_EQ(config.cluster.initial_cluster, "a=http://a:2380,b=http://b:2380,b=http://b:2381");
  EXPECT_TRUE(config.features.enabled("LeaseCheckpoint"));
  EXPECT_EQ(config.logging.rotation_config_json, R"({"maxsize":5,"localtime":true})");
}

TEST(ConfigFile, TakesListsOfPairs) {
  const Config config = read(R"(
initial-cluster:
- a: http://a:2380
- b: [http://b:2380, http://b:2381]
- c=http://c:2380
feature-gates:
- LeaseCheckpoint: true
)");
  EXPECT_EQ(config.cluster.initial_cluster,
            "a=http://a:2380,b=http://b:2380,b=http://b:2381,c=http://c:2380");
  EXPECT_TRUE(config.features.enabled("LeaseCheckpoint"));
  Config refused;
  EXPECT_FALSE(read_config_file("initial-cluster:\n- {name: a, url: http://a:2380}\n", refused));
  EXPECT_FALSE(read_config_file("log-outputs:\n- a: b\n", refused));
}

TEST(ConfigFile, ListsMayGoOverSeveralLines) {
  for (const std::string_view style : {"", "|", ">-"}) {
    const Config config =
        read("listen-client-urls: http://127.0.0.1:1,\n  http://127.0.0.1:2\ninitial-cluster: " +
             std::string(style) + "\n  a=http://a:2380,\n  b=http://b:2380\n");
    EXPECT_EQ(config.cluster.initial_cluster, "a=http://a:2380,b=http://b:2380") << style;
    EXPECT_EQ(config.member.listen_client_urls.size(), 2u);
  }
}

// All that follows the fault would be lost without a word.
TEST(ConfigFile, RefusesTheLastSettingWithoutItsColonOrClosingQuote) {
  const auto error_of = [](std::string_view text) {
    Config config;
    const Status outcome = read_config_file(text, config);
    return outcome ? config.member.name : outcome.error().detail;
  };
  const std::string prefix = "error converting YAML to JSON: yaml: line ";
  for (const char* text : {"max-wals: 1\nname:a", "max-wals: 1\nname:a\n", "max-wals: 1\nname\n",
                           "max-wals: 1\nname:\u00a0a\n"}) {
    EXPECT_EQ(error_of(text), prefix + "2: could not find expected ': '") << text;
  }
  EXPECT_EQ(error_of("client-transport-security:\n  key-file: k\n  cert-file:c\n"),
            prefix + "3: could not find expected ': '");
  for (const char* text : {"name: \"a", "name: 'a\n", "name: a\nlog-outputs: [a,\n"}) {
    EXPECT_TRUE(error_of(text).ends_with("found unexpected end of stream")) << error_of(text);
  }
  for (const char* text : {"? data-dir\nname: a", "name: a\ndata-dir:", "name: a\n...", "{name: a}",
                           "name: a\n...\nname:b\n", "name: a\n---\nname: 'b\n"}) {
    EXPECT_EQ(error_of(text), "a") << text;
  }
}

TEST(ConfigFile, NamesTheFaultOfAJsonFileWithTabs) {
  const auto error_of = [](std::string_view text) {
    Config config;
    const Status outcome = read_config_file(text, config);
    return outcome ? config.member.name : outcome.error().detail;
  };
  const std::string prefix = "error converting YAML to JSON: yaml: line ";
  EXPECT_EQ(error_of("{\n\t\"name\": \"a\"\n\t\"max-wals\": 1,\n\t\"pre-vote\": true\n}\n"),
            prefix + "3: did not find expected ',' or '}'");
  EXPECT_EQ(error_of("{\n\t\"log-outputs\": [\n\t\t\"a\"\n\t\t\"b\"\n\t],\n\t\"max-wals\": 1\n}\n"),
            prefix + "4: did not find expected ',' or ']'");
  EXPECT_EQ(error_of("{\n\t\"name\": \"C:\\data\",\n\t\"max-wals\": 1\n}\n"),
            prefix + "2: unknown escape character: d");
  EXPECT_EQ(error_of("{\n\t\"name\": \"a\",\n\t\"max-wals\": 1\n}\n"), "a");
}

TEST(ConfigFile, SkipsEmptyDocuments) {
  for (const std::string_view before :
       {"---\n", "---\n---\n", "---\n# managed\n\n--- # by a tool\n", "...\n",
        "# a\n---\n...\n---\n"}) {
    const Config config = read(std::string(before) + "name: a\n");
    EXPECT_EQ(config.member.name, "a") << before;
    EXPECT_EQ(config.unknown_settings, Texts()) << before;
  }
  EXPECT_EQ(read("---\n---\n").member.name, "default");
}

TEST(ConfigFile, ReportsSettingsInFurtherDocuments) {
  const Config config = read("---\nname: a\n---\nname: b\n---\nname: c\n");
  EXPECT_EQ(config.member.name, "a");
  EXPECT_EQ(config.unknown_settings, (Texts{"all that follows --- in line 3"}));
  EXPECT_EQ(read("name: a\n---\n").unknown_settings, Texts());
}

TEST(ConfigFile, AnEmptyTextIsAnEmptyList) {
  const Config config = read(
      "listen-client-urls: ''\nhost-whitelist: ''\nclient-transport-security: {allowed-cn: ''}\n");
  EXPECT_EQ(config.member.listen_client_urls, MemberConfig().listen_client_urls);
  EXPECT_EQ(config.security.host_whitelist, SecurityConfig().host_whitelist);
  EXPECT_EQ(config.security.client.allowed_cn, Texts());
}

TEST(ConfigFile, GivesTheNumberForASizeWithAUnitAsAFlagDoes) {
  Config config;
  const auto error_of = [&](const char* text) {
    return read_config_file(text, config).error().detail;
  };
  EXPECT_TRUE(error_of("quota-backend-bytes: 8Gi").ends_with("; write 8589934592"));
  EXPECT_EQ(error_of("snapshot-count: 8G").find("write"), std::string::npos);
  const Status read =
      FlagSet(config).read_environment({"ETCD_QUOTA_BACKEND_BYTES=8G"}, base::null_logger());
  EXPECT_TRUE(read.error().detail.ends_with("parse error; write 8000000000"));
}

}  // namespace
}  // namespace etcd::config
