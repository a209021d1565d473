#include "kube/object.h"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/wire.h"
#include "kube/encodings.h"
#include "kube/keys.h"

namespace etcd::kube {

namespace {

using Json = nlohmann::json;

constexpr std::string_view kProtobufPrefix{"k8s\0", 4};
constexpr std::ptrdiff_t kMaxVolumeBrackets = 1000;  // The library writes by recursion.

// A field's name in JSON and CBOR, and its number in the messages of k8s.io/api.
struct Field {
  const char* name;
  std::uint32_t number;
};
constexpr Field kRaw{"raw", 2}, kSpec{"spec", 2}, kPolicy{"persistentVolumeReclaimPolicy", 5};

// A JSON value or a protobuf field. It refers to its document.
struct Node {
  const Json* json = nullptr;
  std::optional<base::WireField> wire = {};

  std::vector<Node> all(Field field) const {
    std::vector<Node> found;
    base::WireReader reader(wire ? wire->bytes : "");
    while (const auto next = reader.next()) {
      if (next->number == field.number) found.push_back({.wire = next});
    }
    if (reader.failed()) return {};
    if (json == nullptr || !json->contains(field.name)) return found;
    const Json& value = json->at(field.name);
    if (!value.is_array() && !value.is_null()) return {{.json = &value}};
    for (const Json& element : value) found.push_back({.json = &element});
    return found;
  }
  Node operator[](Field field) const {
    const std::vector<Node> found = all(field);
    return found.empty() ? Node() : found.back();
  }
  bool exists() const { return json != nullptr || wire; }
  std::string text() const {
    if (json != nullptr && json->is_string()) return json->get<std::string>();
    return std::string(wire ? wire->bytes : "");
  }
  std::int64_t number() const {
    if (json != nullptr && json->is_number_integer()) return json->get<std::int64_t>();
    return wire ? wire->as_int64() : 0;
  }
};

std::string annotation_of(const Node& metadata, const char* name) {
  for (const Node& entry : metadata.all({"annotations", 12})) {
    if (entry.json != nullptr) return entry[{name, 0}].text();
    if (entry[{"key", 1}].text() == name) return entry[{"value", 2}].text();
  }
  return "";
}

std::vector<std::string> addresses_of(const Node& spec) {
  std::vector<Node> ips = spec.all({"clusterIPs", 18});
  ips.push_back(spec[{"clusterIP", 3}]);
  std::vector<Node> ports = {spec[{"healthCheckNodePort", 12}]};
  for (const Node& port : spec.all({"ports", 1})) ports.push_back(port[{"nodePort", 5}]);
  std::vector<std::string> addresses;
  for (const Node& ip : ips) {
    if (!ip.text().empty() && ip.text() != "None") addresses.push_back("address " + ip.text());
  }
  for (const Node& port : ports) {
    if (port.number() != 0) addresses.push_back("node port " + std::to_string(port.number()));
  }
  return addresses;
}

Object read_fields(const Node& top, std::string_view key, std::string_view root) {
  const Node metadata = top[{"metadata", 1}], spec = top[kSpec];
  const bool has_identity = metadata[{"name", 1}].exists() || metadata[{"uid", 5}].exists();
  if (top.json == nullptr && !has_identity) return {};
  Object object{.is_readable = true,
                .uid = metadata[{"uid", 5}].text(),
                .is_terminating = metadata[{"deletionTimestamp", 9}].exists()};
  for (const Node& owner : metadata.all({"ownerReferences", 13})) {
    object.owners.push_back(
        {owner[{"uid", 4}].text(), owner[{"name", 3}].text(), owner[{"kind", 1}].text()});
  }
  if (is_in(key, root, kSecrets) &&
      top[{"type", 3}].text() == "kubernetes.io/service-account-token") {
    object.account = {annotation_of(metadata, "kubernetes.io/service-account.uid"),
                      annotation_of(metadata, "kubernetes.io/service-account.name")};
  } else if (is_in(key, root, kClaims)) {
    object.volume_name = spec[{"volumeName", 3}].text();
  } else if (is_in(key, root, kVolumes)) {
    const Node claim = spec[{"claimRef", 4}];
    object.reclaim_policy = spec[kPolicy].text();
    object.claim = {claim[{"uid", 4}].text(),
                    claim[{"namespace", 2}].text() + "/" + claim[{"name", 3}].text()};
  } else if (is_in(key, root, kServices)) {
    object.addresses = addresses_of(spec);
  } else if (is_in(key, root, kControllerLease)) {
    object.lease_seconds = spec[{"leaseDurationSeconds", 2}].number();
  }
  return object;
}

std::string uncompressed(std::string_view value) {
  return value.starts_with(kFramePrefix) ? decompress_frame(value).value_or("")
                                         : std::string(value);
}

// The result is not an object if the value is neither JSON nor CBOR.
Json parse_document(std::string_view plain) {
  if (!plain.starts_with(kCborPrefix)) return Json::parse(plain, nullptr, false);
  return Json::from_cbor(with_text_strings(plain).value_or(""), true, false);
}

Node envelope_of(std::string_view plain) {
  return {.wire = base::WireField{.bytes = plain.substr(kProtobufPrefix.size())}};
}

// These messages have no fields of a fixed size.
std::string with_field(const Node& message, Field field, std::string_view bytes) {
  std::string changed;
  base::WireWriter writer(changed);
  base::WireReader reader(message.wire ? message.wire->bytes : "");
  while (const auto old = reader.next()) {
    if (old->number == field.number) continue;
    if (old->type == base::WireType::kVarint) writer.varint(old->number, old->varint);
    if (old->type == base::WireType::kBytes) writer.bytes(old->number, old->bytes);
  }
  writer.bytes(field.number, bytes);
  return changed;
}

}  // namespace

bool is_object(std::string_view key, std::string_view value) {
  const auto has = [&](std::string_view text) { return value.find(text) != value.npos; };
  if (value.starts_with('{'))
    return has("\"metadata\"") && (key.starts_with(kDefaultRoot) || has("\"apiVersion\""));
  return value.starts_with(kProtobufPrefix) || value.starts_with("k8s:enc:") ||
         value.starts_with(kCborPrefix) || value.starts_with(kFramePrefix);
}

Object read_object(std::string_view value, std::string_view key, std::string_view root) {
  const std::string plain = uncompressed(value);
  if (plain.starts_with(kProtobufPrefix)) return read_fields(envelope_of(plain)[kRaw], key, root);
  const Json document = parse_document(plain);
  return document.is_object() ? read_fields({.json = &document}, key, root) : Object();
}

bool is_terminating(std::string_view value) {
  // The search saves parsing most JSON values.
  if (value.starts_with('{') && value.find("\"deletionTimestamp\"") == value.npos) return false;
  return is_object(kDefaultRoot, value) && read_object(value).is_terminating;
}

bool is_same_object(std::string_view left, std::string_view right) {
  const Object first = read_object(left), second = read_object(right);
  return first.is_readable && second.is_readable && first.uid == second.uid;
}

std::optional<std::string> with_policy_retain(std::string_view volume) {
  const std::string plain = uncompressed(volume);
  if (plain.starts_with(kProtobufPrefix)) {
    const Node envelope = envelope_of(plain), top = envelope[kRaw];
    const std::string spec = with_field(top[kSpec], kPolicy, "Retain");
    return std::string(kProtobufPrefix) + with_field(envelope, kRaw, with_field(top, kSpec, spec));
  }
  const bool is_cbor = plain.starts_with(kCborPrefix);
  const auto is_bracket = [](char byte) { return byte == '{' || byte == '['; };
  if (!is_cbor && std::ranges::count_if(plain, is_bracket) > kMaxVolumeBrackets)
    return std::nullopt;
  Json document = parse_document(plain);
  if (!document.is_object() || !document.emplace(kSpec.name, Json::object()).first->is_object())
    return std::nullopt;
  document[kSpec.name][kPolicy.name] = "Retain";
  if (!is_cbor) return document.dump();
  std::string cbor(kCborPrefix);
  Json::to_cbor(document, cbor);
  return cbor;
}

}  // namespace etcd::kube
