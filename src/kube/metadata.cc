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
constexpr std::uint32_t kOwnerName = 3;
constexpr std::uint32_t kOwnerUid = 4;
// Field numbers of k8s.io/api/core/v1.
constexpr std::uint32_t kVolumeSpec = 2;
constexpr std::uint32_t kVolumeStatus = 3;
constexpr std::uint32_t kSpecClaim = 4;
constexpr std::uint32_t kSpecReclaimPolicy = 5;
constexpr std::uint32_t kClaimNamespace = 2;
constexpr std::uint32_t kClaimName = 3;
constexpr std::uint32_t kClaimUid = 4;
constexpr std::uint32_t kStatusPhase = 1;

constexpr std::string_view kReleased = "Released";
constexpr int kMaxJsonDepth = 4;  // The depth of the fields of an owner reference.

std::optional<std::string_view> bytes_field(std::string_view message, std::uint32_t number) {
  base::WireReader reader(message);
  while (const auto field = reader.next()) {
    if (field->number == number && field->type == base::WireType::kBytes) return field->bytes;
  }
  return std::nullopt;
}

std::string text_field(std::string_view message, std::uint32_t number) {
  return std::string(bytes_field(message, number).value_or(""));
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
      metadata.owners.push_back(
          {text_field(field->bytes, kOwnerUid), text_field(field->bytes, kOwnerName)});
  }
  if (reader.failed()) return std::nullopt;
  return metadata;
}

std::optional<Volume> read_protobuf_volume(std::string_view envelope) {
  const std::string object = text_field(envelope, kEnvelopeObject);
  const auto spec = bytes_field(object, kVolumeSpec);
  if (!spec) return std::nullopt;
  const std::string claim = text_field(*spec, kSpecClaim);
  return Volume{
      .reclaim_policy = text_field(*spec, kSpecReclaimPolicy),
      .claim_namespace = text_field(claim, kClaimNamespace),
      .claim_name = text_field(claim, kClaimName),
      .claim_uid = text_field(claim, kClaimUid),
      .is_released = text_field(text_field(object, kVolumeStatus), kStatusPhase) == kReleased};
}

// Empties the objects and arrays below kMaxJsonDepth. The schema in a CustomResourceDefinition may
// be nested more deeply than JsonReader accepts.
std::string without_deep_values(std::string_view json) {
  std::string shallow;
  std::int64_t depth = 0;
  bool is_in_string = false;
  bool is_escaped = false;
  for (const char byte : json) {
    if (!is_in_string && (byte == '}' || byte == ']')) --depth;
    if (depth <= kMaxJsonDepth) shallow += byte;
    if (!is_in_string && (byte == '{' || byte == '[')) ++depth;
    if (byte == '"' && !is_escaped) is_in_string = !is_in_string;
    is_escaped = is_in_string && byte == '\\' && !is_escaped;
  }
  return shallow;
}

Result<Metadata> read_json(std::string_view json) {
  TRY_ASSIGN(const auto object, base::JsonReader::parse(without_deep_values(json)));
  TRY_ASSIGN(const auto fields, object.object("metadata"));
  Metadata metadata;
  std::string deleted_at;
  TRY(fields.read("uid", metadata.uid));
  TRY(fields.read("deletionTimestamp", deleted_at));
  metadata.is_terminating = !deleted_at.empty();
  TRY_ASSIGN(const auto owners, fields.objects("ownerReferences"));
  for (const base::JsonReader& reference : owners) {
    Owner& owner = metadata.owners.emplace_back();
    TRY(reference.read("uid", owner.uid));
    TRY(reference.read("name", owner.name));
  }
  return metadata;
}

Result<Volume> read_json_volume(std::string_view json) {
  TRY_ASSIGN(const auto object, base::JsonReader::parse(without_deep_values(json)));
  TRY_ASSIGN(const auto spec, object.object("spec"));
  TRY_ASSIGN(const auto claim, spec.object("claimRef"));
  TRY_ASSIGN(const auto status, object.object("status"));
  Volume volume;
  std::string phase;
  TRY(spec.read("persistentVolumeReclaimPolicy", volume.reclaim_policy));
  TRY(claim.read("namespace", volume.claim_namespace));
  TRY(claim.read("name", volume.claim_name));
  TRY(claim.read("uid", volume.claim_uid));
  TRY(status.read("phase", phase));
  volume.is_released = phase == kReleased;
  return volume;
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

std::optional<Volume> read_volume(std::string_view value) {
  if (value.starts_with(kProtobufPrefix))
    return read_protobuf_volume(value.substr(kProtobufPrefix.size()));
  auto volume = read_json_volume(value);
  if (!volume) return std::nullopt;
  return std::move(*volume);
}

bool is_terminating(std::string_view value) {
  // The search saves parsing most JSON values.
  if (value.starts_with('{') && value.find("\"deletionTimestamp\"") == std::string_view::npos)
    return false;
  const auto metadata = read_metadata(value);
  return metadata && metadata->is_terminating;
}

bool is_same_object(std::string_view left, std::string_view right) {
  const auto first = read_metadata(left);
  const auto second = read_metadata(right);
  return first && second && first->uid == second->uid;
}

}  // namespace etcd::kube
