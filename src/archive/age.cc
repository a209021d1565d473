#include "archive/age.h"

#include <openssl/evp.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <cctype>
#include <memory>
#include <optional>

#include "archive/bech32.h"
#include "base/base64.h"
#include "base/check.h"
#include "base/freed.h"
#include "base/go_text.h"
#include "base/sha256.h"
#include "base/url.h"

namespace etcd::archive {

namespace {

using AgeKeyPtr = std::unique_ptr<EVP_PKEY, base::Freed<EVP_PKEY_free>>;
using AgeKeyContextPtr = std::unique_ptr<EVP_PKEY_CTX, base::Freed<EVP_PKEY_CTX_free>>;
using AgeCipherPtr = std::unique_ptr<EVP_CIPHER_CTX, base::Freed<EVP_CIPHER_CTX_free>>;

constexpr std::string_view kVersionLine = "age-encryption.org/v1\n";
constexpr std::string_view kSecretKeyName = "age-secret-key-";
constexpr std::string_view kPostQuantumKeyStart = "AGE-SECRET-KEY-PQ-1";
constexpr std::size_t kAgeKeyBytes = 32;
constexpr std::size_t kFileKeyBytes = 16;
constexpr std::size_t kTagBytes = 16;
constexpr std::size_t kChunkBytes = 64 * 1024;
constexpr std::size_t kSealedChunkBytes = kChunkBytes + kTagBytes;
constexpr std::size_t kBodyColumns = 64;
constexpr std::size_t kMaxHeaderLines = 1000;

using Nonce = std::array<unsigned char, 12>;

const unsigned char* raw(std::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* raw(std::string& bytes) {
  return reinterpret_cast<unsigned char*>(bytes.data());
}

std::string random_bytes(std::size_t count) {
  std::string bytes(count, '\0');
  CHECK(RAND_bytes(raw(bytes), static_cast<int>(count)) == 1);
  return bytes;
}

// HKDF-SHA-256 (RFC 5869) for 32 bytes.
std::string derive_key(std::string_view secret, std::string_view salt, std::string_view purpose) {
  return base::hmac_sha256(base::hmac_sha256(salt, secret), std::string(purpose) + '\x01');
}

std::string public_key_of(const std::string& secret) {
  const AgeKeyPtr key(
      EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, raw(secret), secret.size()));
  std::string bytes(kAgeKeyBytes, '\0');
  std::size_t size = bytes.size();
  CHECK(key != nullptr && EVP_PKEY_get_raw_public_key(key.get(), raw(bytes), &size) == 1);
  return bytes;
}

// Nothing for public keys that no honest program makes: the result would be known to everybody.
std::optional<std::string> agree(const std::string& secret, const std::string& other) {
  const AgeKeyPtr own(
      EVP_PKEY_new_raw_private_key(EVP_PKEY_X25519, nullptr, raw(secret), secret.size()));
  const AgeKeyPtr peer(
      EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, nullptr, raw(other), other.size()));
  CHECK(own != nullptr && peer != nullptr);
  const AgeKeyContextPtr context(EVP_PKEY_CTX_new(own.get(), nullptr));
  std::string shared(kAgeKeyBytes, '\0');
  std::size_t size = shared.size();
  CHECK(context != nullptr && EVP_PKEY_derive_init(context.get()) == 1);
  if (EVP_PKEY_derive_set_peer(context.get(), peer.get()) != 1 ||
      EVP_PKEY_derive(context.get(), raw(shared), &size) != 1)
    return std::nullopt;
  return shared;
}

// ChaCha20-Poly1305 with one key.
class AgeCipher {
 public:
  explicit AgeCipher(std::string key) : key_(std::move(key)), context_(EVP_CIPHER_CTX_new()) {
    CHECK(context_ != nullptr && key_.size() == kAgeKeyBytes);
  }

  void seal(std::string_view bytes, const Nonce& nonce, std::string& out) {
    begin(nonce, /*seals=*/1);
    const std::size_t at = out.size();
    out.resize(at + bytes.size() + kTagBytes);
    update(bytes, raw(out) + at);
    CHECK(EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_GET_TAG, kTagBytes,
                              raw(out) + at + bytes.size()) == 1);
  }

  // False if the bytes are not what was sealed.
  bool open(std::string_view bytes, const Nonce& nonce, std::string& out) {
    if (bytes.size() < kTagBytes) return false;
    begin(nonce, /*seals=*/0);
    std::string tag(bytes.substr(bytes.size() - kTagBytes));
    bytes.remove_suffix(kTagBytes);
    CHECK(EVP_CIPHER_CTX_ctrl(context_.get(), EVP_CTRL_AEAD_SET_TAG, kTagBytes, raw(tag)) == 1);
    const std::size_t at = out.size();
    out.resize(at + bytes.size());
    return update(bytes, raw(out) + at);
  }

