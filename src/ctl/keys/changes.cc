#include "ctl/keys/changes.h"

namespace etcd::ctl {

Views views_of(const Session& session, const client::PutResponse& response) {
  return {.simple =
              [&] {
                cli::print_line("OK");
                if (response.prev_kv) print_kv(session, *response.prev_kv);
              },
          .fields =
              [&] {
                if (response.prev_kv)
                  cli::print(kv_fields("Prev", *response.prev_kv, session.options().hex));
              }};
}

Views views_of(const Session& session, const client::DeleteRangeResponse& response) {
  return {.simple =
              [&] {
                cli::print_line(std::to_string(response.deleted));
                for (const client::KeyValue& kv : response.prev_kvs) print_kv(session, kv);
              },
          .fields =
              [&] {
                cli::print(cli::number_field("Deleted", response.deleted));
                for (const client::KeyValue& kv : response.prev_kvs) {
                  cli::print(kv_fields("Prev", kv, session.options().hex));
                }
              }};
}

}  // namespace etcd::ctl
