#include "ctl/exported_key.h"

#include "base/base64.h"
#include "base/wire.h"
#include "cli/json.h"
#include "cli/numbers.h"
#include "cluster/json_reader.h"
#include "ctl/answers.h"

namespace etcd::ctl {

namespace {

void write_bytes(cli::JsonWriter& json, const std::string& name, const std::string& bytes) {
  if (base::is_utf8(bytes)) {
    json.key(name).text(bytes);
  } else {
    json.key(name + "_base64").base64(bytes);
  }
}

Status read_bytes(const cluster::JsonReader& object, const std::string& name, std::string& bytes) {
  std::string encoded;
  TRY(object.read(name, bytes));
  TRY(object.read(name + "_base64", encoded));
  if (encoded.empty()) return {};
  TRY_ASSIGN(bytes, base::base64_decode(encoded));
  return {};
}

}  // namespace

std::string to_json(const ExportedKey& key) {
  cli::JsonWriter json;
  json.begin_object();
  write_bytes(json, "key", key.key);
  write_bytes(json, "value", key.value);
  if (key.lease != 0) json.key("lease").text(lease_text(key.lease)).key("ttl").number(key.ttl);
  return json.end_object().take();
}

Result<ExportedKey> parse_exported_key(std::string_view line) {
  const auto parsed = cluster::JsonReader::parse(line);
  if (!parsed) return fail(Errc::kInvalid, "the object is not valid JSON");
  const cluster::JsonReader& object = *parsed;
  std::int64_t revision = 0;
  TRY(object.read("mod_revision", revision));
  const auto kvs = object.objects("kvs");
  if (revision != 0 || (kvs && !kvs->empty())) {
    return fail(Errc::kInvalid,
                "the line comes from `etcdctl get`, which prints keys and values in base64; use "
                "`etcdctl export`");
  }
  ExportedKey key;
  TRY(read_bytes(object, "key", key.key));
  TRY(read_bytes(object, "value", key.value));
  if (key.key.empty())
    return fail(Errc::kInvalid, "the line has no key; import reads what `etcdctl export` writes");
  std::string lease;
  TRY(object.read("lease", lease));
  if (lease.empty()) return key;
  TRY_ASSIGN(const std::uint64_t id, cli::parse_member(lease));
  key.lease = static_cast<std::int64_t>(id);
  TRY(object.read("ttl", key.ttl));
  if (key.lease != 0 && key.ttl <= 0) return fail(Errc::kInvalid, "the lease has no ttl");
  return key;
}

}  // namespace etcd::ctl