 private:
  void begin(const Nonce& nonce, int seals) {
    CHECK(EVP_CipherInit_ex(context_.get(), EVP_chacha20_poly1305(), nullptr, raw(key_),
                            nonce.data(), seals) == 1);
  }
  bool update(std::string_view bytes, unsigned char* out) {
    int size = 0;
    std::array<unsigned char, kTagBytes> none;
    CHECK(bytes.empty() || EVP_CipherUpdate(context_.get(), out, &size, raw(bytes),
                                            static_cast<int>(bytes.size())) == 1);
    return EVP_CipherFinal_ex(context_.get(), none.data(), &size) == 1;
  }

  std::string key_;
  AgeCipherPtr context_;
};

// Of a chunk: its number, then whether it is the last.
Nonce nonce_of(std::uint64_t number, bool is_last) {
  Nonce nonce{};
  for (std::size_t i = 10; number != 0; --i, number >>= 8)
    nonce[i] = static_cast<unsigned char>(number);
  nonce[11] = is_last ? 1 : 0;
  return nonce;
}

// The number of the first chunk after the range.
std::uint64_t end_chunk(ByteRange range) {
  return (range.offset + range.size + kChunkBytes - 1) / kChunkBytes;
}

// The key that wraps the file's key for `recipient`.
std::string wrapping_key(const std::string& shared, const std::string& ephemeral,
                         const std::string& recipient) {
  return derive_key(shared, ephemeral + recipient, "age-encryption.org/v1/X25519");
}

std::string header_code(const std::string& file_key, std::string_view header) {
  return base::base64_encode(base::hmac_sha256(derive_key(file_key, {}, "header"), header),
                             base::kBareBase64);
}

std::optional<std::string> decode(std::string_view text, std::size_t size) {
  auto bytes = base::base64_decode(text, base::kBareBase64);
  if (!bytes || bytes->size() != size || base::base64_encode(*bytes, base::kBareBase64) != text)
    return std::nullopt;
  return std::move(*bytes);
}

// The file's key, if it was wrapped for `identity`: `share` and `body` are a stanza's.
std::optional<std::string> unwrap(const std::string& share, const std::string& body,
                                  const AgeIdentity& identity) {
  const auto shared = agree(identity.secret, share);
  if (!shared) return std::nullopt;
  std::string key;
  if (!AgeCipher(wrapping_key(*shared, share, identity.recipient)).open(body, {}, key))
    return std::nullopt;
  return key;
}

struct AgeHeader {
  std::string_view signed_part;  // up to the three dashes
  std::string_view code;
  std::string_view payload;
  std::optional<std::string> file_key;  // nothing: it is for others
};

tl::unexpected<Error> not_age() {
  return fail(Errc::kCorrupt, "malformed age file");
}

// Stanzas of other kinds are passed over.
Result<AgeHeader> read_header(std::string_view file, const std::vector<AgeIdentity>& identities) {
  if (!file.starts_with(kVersionLine)) return not_age();
  AgeHeader header;
  std::size_t at = kVersionLine.size();
  const auto next_line = [&]() -> std::optional<std::string_view> {
    const std::size_t end = file.find('\n', at);
    if (end == std::string_view::npos) return std::nullopt;
    const std::string_view line = file.substr(at, end - at);
    at = end + 1;
    return line;
  };
  for (std::size_t lines = 0; lines < kMaxHeaderLines; ++lines) {
    const std::size_t begin = at;
    const auto line = next_line();
    if (!line) return not_age();
    if (line->starts_with("--- ")) {
      header.signed_part = file.substr(0, begin + 3);
      header.code = line->substr(4);
      header.payload = file.substr(at);
      return header;
    }
    if (!line->starts_with("-> ")) return not_age();
    std::string body;
    for (std::optional<std::string_view> part; !part || part->size() == kBodyColumns; ++lines) {
      part = next_line();
      if (!part || part->size() > kBodyColumns || lines == kMaxHeaderLines) return not_age();
      body += *part;
    }
    const auto words = base::split(line->substr(3), ' ');
    if (words.front() != "X25519") continue;
    const auto share = words.size() == 2 ? decode(words[1], kAgeKeyBytes) : std::nullopt;
    const auto wrapped = decode(body, kFileKeyBytes + kTagBytes);
    if (!share || !wrapped) return not_age();
    for (const AgeIdentity& identity : identities) {
      if (!header.file_key) header.file_key = unwrap(*share, *wrapped, identity);
    }
  }
  return not_age();
}

}  // namespace

