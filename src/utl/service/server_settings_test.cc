#include "utl/service/server_settings.h"

#include <gtest/gtest.h>
#include <unistd.h>

#include <array>

#include "utl/file_owner.h"
#include "utl/testing/sample.h"

namespace etcd::utl {
namespace {

class ServerSettingsTest : public ::testing::Test {
 protected:
  void save(const std::string& path, std::string_view text) {
    ASSERT_TRUE(disk_.make_directories(base::parent_path(path)));
    testing::write_file(disk_, path, text);
  }

  // "name|initial cluster|data|wal|archive|key file|user", with '?' for a path that is unknown.
  std::string read(const std::string& source, std::vector<std::string> environment = {}) {
    const auto found = read_server_settings(source, {disk_, std::move(environment), "host.lan"});
    if (!found) return describe(found.error());
    std::string text = found->name + "|" + found->initial_cluster + "|";
    for (const auto* path :
         {&found->data_folder, &found->wal_folder, &found->archive, &found->key_file})
      text += path->value_or("?") + "|";
    return text + found->user;
  }

  base::CrashFs disk_;
};

TEST_F(ServerSettingsTest, ReadsVariablesAndConfigurationFilesAlike) {
  const std::string expected = "a|a=http://a:1|/d|/w|s3://b/p?region=r|/k|";
  save("/variables",
       "\xef\xbb\xbf# [Member]\r\nexport ETCD_NAME=\"a\"\r\nETCD_DATA_DIR=/d # data\r\n"
       "ETCD_WAL_DIR='/w'\r\nETCD_INITIAL_ADVERTISE_PEER_URLS=http://${ETCD_NAME}:1\r\n"
       "ETCD_ARCHIVE_TO=s3://b/p?region=r\r\nETCD_ARCHIVE_KEY_FILE=/k\r\nETCD_LOG_OUTPUTS=/log");
  save("/etcd.yml",
       "name: a\ndata-dir: /d\nwal-dir: /w\ninitial-advertise-peer-urls: http://a:1\n"
       "archive-to: s3://b/p?region=r\narchive-key-file: /k\n");
  EXPECT_EQ(read("/variables", {"ETCD_NAME=other"}), expected);
  EXPECT_EQ(read("/etcd.yml"), expected);
  EXPECT_EQ(read("environment", {"ETCD_NAME=other", "ETCD_CONFIG_FILE=/etcd.yml"}), expected);
  EXPECT_FALSE(disk_.exists("/log"));
}

TEST_F(ServerSettingsTest, ReadsAPipe) {
  for (const std::string_view text : {"ETCD_NAME=a\nETCD_DATA_DIR=/d", "name: a\ndata-dir: /d"}) {
    std::array<int, 2> ends{};
    ASSERT_EQ(::pipe(ends.data()), 0);
    ASSERT_EQ(::write(ends[1], text.data(), text.size()), std::ssize(text));
    ::close(ends[1]);
    EXPECT_EQ(read("/dev/fd/" + std::to_string(ends[0])), "a|a=http://localhost:2380|/d||||");
    ::close(ends[0]);
  }
}

TEST_F(ServerSettingsTest, SkipsOptionsOfTheShell) {
  save("/variables", "#!/bin/sh\nset -a # export\nETCD_NAME=a\nETCD_DATA_DIR=/d\nset +a\n");
  EXPECT_EQ(read("/variables"), "a|a=http://localhost:2380|/d||||");
  save("/variables", "set -a; . /other\nETCD_NAME=a\n");
  EXPECT_EQ(read("/variables"), "line 1: expected NAME=value");
}

TEST_F(ServerSettingsTest, DoesNotGuessTheDataFolder) {
  for (const char* text : {"ETCD_NAME=default\nETCD_DATA_DIR=", "ETCD_DATA_DIR=data",
                           "ETCD_DATA_DIR=/d/$HOSTNAME", "name: default\ndata_dir: /d"}) {
    save("/settings", text);
    EXPECT_EQ(read("/settings"), "default|default=http://localhost:2380|?||||") << text;
  }
}

TEST_F(ServerSettingsTest, ReadsAServiceWithItsVariablesAndDropIns) {
  save("/lib/systemd/system/etcd.service",
       "[Unit]\nUser=nobody\n[Service]\nEnvironment=DAEMON_ARGS=\nEnvironment=ETCD_NAME=%l\n"
       "Environment=\"ETCD_DATA_DIR=/var/lib/etcd/default\" 'A=b c'\n"
       "EnvironmentFile=-/etc/default/%p\nUser=etcd\nExecStart=/usr/bin/etcd $DAEMON_ARGS\n");
  EXPECT_EQ(read("etcd.service"), "host|host=http://localhost:2380|/var/lib/etcd/default||||etcd");
  save("/etc/default/etcd", "ETCD_NAME=a\nDAEMON_ARGS=\"--wal-dir /w\"\nexport ETCD_DATA_DIR=/x\n");
  EXPECT_EQ(read("etcd.service"), "a|a=http://localhost:2380|/var/lib/etcd/default|/w|||etcd");
  save("/lib/systemd/system/etcd.service.d/b.conf", "[Service]\nUser=hidden\n");
  save("/etc/systemd/system/etcd.service.d/b.conf",
       "[Service]\nEnvironment=\nWorkingDirectory=/srv\nExecStart=\n"
       "ExecStart=/usr/bin/etcd \\\n# why\n  --archive-to=\"/b/${ETCD_NAME} 1\"\n");
  EXPECT_EQ(read("etcd.service"), "a|a=http://localhost:2380|?||/b/a 1||etcd");
  ASSERT_TRUE(disk_.make_directories("/srv/a.etcd/member"));
  EXPECT_EQ(read("etcd.service"), "a|a=http://localhost:2380|/srv/a.etcd||/b/a 1||etcd");
}

TEST_F(ServerSettingsTest, RejectsFilesThatAreNotOfEtcd) {
  for (const char* text :
       {"", "# nothing\n", "data_dir: /d", "PGDATA=/d", "---\n---\nkind: Pod\n",
        "name: stack\nservices: {etcd: {}}", "apiVersion: apps/v1\nkind: StatefulSet",
        "[Service]\nExecStart=etcd\n", "ETCD_NAME=a\nDAEMON_ARGS='--data-dir /d'"}) {
    save("/settings", text);
    EXPECT_FALSE(read_server_settings("/settings", {disk_})) << text;
  }
}

TEST_F(ServerSettingsTest, FollowsTheUsualFormsOfUnits) {
  save("/etc/machine-id", "a\n");
  save("/srv/etcd.yml", "name: a\ndata-dir: /var/lib/d\n");
  save("/opt/etcd-3.5", "\177ELF");
  for (const char* lines :
       {"ExecStart=-/opt/etcd-3.5 --name %m --data-dir %S/d",
        "StateDirectory=d\nExecStart=etcd --name %i --data-dir ${STATE_DIRECTORY}",
        "ExecStart=/bin/ionice -c2 -n0 /bin/env ETCD_NAME=a etcd --data-dir /var/lib/d",
        R"(ExecStart=/bin/bash -c "GOMAXPROCS=$(nproc) etcd --name=\"%i\" --data-dir=%S/d")",
        "BindPaths=/a -/b:/b:rbind\nExecStart=etcd --name a --data-dir /var/lib/d",
        "WorkingDirectory=/srv\nExecStart=etcd --config-file etcd.yml"}) {
    save("/lib/systemd/system/etcd@.service", std::string("[Service]\n") + lines);
    EXPECT_EQ(read("etcd@a.service"), "a|a=http://localhost:2380|/var/lib/d||||") << lines;
  }
  save("/etc/systemd/system/etcd@a.service", "");  // masked
  save("/etc/systemd/system/service.d/all.conf", "[Service]\nUser=u");
  EXPECT_EQ(read("etcd@a.service"), "a|a=http://localhost:2380|/var/lib/d||||u");
}

TEST_F(ServerSettingsTest, RejectsServicesThatItCannotFollow) {
  EXPECT_EQ(read("etcd.service"), "systemd's folders have no such unit");
  save("/u/etcd", "#!/bin/sh\n");
  save("/large", std::string((1 << 20) + 1, '#'));
  for (const auto& [lines, error] :
       {std::pair{"ExecStart=/bin/sh -c 'cd /d; etcd'", "only a shell can resolve"},
        {"ExecStart=/u/etcd", "it starts /u/etcd, not etcd"},
        {"ExecStart=/u/etcd-start.sh", "it starts /u/etcd-start.sh, not etcd"},
        {"ExecStart=/bin/docker run etcd", "it starts /bin/docker, not etcd"},
        {"ExecStart=etcd --data-dir ${RUNTIME_DIRECTORY}", "does not set ${RUNTIME_DIRECTORY}"},
        {"ExecStart=etcd --name %m", "only systemd can resolve %m"},
        {"ExecStart=etcd --nmae a", "flag provided but not defined"},
        {"ExecStart=etcd\nEnvironmentFile=/missing", "/missing"},
        {"ExecStart=etcd\nBindPaths=/a /mnt/d:/var/lib/d", "BindPaths= gives the server other"},
        {"ExecStart=etcd\nRootDirectory=/jail", "RootDirectory= gives the server other"},
        {"ExecStart=etcd\nEnvironmentFile=-/etc/*.env", "only systemd can resolve /etc/*.env"},
        {"ExecStart=etcd\nEnvironmentFile=/large", "/large"},
        {"ExecStart=etcd --data-dir $CACHE_DIRECTORY", "only systemd can resolve $CACHE"},
        {"ExecStart=etcd --config-file c\nWorkingDirectory=~", "c is relative to ~"},
        {"ExecStart=etcd --name 'a", "a quote is not closed"},
        {"ExecStart=$UNSET", "names no program"},
        {"ExecStart=/bin/env A=1", "env starts no program"},
        {"User=etcd", "expected one ExecStart="}}) {
    save("/u/etcd.service", std::string("[Service]\n") + lines);
    EXPECT_NE(read("/u/etcd.service").find(error), std::string::npos) << lines;
  }
}

TEST_F(ServerSettingsTest, FindsTheFoldersOfAStaticPodOnTheHost) {
  const auto pod_with = [&](const std::string& flag) {
    save("/etcd.yaml", R"(apiVersion: v1
kind: Pod
spec:
  containers:
  - command: [etcd, --name=a, --data-dir=/var/lib/etcd, ")" +
                           flag + R"("]
    env: [{name: ETCD_ARCHIVE_TO, value: /backup/etcd}]
    name: etcd
    volumeMounts:
    - {mountPath: /var/lib/etcd, name: data}
    - {mountPath: /var/lib/etcd/memory, name: memory}
    - {mountPath: /backup/, name: backup, subPath: one}
  volumes:
  - {hostPath: {path: /mnt/etcd}, name: data}
  - {hostPath: {path: /mnt/nfs}, name: backup}
  - {emptyDir: {}, name: memory}
)");
    return read("/etcd.yaml");
  };
  const std::string member = "a|a=http://localhost:2380|/mnt/etcd|";
  EXPECT_EQ(pod_with("--wal-dir=/var/lib/etcd/wal"), member + "/mnt/etcd/wal|/mnt/nfs/one/etcd||");
  for (const char* flag : {"--wal-dir=/var/lib/etcd2", "--wal-dir=/var/lib/etcd/memory/wal"})
    EXPECT_EQ(pod_with(flag), member + "?|/mnt/nfs/one/etcd||");
  EXPECT_EQ(pod_with("--name=$(POD)"), "only Kubernetes can resolve --name=$(POD)");
}

TEST_F(ServerSettingsTest, RejectsAPodThatStartsAScript) {
  save("/etcd.yaml",
       "apiVersion: v1\nkind: Pod\nspec: {containers: [{name: etcd, command: [/run.sh]}]}");
  EXPECT_EQ(read("/etcd.yaml"), "it starts /run.sh, not etcd's own program");
}

TEST(FileOwners, FindsAUserByNameOrNumber) {
  constexpr std::string_view kPasswd = "root:x:0:0::/:\n\netcd:x:998:997::/var/lib/etcd:\n";
  for (const char* user : {"etcd", "998"})
    EXPECT_EQ(find_user(kPasswd, user), (FileOwner{998, 997}));
  EXPECT_EQ(find_user(kPasswd, "etc"), std::nullopt);
}

}  // namespace
}  // namespace etcd::utl
