// Encryption in the age format (age-encryption.org/v1) with X25519 keys, as the program `age` reads
// and writes it. Wraps the crypto library.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/store.h"
#include "base/result.h"

namespace etcd::archive {

// A key pair, 32 bytes each.
struct AgeIdentity {
  std::string secret;
  std::string recipient;  // This is the public key.
};

// Of a file as `age-keygen` writes it: one AGE-SECRET-KEY-1... a line, and comments. Not empty.
// Errors: kInvalid.
Result<std::vector<AgeIdentity>> read_age_identities(std::string_view text);
// Returns such a file with one new identity.
std::string new_age_key_file();

// Encrypts `bytes` so that the owner of `recipient` can read them.
std::string age_encrypt(std::string_view bytes, const std::string& recipient);
// Decrypts in place. Errors: kCorrupt; kPermissionDenied if the file is for none of `identities`.
Result<std::string> age_decrypt(std::string file, const std::vector<AgeIdentity>& identities);

// Decrypts a part of a file, without the remainder of the file.
class AgeReader {
 public:
  // The header must lie within this part of the file.
  static constexpr ByteRange kHead = {.offset = 0, .size = 128 << 10};

  // `head` is the beginning of the file. Errors: those of age_decrypt().
  static Result<AgeReader> open(std::string_view head, const std::vector<AgeIdentity>& identities);

  // The part of the file that decrypt() needs for this range of the content.
  ByteRange sealed_range(ByteRange wanted) const;
  // Decrypts in place. `sealed` is what the file has in sealed_range(). Errors: kCorrupt.
  Result<std::string> decrypt(std::string sealed, ByteRange wanted) const;
  std::size_t first_chunk_offset() const { return first_chunk_offset_; }

 private:
  AgeReader(std::string key, std::size_t first_chunk_offset)
      : key_(std::move(key)), first_chunk_offset_(first_chunk_offset) {}

  std::string key_;
  std::size_t first_chunk_offset_;
};

}  // namespace etcd::archive
