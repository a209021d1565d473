#include "reach/flags.h"

#include "cli/environment.h"

namespace etcd::reach {

// The other names mean something to etcdctl only. The first one was needed by etcdctl 3.3.
void read_variables(Flags& flags, std::vector<cli::Flag>& table) {
  const bool has_password = !flags.password.empty();
  cli::read_environment("ETCDCTL", table,
                        {"ETCDCTL_API", "ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END",
                         "ETCDCTL_WRITE_OUT", "ETCDCTL_HEX", "ETCDCTL_DEBUG"});
  if (!has_password) flags.password = cli::password_in_variable(flags.password);
}

std::vector<cli::Flag> table_of(Flags& flags) {
  std::vector<cli::Flag> table = {
      {.name = "endpoints",
       .value = &flags.endpoints,
       .help = "comma-separated client URLs of members"},
      {.name = "command-timeout",
       .value = &flags.command_timeout,
       .help = "timeout of each request",
       .was_given = &flags.has_command_timeout},
      {.name = "dial-timeout",
       .value = &flags.dial_timeout,
       .help = "if set, the timeout for logging in; also applies to connecting if longer than "
               "--command-timeout",
       .was_given = &flags.has_dial_timeout},
      {.name = "keepalive-time",
       .value = &flags.keepalive_time,
       .help = "idle time after which the connection is pinged; at least 10s"},
      {.name = "keepalive-timeout",
       .value = &flags.keepalive_timeout,
       .help = "how long to wait for the response to a keepalive ping"},
      {.name = "max-request-bytes",
       .value = &flags.max_request_bytes,
       .help = "maximum size of a request; 0: 2 MiB"},
      {.name = "max-recv-bytes",
       .value = &flags.max_recv_bytes,
       .help = "maximum size of a response; 0: 2 GiB"},
      {.name = "user",
       .value = &flags.user,
       .help = "`name[:password]` to log in with; prompts for a missing password"},
      {.name = "password",
       .value = &flags.password,
       .help = "password to log in with; --user is then only the name"},
      {.name = "auth-jwt-token", .value = &flags.token, .help = "token to use instead of a login"},
      {.name = "cacert",
       .value = &flags.cacert,
       .help = "CA certificates to trust; PEM file",
       .was_given = &flags.has_cacert},
      {.name = "cert",
       .value = &flags.cert,
       .help = "client certificate; PEM file",
       .was_given = &flags.has_cert},
      {.name = "key",
       .value = &flags.key,
       .help = "private key of --cert; PEM file",
       .was_given = &flags.has_key},
      {.name = "insecure-transport",
       .value = &flags.insecure_transport,
       .help = "do not use TLS unless other flags require it"},
      {.name = "insecure-skip-tls-verify",
       .value = &flags.insecure_skip_tls_verify,
       .help = "accept any server certificate; for tests only"},
      {.name = "discovery-srv",
       .value = &flags.discovery_srv,
       .help = "domain whose SRV records name the endpoints",
       .letter = 'd'},
      {.name = "discovery-srv-name",
       .value = &flags.discovery_srv_name,
       .help = "suffix of the service name in SRV records"},
      {.name = "insecure-discovery",
       .value = &flags.insecure_discovery,
       .help = "accept endpoints without TLS from SRV records"},
  };
  for (cli::Flag& flag : table) {
    if (flag.was_given == nullptr) flag.was_given = &flags.has_other[flag.name];
    flag.is_set = *flag.was_given;
  }
  return table;
}

}  // namespace etcd::reach
