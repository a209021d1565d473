// Encryption in the age format (age-encryption.org/v1) with X25519 keys, as the program `age` reads
// and writes it. Wraps the crypto library.
#pragma once

#include <string>
#include <string_view>
#include <vector>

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

// Encrypts `bytes` so that the owner of `recipient` can read them.
std::string age_encrypt(std::string_view bytes, const std::string& recipient);
// Decrypts in place. Errors: kCorrupt; kPermissionDenied if the file is for none of `identities`.
Result<std::string> age_decrypt(std::string file, const std::vector<AgeIdentity>& identities);

}  // namespace etcd::archive
