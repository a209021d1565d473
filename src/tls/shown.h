// Verifies the certificates that the peer sent in a handshake: they must lead to a trusted
// authority, and none of them may be revoked. Internal to tls/.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "tls/chain.h"
#include "tls/openssl.h"

namespace etcd::tls {

struct Refusal {
  int code;         // OpenSSL's X509_V_ERR_..., which decides the alert that is sent
  std::string why;  // Go's error text
};

// Serial numbers of revoked certificates, and for each the names (DER) of the authorities that
// revoked it.
using Revoked = std::map<std::string, std::set<std::string, std::less<>>, std::less<>>;

// A copy of the certificates that one end has sent, its own first. Any thread may read it.
class ShownChain {
 public:
  // `certificates` may be null.
  explicit ShownChain(STACK_OF(X509)* certificates)
      : stack_(certificates != nullptr ? X509_chain_up_ref(certificates) : sk_X509_new_null()) {}
  ~ShownChain() { sk_X509_pop_free(stack_, X509_free); }
  ShownChain(const ShownChain&) = delete;
  ShownChain& operator=(const ShownChain&) = delete;

  STACK_OF(X509)* get() const { return stack_; }

 private:
  STACK_OF(X509)* const stack_;
};

struct ShownRules {
  const Certificates& trusted;
  const Revoked& revoked;
  bool is_from_client = false;
  std::string name_fault = {};  // why the first one is not valid for the dialled host; empty: it is
  // If they are accepted, it gets their chain, which ends with a trusted certificate.
  std::function<void(const Chain& chain)> on_accepted = {};
};

// The first of `shown` is the peer's own certificate. Returns nothing if they are accepted.
std::optional<Refusal> judge_shown(const STACK_OF(X509)* shown, const ShownRules& rules);
// Returns nothing unless one of them is revoked. It does not verify them.
std::optional<Refusal> find_revoked(const STACK_OF(X509)* shown, const Revoked& revoked);

}  // namespace etcd::tls
