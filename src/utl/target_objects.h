// TargetObjects: reads the Kubernetes objects that kube/write_guard.h asks for from the cluster
// that `put-back` writes to. A key that the user may not read counts as missing.
//
// Owner: one run of put_back().
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.h"
#include "client/client.h"
#include "kube/write_guard.h"

namespace etcd::utl {

class TargetObjects {
 public:
  // The client must outlive this object.
  explicit TargetObjects(client::Client& client) : client_(client) {}

  // The result refers to this object. Its errors are kIo, with the cluster's text.
  kube::LiveObjects reader();
  // Notes the key of an old object, which saves the search for it.
  void note_key_of(const client::KeyValue& object);
  // For a dry run: takes the key as written. `kv` must outlive this object.
  void assume(const client::KeyValue& kv) { assumed_[kv.key] = kv.value; }
  // Drops the values that were read, since writes or controllers may have changed them.
  void forget_values() { values_.clear(); }

 private:
  Result<std::string> value_of(const std::string& key);
  Result<std::vector<std::string>> keys_of(std::string_view root, const kube::Owner& owner);
  Status list_keys(const std::string& root);

  client::Client& client_;
  std::map<std::string_view, std::string_view> assumed_;
  std::map<std::string, std::string> values_;
  std::map<std::string, std::vector<std::string>> keys_by_uid_;
  std::map<std::string, std::vector<std::string>> keys_by_name_;
  std::set<std::string> listed_roots_;
};

}  // namespace etcd::utl
