// The reasons for which `put-back` skips a Kubernetes object, apart from what the object needs.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.h"
#include "kube/object.h"
#include "kube/target.h"
#include "utl/put_back/put_back.h"

namespace etcd::utl {

struct ObjectWrite {
  std::string_view key;
  std::string_view root;
  kube::Object old;
  std::optional<kube::Object> live;  // Nothing if the key is missing.
};

class PutBackRules {
 public:
  PutBackRules(kube::Target& target, const PutBackOptions& options)
      : target_(target), options_(options) {}

  // Returns nothing if the object may be written. Errors: those of the target.
  Result<std::optional<std::string>> reason_to_skip(const ObjectWrite& write);

 private:
  Result<std::optional<std::string>> check_addresses(const ObjectWrite& write);

  kube::Target& target_;
  const PutBackOptions& options_;
  // For each root, the keys of the live Services by their node ports and addresses.
  std::map<std::string_view, std::multimap<std::string, std::string>> services_;
};

}  // namespace etcd::utl
