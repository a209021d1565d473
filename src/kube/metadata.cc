#include "kube/metadata.h"

#include <cstdint>
#include <utility>

#include "base/json_reader.h"
#include "base/result.h"
#include "base/wire.h"

namespace etcd::kube {

namespace {

constexpr std::string_view kProtobufPrefix{"k8s\0", 4};

// Field numbers of k8s.io/apimachinery.
constexpr std::uint32_t kEnvelopeObject = 2;
constexpr std::uint32_t kObjectMetadata = 1;
constexpr std::uint32_t kMetadataUid = 5;
constexpr std::uint32_t kMetadataDeletionTimestamp = 9;
constexpr std::uint32_t kMetadataOwner = 13;
constexpr std::uint32_t kOwnerUid = 4;

std::optional<std::string_view> bytes_field(std::string_view message, std::uint32_t number) {
  base::WireReader reader(message);
  while (const auto field = reader.next()) {
    if (field->number == number && field->type == base::WireType::kBytes) return field->bytes;
  }
  return std::nullopt;
}

std::optional<Metadata> read_protobuf(std::string_view envelope) {
  const auto bytes =
      bytes_field(bytes_field(envelope, kEnvelopeObject).value_or(""), kObjectMetadata);
  if (!bytes) return std::nullopt;
  Metadata metadata;
  base::WireReader reader(*bytes);
  while (const auto field = reader.next()) {
    if (field->number == kMetadataUid) metadata.uid = field->bytes;
    if (field->number == kMetadataDeletionTimestamp) metadata.is_terminating = true;
    if (field->number == kMetadataOwner)
      metadata.owners.emplace_back(bytes_field(field->bytes, kOwnerUid).value_or(""));
  }
  if (reader.failed()) return std::nullopt;
  return metadata;
}

Result<Metadata> read_json(std::string_view json) {
  TRY_ASSIGN(const auto object, base::JsonReader::parse(json));
  TRY_ASSIGN(const auto fields, object.object("metadata"));
  Metadata metadata;
  std::string deleted_at;
  TRY(fields.read("uid", metadata.uid));
  TRY(fields.read("deletionTimestamp", deleted_at));
  metadata.is_terminating = !deleted_at.empty();
  TRY_ASSIGN(const auto owners, fields.objects("ownerReferences"));
  for (const base::JsonReader& owner : owners)
    TRY(owner.read("uid", metadata.owners.emplace_back()));
  return metadata;
}

}  // namespace

std::optional<Metadata> read_metadata(std::string_view value) {
  if (value.starts_with(kProtobufPrefix))
    return read_protobuf(value.substr(kProtobufPrefix.size()));
  if (!value.starts_with('{') || value.find("\"metadata\"") == std::string_view::npos)
    return std::nullopt;
  auto metadata = read_json(value);
  if (!metadata) return std::nullopt;
  return std::move(*metadata);
}

}  // namespace etcd::kube
