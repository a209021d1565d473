#include "node/hash_kv_page.h"

#include <cstdint>
#include <string_view>

#include "base/json_reader.h"

namespace etcd::node {

std::string hash_kv_request(Revision revision) {
  return "{\"revision\":" + std::to_string(revision.value) + "}";
}

// Go's members give mvcc's own text, without "etcdserver: ".
Result<HashKvResult> read_hash_kv_answer(int status, const std::string& body) {
  const auto is = [&](int code, std::string_view text) {
    return status == code && body.find(text) != std::string::npos;
  };
  if (is(400, "mvcc: required revision has been compacted")) return fail(Errc::kCompacted);
  if (is(400, "mvcc: required revision is a future revision")) return fail(Errc::kFutureRevision);
  if (is(412, "cluster ID mismatch")) return fail(Errc::kClusterIdMismatch);
  if (status != 200) return fail(Errc::kInvalid, "unknown error: " + body);
  TRY_ASSIGN(const base::JsonReader object, base::JsonReader::parse(body));
  TRY_ASSIGN(const base::JsonReader header, object.object("header"));
  HashKvResult result;
  std::uint64_t hash = 0;
  TRY(object.read("hash", hash));
  TRY(object.read("compact_revision", result.compact_revision.value));
  TRY(object.read("hash_revision", result.hash_revision.value));
  TRY(header.read("revision", result.current_revision.value));
  result.hash = static_cast<std::uint32_t>(hash);
  return result;
}

}  // namespace etcd::node
