#include "node/peers/hash_kv_page.h"

#include <cstdint>
#include <string_view>
#include <utility>

#include "base/json_reader.h"

namespace etcd::node {

std::string hash_kv_request(Revision revision) {
  return "{\"revision\":" + std::to_string(revision.value) + "}";
}

std::string computed_hash_kv_request(Revision revision) {
  return "{\"revision\":" + std::to_string(revision.value) + ",\"computed\":true}";
}

Result<HashKvRequest> HashKvRequest::read(std::string_view body) {
  TRY_ASSIGN(const base::JsonReader object, base::JsonReader::parse(body));
  std::uint64_t number = 0;
  HashKvRequest request;
  TRY(object.read("revision", number));
  TRY(object.read("computed", request.is_computed));
  request.revision = Revision(static_cast<std::int64_t>(number));
  return request;
}

void HashKvRequest::ask(Node& node, std::int64_t deadline_ns,
                        base::UniqueFunction<void(Result<HashKvResult>)> done) const {
  is_computed ? node.compute_hash_kv(revision, deadline_ns, std::move(done))
              : node.hash_kv(revision, deadline_ns, std::move(done));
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