Result<std::vector<AgeIdentity>> read_age_identities(std::string_view text) {
  std::vector<AgeIdentity> identities;
  for (const std::string_view line : base::split(text, '\n')) {
    const std::string_view word = base::trimmed(line);
    if (word.empty() || word.starts_with('#')) continue;
    if (word.starts_with(kPostQuantumKeyStart)) {
      return fail(Errc::kInvalid,
                  "post-quantum keys are not supported; create a key with `age-keygen -pq=false`");
    }
    auto secret = bech32_decode(kSecretKeyName, word);
    if (!secret || secret->size() != kAgeKeyBytes)
      return fail(Errc::kInvalid, "a line is not an age identity (AGE-SECRET-KEY-1...)");
    std::string recipient = public_key_of(*secret);
    identities.push_back({std::move(*secret), std::move(recipient)});
  }
  if (identities.empty()) return fail(Errc::kInvalid, "it has no age identity");
  return identities;
}

std::string new_age_key_file() {
  const std::string secret = random_bytes(kAgeKeyBytes);
  std::string key = bech32_encode(kSecretKeyName, secret);
  for (char& c : key) c = static_cast<char>(std::toupper(c));
  return "# public key: " + bech32_encode("age", public_key_of(secret)) + '\n' + key + '\n';
}

std::string age_encrypt(std::string_view bytes, const std::string& recipient) {
  const std::string file_key = random_bytes(kFileKeyBytes);
  const std::string ephemeral = random_bytes(kAgeKeyBytes);
  const std::string share = public_key_of(ephemeral);
  const auto shared = agree(ephemeral, recipient);
  CHECK(shared);
  std::string wrapped;
  AgeCipher(wrapping_key(*shared, share, recipient)).seal(file_key, {}, wrapped);
  std::string file(kVersionLine);
  file.append("-> X25519 ").append(base::base64_encode(share, base::kBareBase64)).append("\n");
  file.append(base::base64_encode(wrapped, base::kBareBase64)).append("\n---");
  const std::string code = header_code(file_key, file);
  file.append(" ").append(code).append("\n");

  const std::string salt = random_bytes(kFileKeyBytes);
  AgeCipher cipher(derive_key(file_key, salt, "payload"));
  file.reserve(file.size() + salt.size() + bytes.size() +
               (bytes.size() / kChunkBytes + 1) * kTagBytes);
  file += salt;
  for (std::uint64_t number = 0;; ++number) {
    const std::string_view chunk = bytes.substr(0, kChunkBytes);
    bytes.remove_prefix(chunk.size());
    cipher.seal(chunk, nonce_of(number, bytes.empty()), file);
    if (bytes.empty()) return file;
  }
}

Result<std::string> age_decrypt(std::string file, const std::vector<AgeIdentity>& identities) {
  TRY_ASSIGN(const AgeReader reader, AgeReader::open(file, identities));
  const ByteRange all{.offset = 0, .size = file.size()};
  file.erase(0, reader.first_chunk_offset());
  return reader.decrypt(std::move(file), all);
}

Result<AgeReader> AgeReader::open(std::string_view head,
                                  const std::vector<AgeIdentity>& identities) {
  TRY_ASSIGN(const AgeHeader header, read_header(head, identities));
  if (!header.file_key) return fail(Errc::kPermissionDenied, "encrypted for another age identity");
  if (header_code(*header.file_key, header.signed_part) != header.code ||
      header.payload.size() < kFileKeyBytes)
    return not_age();
  return AgeReader(derive_key(*header.file_key, header.payload.substr(0, kFileKeyBytes), "payload"),
                   head.size() - header.payload.size() + kFileKeyBytes);
}

// One more byte shows whether the last of these chunks is the last of the file.
ByteRange AgeReader::sealed_range(ByteRange wanted) const {
  const std::uint64_t first = wanted.offset / kChunkBytes;
  return {.offset = first_chunk_offset_ + first * kSealedChunkBytes,
          .size = (end_chunk(wanted) - first) * kSealedChunkBytes + 1};
}

Result<std::string> AgeReader::decrypt(std::string sealed, ByteRange wanted) const {
  const std::uint64_t first = wanted.offset / kChunkBytes;
  if (sealed.empty() && first == 0) return not_age();
  AgeCipher cipher(key_);
  std::string_view remainder = sealed;
  std::string bytes;
  std::size_t size = 0;
  for (std::uint64_t number = first; number < end_chunk(wanted) && !remainder.empty(); ++number) {
    const std::string_view chunk = remainder.substr(0, kSealedChunkBytes);
    remainder.remove_prefix(chunk.size());
    const bool is_empty = chunk.size() == kTagBytes && number > 0;  // only the first may be
    if (is_empty || !cipher.open(chunk, nonce_of(number, remainder.empty()), bytes))
      return not_age();
    size += bytes.copy(sealed.data() + size, bytes.size());
    bytes.clear();
  }
  const std::size_t skipped = wanted.offset % kChunkBytes;
  sealed.resize(std::min(size, skipped + wanted.size));
  sealed.erase(0, skipped);
  return sealed;
}

}  // namespace etcd::archive
