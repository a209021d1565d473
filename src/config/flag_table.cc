// The table of all flags, and of what only the config file has. A row: section, name, field, what it is for, and where the config file has it if that
// is not under its name.
#include "config/flags.h"

namespace etcd::config {

namespace {

constexpr std::string_view kNotInFile = "-";

// Accepted, since nobody is harmed without it.
Flag no_effect(std::string_view note, Flag flag) {
  flag.support = Support::kNoEffect;
  flag.note = note;
  return flag;
}

Flag ignored(std::string_view note, Flag flag) {
  flag.support = Support::kIgnored;
  flag.note = note;
  return flag;
}

std::vector<Flag> member_flags(Config& config) {
  MemberConfig& m = config.member;
  constexpr std::string_view kSection = "Member";
  return {
      {kSection, "name", &m.name, "Name of this member, as in --initial-cluster."},
      {kSection, "data-dir", &m.data_dir, "The data directory of this member."},
      {kSection, "wal-dir", &m.wal_dir,
       "Separate directory for the WAL, for example on its own disk."},
      {kSection, "snapshot-count", &m.snapshot_count,
       "Number of applied entries between snapshots, which allow the log to be truncated."},
      {kSection, "snapshot-catchup-entries", &m.snapshot_catchup_entries,
       "Entries kept before a snapshot so that a slow follower can catch up without it."},
      {kSection, "heartbeat-interval", &m.heartbeat_ms,
       "Milliseconds between two heartbeats of the leader."},
      {kSection, "election-timeout", &m.election_ms,
       "Milliseconds without a leader until an election; at least 5 heartbeats, at most 50000."},
      {kSection, "initial-election-tick-advance", &m.initial_election_tick_advance,
       "Shorten the first wait for a leader after start."},
      {kSection, "listen-peer-urls", &m.listen_peer_urls, "Where to listen for other members."},
      {kSection, "listen-client-urls", &m.listen_client_urls,
       "Where to listen for clients. These URLs serve gRPC, and also HTTP unless "
       "--listen-client-http-urls is set."},
      {kSection, "listen-client-http-urls", &m.listen_client_http_urls,
       "Where to listen for HTTP alone; --listen-client-urls then serve only gRPC."},
      {kSection, "max-snapshots", &m.max_snapshots,
       "Snapshot files to keep; 0 keeps all. Deprecated."},
      {kSection, "max-wals", &m.max_wals, "WAL files to keep if the disk has space; 0 keeps all."},
      no_effect("the database is read through the page cache",
                {kSection, "memory-mlock", &m.memory_mlock, "Lock the process's memory into RAM."}),
      {kSection, "quota-backend-bytes", &m.quota_backend_bytes,
       "Database size at which writes are rejected; 0 means 2 GiB, and a negative value means no "
       "limit."},
      no_effect("there is one kind of free list",
                {kSection, "backend-bbolt-freelist-type", &m.backend_freelist_type,
                 "How etcd keeps the database's free pages in memory: array or map."}),
      {kSection, "backend-batch-interval", &m.backend_batch_interval,
       "Longest time between two commits of the database; 0 means 100ms."},
      {kSection, "backend-batch-limit", &m.backend_batch_limit,
       "Maximum number of changes between database commits; with 0, only their total size is "
       "limited."},
      {kSection, "max-txn-ops", &m.max_txn_ops, "Maximum number of operations in a transaction."},
      {kSection, "max-request-bytes", &m.max_request_bytes,
       "Largest request of a client, in bytes."},
      {kSection, "max-concurrent-streams", &m.max_concurrent_streams,
       "Maximum number of concurrent calls on one connection."},
      {kSection, "grpc-keepalive-min-time", &m.grpc_keepalive_min_time,
       "Minimum interval that a client must leave between its pings."},
      {kSection, "grpc-keepalive-interval", &m.grpc_keepalive_interval,
       "Idle time after which the server pings a client; 0 for never."},
      {kSection, "grpc-keepalive-timeout", &m.grpc_keepalive_timeout,
       "How long to wait for the response to a ping before closing the connection; 0 for no "
       "limit."},
      no_effect("two servers on one port would share its clients at random",
                {kSection, "socket-reuse-port", &m.socket_reuse_port,
                 "Set SO_REUSEPORT on listening sockets.", "socket-options/reuse-port"}),
      no_effect("always set, as Go does",
                {kSection, "socket-reuse-address", &m.socket_reuse_address,
                 "Set SO_REUSEADDR on listening sockets.", "socket-options/reuse-address"}),
      {kSection, "enable-grpc-gateway", &m.enable_grpc_gateway,
       "Serve the JSON gateway under /v3/. Without it, no HTTP page of a client port shows keys or "
       "clients."},
      {kSection, "raft-read-timeout", &m.raft_read_timeout,
       "Idle time after which a stream from another member is reconnected; at least 5s, and the "
       "same for all members.",
       kNotInFile},
      no_effect("a connection that takes nothing for 20 seconds is closed",
                {kSection, "raft-write-timeout", &m.raft_write_timeout,
                 "Write timeout of connections between members.", kNotInFile}),
      {kSection, "feature-gates", &config.features, "Features to turn on or off: A=true,B=false."},
      {kSection, "config-file", &config.config_file,
       "Configuration file; all other flags and the environment are then ignored.", kNotInFile},
      {kSection, "version", &config.print_version, "Print the version and exit.", kNotInFile},
  };
}

std::vector<Flag> clustering_flags(Config& config) {
  ClusterConfig& c = config.cluster;
  constexpr std::string_view kSection = "Clustering";
  return {
      {kSection, "initial-advertise-peer-urls", &c.initial_advertise_peer_urls,
       "URLs at which other members reach this member."},
      {kSection, "advertise-client-urls", &c.advertise_client_urls,
       "Where clients find this member. Must be given when --listen-client-urls is."},
      {kSection, "initial-cluster", &c.initial_cluster,
       "The initial members of the cluster: name=URL,name=URL."},
      {kSection, "initial-cluster-state", Choice{&c.initial_cluster_state, {"new", "existing"}},
       "'new' to bootstrap a cluster, 'existing' to join one. Ignored once the member has data."},
      {kSection, "initial-cluster-token", &c.initial_cluster_token,
       "Token that distinguishes clusters bootstrapped with the same URLs."},
      {kSection, "strict-reconfig-check", &c.strict_reconfig_check,
       "Reject membership changes that would cause a loss of quorum."},
      {kSection, "pre-vote", &c.pre_vote,
       "Hold a trial vote first, so that a member that comes back does not cause an election."},
      {kSection, "max-learners", &c.max_learners, "Maximum number of learners in the cluster."},
      {kSection, "auto-compaction-mode", &c.auto_compaction_mode,
       "What --auto-compaction-retention counts: periodic (time) or revision."},
      {kSection, "auto-compaction-retention", &c.auto_compaction_retention,
       "History to keep: 5m, 8 (hours), or a number of revisions; 0 keeps all."},
      {kSection, "v2-deprecation",
       ChoiceList{&c.v2_deprecation,
                  {"write-only", "write-only-skip-check", "write-only-drop-data", "gone"}},
       "With `write-only-drop-data` or `write-only-skip-check`, the member discards v2 keys left "
       "by etcd 3.5 or 3.4. Otherwise it refuses to start if it has such keys."},
  };
}

std::vector<Flag> discovery_flags(Config& config) {
  DiscoveryConfig& d = config.discovery;
  constexpr std::string_view kSection = "Discovery";
  constexpr std::string_view kFewCalls = "the registry is asked a few times at the first start; a connection that hangs ends with the request";
  return {
      {kSection, "discovery-endpoints", &d.endpoints,
       "Client URLs of another etcd cluster, where new members find each other.",
       "discovery-config/client/endpoints"},
      {kSection, "discovery-token", &d.token, "Name of the new cluster in the discovery cluster.",
       "discovery-config/token"},
      {kSection, "discovery-dial-timeout", &d.dial_timeout,
       "Longest time for connecting to the discovery cluster.",
       "discovery-config/client/dial-timeout"},
      {kSection, "discovery-request-timeout", &d.request_timeout,
       "Longest time for a request to the discovery cluster.",
       "discovery-config/client/request-timeout"},
      no_effect(kFewCalls, {kSection, "discovery-keepalive-time", &d.keepalive_time,
                            "Idle time after which the discovery cluster is pinged.",
                            "discovery-config/client/keepalive-time"}),
      no_effect(kFewCalls, {kSection, "discovery-keepalive-timeout", &d.keepalive_timeout,
                            "How long to wait for the answer to that ping.",
                            "discovery-config/client/keepalive-timeout"}),
      {kSection, "discovery-insecure-transport", &d.insecure_transport,
       "Connect to the discovery cluster without TLS.",
       "discovery-config/client/secure/insecure-transport"},
      {kSection, "discovery-insecure-skip-tls-verify", &d.insecure_skip_tls_verify,
       "Don't verify the discovery cluster's certificates. For tests only.",
       "discovery-config/client/secure/insecure-skip-tls-verify"},
      {kSection, "discovery-cert", &d.cert, "Certificate to show to the discovery cluster.",
       "discovery-config/client/secure/cert"},
      {kSection, "discovery-key", &d.key, "Key of --discovery-cert.",
       "discovery-config/client/secure/key"},
      {kSection, "discovery-cacert", &d.cacert,
       "CA that signed the discovery cluster's certificates.",
       "discovery-config/client/secure/cacert"},
      {kSection, "discovery-user", &d.user, "User of the discovery cluster, name or name:password.",
       "discovery-config/client/auth/username"},
      {kSection, "discovery-password", &d.password, "Password of --discovery-user.",
       "discovery-config/client/auth/password"},
      no_effect("there is no proxy to fall back to",
                {kSection, "discovery-fallback", Choice{&d.fallback, {"exit", "proxy"}},
                 "What to do when discovery fails; only 'exit' is supported.", kNotInFile}),
      {kSection, "discovery-srv", &d.srv, "Domain whose SRV records name the members."},
      {kSection, "discovery-srv-name", &d.srv_name, "Suffix of the service name in those records."},
  };
}

std::vector<Flag> client_tls_flags(Config& config) {
  TlsConfig& t = config.security.client;
  constexpr std::string_view kSection = "Security";
  return {
      {kSection, "cert-file", &t.cert_file, "Certificate to show clients.",
       "client-transport-security/cert-file"},
      {kSection, "key-file", &t.key_file, "Key of --cert-file.",
       "client-transport-security/key-file"},
      {kSection, "client-cert-file", &t.client_cert_file,
       "Certificate to use where the server itself is the client.",
       "client-transport-security/client-cert-file"},
      {kSection, "client-key-file", &t.client_key_file, "Key of --client-cert-file.",
       "client-transport-security/client-key-file"},
      {kSection, "client-cert-auth", &t.client_cert_auth,
       "Require a certificate from every client.", "client-transport-security/client-cert-auth"},
      {kSection, "trusted-ca-file", &t.trusted_ca_file,
       "CA that signed the certificates of clients.", "client-transport-security/trusted-ca-file"},
      {kSection, "client-crl-file", &t.crl_file, "File that lists revoked certificates of clients.",
       kNotInFile},
      {kSection, "client-cert-allowed-hostname", &t.allowed_hostname,
       "Host names that a client's certificate may be for.",
       "client-transport-security/allowed-hostname"},
      {kSection, "auto-tls", &t.auto_tls, "TLS for clients with a certificate made at start.",
       "client-transport-security/auto-tls"},
  };
}

std::vector<Flag> peer_tls_flags(Config& config) {
  TlsConfig& t = config.security.peer;
  constexpr std::string_view kSection = "Security";
  return {
      {kSection, "peer-cert-file", &t.cert_file, "Certificate to show other members.",
       "peer-transport-security/cert-file"},
      {kSection, "peer-key-file", &t.key_file, "Key of --peer-cert-file.",
       "peer-transport-security/key-file"},
      {kSection, "peer-client-cert-file", &t.client_cert_file,
       "Certificate to use where this member is the client.",
       "peer-transport-security/client-cert-file"},
      {kSection, "peer-client-key-file", &t.client_key_file, "Key of --peer-client-cert-file.",
       "peer-transport-security/client-key-file"},
      {kSection, "peer-client-cert-auth", &t.client_cert_auth,
       "Require a certificate from every member.", "peer-transport-security/client-cert-auth"},
      {kSection, "peer-trusted-ca-file", &t.trusted_ca_file,
       "CA that signed the certificates of members.", "peer-transport-security/trusted-ca-file"},
      {kSection, "peer-auto-tls", &t.auto_tls,
       "TLS between members with certificates made at start.", "peer-transport-security/auto-tls"},
      {kSection, "peer-crl-file", &t.crl_file, "File that lists revoked certificates of members.",
       kNotInFile},
      {kSection, "peer-cert-allowed-cn", &t.allowed_cn,
       "Common names that a member's certificate may carry.", "peer-transport-security/allowed-cn"},
      {kSection, "peer-cert-allowed-hostname", &t.allowed_hostname,
       "Host names that a member's certificate may be for.",
       "peer-transport-security/allowed-hostname"},
      {kSection, "peer-skip-client-san-verification", &t.skip_client_san_verification,
       "Don't compare a member's certificate with its address.",
       "peer-transport-security/skip-client-san-verification"},
  };
}

std::vector<Flag> other_security_flags(Config& config) {
  SecurityConfig& s = config.security;
  constexpr std::string_view kSection = "Security";
  constexpr std::string_view kAuth = "Auth";
  return {
      {kSection, "self-signed-cert-validity", &s.self_signed_cert_validity_years,
       "How many years self-signed certificates are valid."},
      {kSection, "cipher-suites", &s.cipher_suites,
       "TLS 1.2 cipher suites to allow, by their IANA names."},
      {kSection, "tls-min-version", &s.tls_min_version,
       "Lowest TLS version to accept: TLS1.2 or TLS1.3."},
      {kSection, "tls-max-version", &s.tls_max_version,
       "Highest TLS version to accept; empty for the highest there is."},
      {kSection, "cors", OriginSet{&s.cors}, "Origins from which browsers may call; * for all."},
      {kSection, "host-whitelist", &s.host_whitelist,
       "Host names that HTTP requests without TLS may be for; * for all."},
      {kAuth, "auth-token", &s.auth_token,
       "Kind of the users' tokens: simple, or "
       "jwt,sign-method=RS256,pub-key=FILE,priv-key=FILE,ttl=5m; empty for none."},
      {kAuth, "bcrypt-cost", &s.bcrypt_cost,
       "Cost of hashing a password, 4 to 31; each increment doubles the time."},
      {kAuth, "auth-token-ttl", &s.auth_token_ttl_s,
       "Seconds that a simple token is good for after its last use."},
  };
}

std::vector<Flag> logging_flags(Config& config) {
  LoggingConfig& l = config.logging;
  MonitoringConfig& o = config.monitoring;
  constexpr std::string_view kSection = "Logging";
  return {
      {kSection, "logger", &l.logger, "Library whose format the log lines have; only 'zap'."},
      {kSection, "log-outputs", &l.outputs, "'default', 'stderr', 'stdout', 'systemd/journal', or files."},
      {kSection, "log-level", &l.level, "debug, info, warn, error, panic or fatal."},
      {kSection, "log-format", &l.format, "json or console."},
      {kSection, "enable-log-rotation", &l.enable_rotation,
       "Rotate the log file; --log-outputs must name exactly one."},
      {kSection, "log-rotation-config-json", &l.rotation_config_json,
       "When to rotate: maxsize in MB, maxage in days, maxbackups; localtime."},
      {kSection, "warning-unary-request-duration", &o.warning_unary_request_duration, "Requests that take longer are logged."},
      {kSection, "warning-apply-duration", &o.warning_apply_duration, "Entries and reads that take longer are logged."},
  };
}

std::vector<Flag> monitoring_flags(Config& config) {
  MonitoringConfig& o = config.monitoring;
  constexpr std::string_view kSection = "Profiling and monitoring";
  constexpr std::string_view kTracing = "Distributed tracing";
  return {
      {kSection, "enable-pprof", &o.enable_pprof,
       "Serve CPU and heap profiles for go tool pprof under /debug/pprof/, without a login."},
      {kSection, "metrics", &o.metrics, "basic, or extensive for histograms of all gRPC calls."},
      {kSection, "listen-metrics-urls", &o.listen_metrics_urls,
       "Additional URLs that serve /metrics and the health endpoints."},
      {kTracing, "enable-distributed-tracing", &o.enable_distributed_tracing,
       "Send [traces](../operate/monitoring.md#tracing) to an OpenTelemetry collector."},
      {kTracing, "distributed-tracing-address", &o.tracing_address, "The collector."},
      {kTracing, "distributed-tracing-service-name", &o.tracing_service_name,
       "Name of the service, the same for all members."},
      {kTracing, "distributed-tracing-instance-id", &o.tracing_instance_id,
       "Name of this member in traces."},
      {kTracing, "distributed-tracing-sampling-rate", &o.tracing_sampling_rate_per_million,
       "How many calls per million are traced, among calls without a `traceparent`."},
  };
}

std::vector<Flag> maintenance_flags(Config& config) {
  MaintenanceConfig& f = config.maintenance;
  constexpr std::string_view kSection = "Maintenance";
  constexpr std::string_view kUnsafe = "Unsafe";
  return {
      {kSection, "corrupt-check-time", &f.corrupt_check_time,
       "Time between two comparisons of the members' data; 0 for none."},
      {kSection, "compact-hash-check-time", &f.compact_hash_check_time,
       "Time between two comparisons of the members' compaction hashes."},
      {kSection, "compaction-batch-limit", &f.compaction_batch_limit,
       "Number of revisions that each compaction step deletes, or more under heavy write load; 0 "
       "means 1000."},
      {kSection, "compaction-sleep-interval", &f.compaction_sleep_interval,
       "Pause between two steps of a compaction; 0 means 10ms."},
      {kSection, "watch-progress-notify-interval", &f.watch_progress_notify_interval,
       "Time between progress notifications of a watch; at least 100ms, and 0 means 10m."},
      {kSection, "bootstrap-defrag-threshold-megabytes", &f.bootstrap_defrag_threshold_megabytes,
       "Defragment at start if that frees at least this many megabytes; 0 for never."},
      {kSection, "downgrade-check-time", &f.downgrade_check_time,
       "Time between checks of a downgrade's progress."},
      {kUnsafe, "force-new-cluster", &f.force_new_cluster,
       "Start a new single-member cluster from this member's data. Writes that only other members "
       "have are lost."},
      {kUnsafe, "unsafe-no-fsync", &f.unsafe_no_fsync,
       "Do not sync the data directory until the server stops; for tests. A power cut can destroy "
       "the member's data."},
  };
}

std::vector<Flag> archive_flags(Config& config) {
  ArchiveConfig& a = config.archive;
  constexpr std::string_view kSection = "Archive";
  return {
      {kSection, "archive-to", &a.to,
       "Where to keep the archive, a continuous backup: a directory, or "
       "s3://bucket/prefix?region=R&endpoint=URL; empty for no archive. Must be the same for all "
       "members. See [Backup](../operate/backup.md#set-up-an-archive)."},
      {kSection, "archive-interval", &a.interval,
       "How often new changes are written to the archive."},
      {kSection, "archive-base-interval", &a.base_interval,
       "How often a full copy of the database is written to the archive."},
      {kSection, "archive-keep", &a.keep, "How far back a point-in-time restore can go."},
      {kSection, "archive-keep-bases", &a.keep_bases, "Minimum number of full copies to keep."},
      {kSection, "archive-check", &a.check,
       "Verify each full copy: read it back, rebuild it from the previous copy, and compare the "
       "hashes. Needs disk space for one more database."},
      {kSection, "archive-key-file", &a.key_file,
       "File with the key that encrypts the archive. Create it with `age-keygen`; version 1.3 and "
       "newer need `-pq=false`."},
  };
}

std::vector<Flag> repair_flags(Config& config) {
  RepairConfig& r = config.repair;
  constexpr std::string_view kSection = "Repair";
  return {
      {kSection, "repair", Choice{&r.mode, {"safe", "never", "lossy"}, true},
       "Whether a member repairs its own data: `safe`, `never` (it only reports), or `lossy` (a "
       "single member may also restore its archive, and lose its last writes). See "
       "[Repairs](../emergencies/recover.md#a-damaged-member)."},
      {kSection, "checksums", Choice{&r.checksums, {"enforce", "warn"}, true},
       "What happens if a checksum of the database does not match: `enforce` (the request or the "
       "start fails) or `warn` (it is logged, and the damaged bytes are used). `warn` is for "
       "rescuing a last copy."},
      {kSection, "scrub-interval", &r.scrub_interval,
       "How often the database and the WAL are read from the disk to find damage; 0 for never."},
      {kSection, "join", &r.join,
       "Peer URLs of the cluster. The member uses them to add and promote itself, and to rejoin "
       "with a new ID if it loses its WAL. See [Joining](../internals/repair.md#joining)."},
      {kSection, "remove-absent-after", &r.remove_absent_after,
       "The leader removes members that have not responded for this long, but keeps at least three "
       "voters; 0 for never."},
  };
}

std::vector<Flag> lifecycle_flags(Config& config) {
  LifecycleConfig& l = config.lifecycle;
  constexpr std::string_view kSection = "Orchestration";
  return {
      {kSection, "flags-dir", &l.flags_dir,
       "Directory with one file per flag, such as a mounted Secret. Each file is named after a "
       "flag and contains its value. The files override environment variables, and the command "
       "line overrides the files.",
       kNotInFile},
      {kSection, "root-password-file", &l.root_password_file,
       "File with the root user's password. At each start, the member sets this password and "
       "enables authentication before it serves clients."},
      {kSection, "shrink-on-stop", &l.shrink_on_stop,
       "The members whose names sort last leave the cluster when they stop, if the file "
       "`initial-cluster` of `--flags-dir` omits them. Without that file, they leave only if two "
       "or more stop at once while no member is down. A removed member exits, and rejoins if it is "
       "restarted. Needs `--join`. See [Scale](../start/kubernetes.md#scale)."},
      {kSection, "require-empty-archive", &l.require_empty_archive,
       "Exit instead of bootstrapping an empty cluster if `--archive-to` has data of any cluster. "
       "Without this flag, only this cluster's data counts, and the member waits. Needs `--join`."},
      {kSection, "restore-from", &l.restore_from,
       "`archive`, or a snapshot file. If all members of `--initial-cluster` are empty, the member "
       "whose name sorts first restores this backup, and the others join it. It waits if the "
       "archive has writes from after an earlier restore of the same snapshot, time or history. "
       "Needs `--join`."},
      {kSection, "restore-to", &l.restore_to, "The time or revision for `--restore-from=archive`."},
      {kSection, "restore-history", &l.restore_history,
       "The history for `--restore-from=archive`, if the archive has several."},
  };
}

std::vector<Flag> extension_flags(Config& config) {
  ExtensionConfig& e = config.extensions;
  constexpr std::string_view kSection = "Extensions";
  const auto choice = [](std::string& at, std::vector<std::string_view> allowed) {
    return Choice{.at = &at, .allowed = std::move(allowed), .is_checked_in_file = true};
  };
  return {
      {kSection, "background-io-limit", base::ByteSize{&e.background_io_limit},
       "Disk bandwidth for defragmenting, writing index files and freeing space, in bytes per "
       "second, such as `50MB`; at least `1Mi`, or 0 for no limit. This work also backs off "
       "automatically when WAL syncs slow down. See [Background "
       "work](../operate/members.md#background-work)."},
      {kSection, "cluster-version",
       choice(config.cluster.cluster_version, {kAutomatic, "keep", "3.6", "3.7"}),
       "How far this member, as the leader, raises the cluster's version: `keep` (3.5 and 3.6 "
       "stay), `3.6`, `3.7`, or `auto` (3.5 stays, and 3.6 becomes 3.7). See [The way "
       "back](../start/migration.md#the-way-back)."},
      {kSection, "console", choice(e.console, {"local", "on", "off"}),
       "Who can open the [console](../operate/monitoring.md#the-console) at `/console/`: `local` "
       "(browsers on this machine), `on` (all) or `off`."},
      {kSection, "index-file", choice(e.index_file, {kAutomatic, "always", "never"}),
       "When to keep an index file, which lets the member start without reading every record: "
       "`auto` (for a database of 64 MiB or more), `always` or `never`."},
      {kSection, "leader-priority", &config.cluster.leader_priority,
       "Leadership moves to the healthy member with the highest priority. Priorities may be "
       "negative. See [Who leads](../operate/members.md#choose-the-leader)."},
      {kSection, "replica", &config.cluster.is_replica,
       "While this member is a learner, it serves all requests, and never promotes itself. See "
       "[Replicas](../operate/second-site.md)."},
      {kSection, "witness", &config.cluster.witness,
       "Experimental: `s3://BUCKET/PREFIX` or a shared directory. Either of two voters continues "
       "alone once it has won a ticket there. See [Two machines](../operate/two-machines.md)."},
      {kSection, "memory-budget", base::ByteSize{&e.memory_budget},
       "How much memory the member may use, such as `512Mi` or `1GB`, at least `64Mi`; 0 for three "
       "quarters of the container's limit or of the machine's memory. See "
       "[Memory](../start/sizing.md#memory)."},
      {kSection, "move-pages", choice(e.move_pages, {kAutomatic, "never"}),
       "Whether the member shrinks the database file by relocating pages: `auto` or `never`. With "
       "`never`, only free pages at the end of the file are released; other free pages need "
       "`etcdctl defrag`, as in etcd."},
      {kSection, "progress-on-read", &e.progress_on_read,
       "When a client reads a key that does not exist, send progress notifications to the watches "
       "below that key."},
      {kSection, "request-log", &e.request_log,
       "File for the [request log](../operate/monitoring.md#the-request-log); empty for none."},
      {kSection, "request-log-level", choice(e.request_log_level, {"deletes", "writes", "all"}),
       "Which requests the request log records: `deletes`, `writes` or `all`."},
      {kSection, "space-alarm", choice(e.space_alarm, {kAutomatic, "manual"}),
       "How the NOSPACE alarm is cleared: `auto` (as soon as there is free space) or `manual` (the "
       "alarm is raised and stays active, as in etcd)."},
      {kSection, "trust-metrics-urls", &config.monitoring.trust_metrics_urls,
       "Name key prefixes and clients at `--listen-metrics-urls`. Set this only if every caller "
       "of those URLs may know these names."},
  };
}

std::vector<Flag> ignored_flags(Config&) {
  std::vector<Flag> flags;
  for (const std::string_view name :
       {"cluster-active-size", "cluster-remove-delay", "cluster-sync-interval", "config", "force", "max-result-buffer", "max-retry-attempts",
        "peer-heartbeat-interval", "peer-election-timeout", "retry-interval", "snapshot", "v", "vv", "test.coverprofile", "test.outputdir"}) {
    flags.push_back(ignored("of versions long gone", {"Ignored", name, Ignored{}, "", kNotInFile}));
  }
  return flags;
}

// etcd has no flags for these.
std::vector<Flag> settings_of_the_file_alone(Config& config) {
  TlsConfig& t = config.security.client;
  constexpr std::string_view kSection = "Security";
  return {
      {kSection, "allowed-cn", &t.allowed_cn, "Common names that a client's certificate may carry.", "client-transport-security/allowed-cn"},
      {kSection, "skip-client-san-verification", &t.skip_client_san_verification,
       "Don't compare a client's certificate with its address on --listen-metrics-urls.", "client-transport-security/skip-client-san-verification"},
  };
}

}  // namespace

std::vector<Flag> flag_table(Config& config) {
  std::vector<Flag> table;
  for (const auto flags_of :
       {member_flags, clustering_flags, discovery_flags, client_tls_flags, peer_tls_flags,
        other_security_flags, logging_flags, monitoring_flags, maintenance_flags, archive_flags,
        repair_flags, lifecycle_flags, extension_flags, ignored_flags}) {
    const std::vector<Flag> section = flags_of(config);
    table.insert(table.end(), section.begin(), section.end());
  }
  return table;
}

std::vector<Flag> file_table(Config& config) {
  std::vector<Flag> table = flag_table(config);
  const std::vector<Flag> more = settings_of_the_file_alone(config);
  table.insert(table.end(), more.begin(), more.end());
  return table;
}

}  // namespace etcd::config
