#include "cli/exported_key.h"

#include <algorithm>
#include <array>
#include <vector>

#include "base/base64.h"
#include "base/escaped_text.h"
#include "base/go_text.h"
#include "base/json_reader.h"
#include "base/json_writer.h"
#include "base/wire.h"
#include "cli/numbers.h"
#include "cli/output.h"

namespace etcd::cli {

namespace {

void write_bytes(base::JsonWriter& json, const std::string& name, const std::string& bytes) {
  if (base::is_utf8(bytes)) {
    json.key(name).text(bytes);
  } else {
    json.key(name + "_base64").base64(bytes);
  }
}

Status read_bytes(const base::JsonReader& object, const std::string& name, std::string& bytes) {
  std::string encoded;
  TRY(object.read(name, bytes));
  TRY(object.read(name + "_base64", encoded));
  if (encoded.empty()) return {};
  TRY_ASSIGN(bytes, base::base64_decode(encoded));
  return {};
}

Status check_fields(std::vector<std::string> names) {
  constexpr std::array<std::string_view, 6> kKnown = {"key",          "key_base64", "value",
                                                      "value_base64", "lease",      "ttl"};
  constexpr std::size_t kShownBytes = 40;
  const auto refuse = [](const std::string& reason) {
    return fail(Errc::kInvalid, reason + "; import reads what `etcdctl export` writes");
  };
  for (std::string& name : names) name = base::lower_case(name.substr(0, kShownBytes));
  if (std::ranges::count(names, "mod_revision") > 0) return fail(Errc::kInvalid, kComesFromGet);
  for (const std::string& name : names) {
    if (std::ranges::count(kKnown, name) == 0)
      return refuse("the line has the unknown field " + base::go_quote(name));
  }
  for (const std::string name : {"key", "value"}) {
    const auto count =
        std::ranges::count(names, name) + std::ranges::count(names, name + "_base64");
    if (count != 1)
      return refuse((count == 0 ? "the line has no " : "the line has more than one ") + name);
  }
  return {};
}

}  // namespace

std::string to_json(const ExportedKey& key) {
  base::JsonWriter json;
  json.begin_object();
  write_bytes(json, "key", key.key);
  write_bytes(json, "value", key.value);
  if (key.lease != 0) json.key("lease").text(lease_text(key.lease)).key("ttl").number(key.ttl);
  return json.end_object().take();
}

void print_exported(const ExportedKey& key) {
  print_line(base::escaped_json(to_json(key)));
}

Result<ExportedKey> parse_exported_key(std::string_view line) {
  const auto parsed = base::JsonReader::parse(line);
  if (!parsed) return fail(Errc::kInvalid, "the object is not valid JSON");
  const base::JsonReader& object = *parsed;
  TRY(check_fields(object.keys()));
  ExportedKey key;
  TRY(read_bytes(object, "key", key.key));
  TRY(read_bytes(object, "value", key.value));
  if (key.key.empty())
    return fail(Errc::kInvalid, "the line has no key; import reads what `etcdctl export` writes");
  std::string lease;
  TRY(object.read("lease", lease));
  TRY(object.read("ttl", key.ttl));
  if (lease.empty() && key.ttl != 0) return fail(Errc::kInvalid, "the ttl has no lease");
  if (lease.empty()) return key;
  TRY_ASSIGN(const std::uint64_t id, parse_member(lease));
  key.lease = static_cast<std::int64_t>(id);
  if (key.lease != 0 && key.ttl <= 0) return fail(Errc::kInvalid, "the lease has no ttl");
  return key;
}

}  // namespace etcd::cli
