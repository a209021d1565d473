// Decodes the two forms of stored objects that are neither protobuf nor JSON.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace etcd::kube {

inline constexpr std::string_view kFramePrefix{"\0k8s", 4};
inline constexpr std::string_view kCborPrefix = "\xd9\xd9\xf7";

// The value inside a frame of Kubernetes' storage compression (KEP-6264). Returns nothing for a
// damaged frame and for an unknown algorithm.
std::optional<std::string> decompress_frame(std::string_view frame);

// Kubernetes writes its strings, even the keys of maps, as CBOR's byte strings, which the JSON
// library rejects. Returns the same document with text strings and without tags, or nothing if it
// is malformed or nested too deeply.
std::optional<std::string> with_text_strings(std::string_view cbor);

}  // namespace etcd::kube
