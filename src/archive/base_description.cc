#include "archive/base_description.h"

#include "base/hex.h"
#include "base/json_reader.h"
#include "base/json_writer.h"
#include "cluster/member.h"

namespace etcd::archive {

namespace {

constexpr std::size_t kDigestBytes = 32;

Error damaged_description(const std::string& why) {
  return {Errc::kCorrupt, "damaged base.json: " + why};
}

Status read_hash(const base::JsonReader& json, std::optional<BaseHash>& hash) {
  std::int64_t value = -1;
  TRY(json.read("hashKV", value));
  if (value < 0) return {};
  hash.emplace().hash = static_cast<std::uint32_t>(value);
  return json.read("compactRevision", hash->compact_revision.value);
}

Result<BaseDescription> read_fields_of(const base::JsonReader& json) {
  BaseDescription base;
  std::string cluster, member, chain, digest;
  TRY(json.read("chainID", chain));
  TRY(json.read("clusterID", cluster));
  TRY(json.read("memberID", member));
  TRY(json.read("index", base.index.value));
  TRY(json.read("revision", base.revision.value));
  TRY(json.read("bytes", base.bytes));
  TRY(json.read("sha256", digest));
  TRY(read_hash(json, base.hash));
  base.cluster.value = std::strtoull(cluster.c_str(), nullptr, 16);
  base.member.value = std::strtoull(member.c_str(), nullptr, 16);
  base.chain = std::strtoull(chain.c_str(), nullptr, 16);
  base.sha256 = base::from_hex(digest).value_or("");
  return base;
}

}  // namespace

std::string to_json(const BaseDescription& base) {
  base::JsonWriter json;
  json.begin_object().field("version", kFormatVersion);
  json.field("clusterID", cluster::to_hex(base.cluster));
  json.field("memberID", cluster::to_hex(base.member));
  json.field("chainID", cluster::to_hex(base.chain));
  json.field("index", base.index.value).field("revision", base.revision.value);
  json.field("bytes", base.bytes).field("sha256", base::to_hex(base.sha256));
  if (base.hash)
    json.field("hashKV", base.hash->hash)
        .field("compactRevision", base.hash->compact_revision.value);
  return json.end_object().str() + "\n";
}

Result<BaseDescription> read_base_description(std::string_view json) {
  const auto reader = base::JsonReader::parse(json);
  if (!reader) return fail(damaged_description(describe(reader.error())));
  std::uint64_t version = 0;
  if (const Status read = reader->read("version", version); !read || version == 0)
    return fail(damaged_description("it has no version"));
  if (version > std::uint64_t{kFormatVersion}) {
    return fail(Errc::kUnsupported, "the archive has format version " + std::to_string(version) +
                                        ", this program reads up to version " +
                                        std::to_string(kFormatVersion));
  }
  auto base = read_fields_of(*reader);
  if (!base) return fail(damaged_description(describe(base.error())));
  if (base->sha256.size() != kDigestBytes) return fail(damaged_description("it has no digest"));
  return base;
}

}  // namespace etcd::archive
