// KeySource: the place from which `put-back` reads old keys: a cluster's own history
// (cluster_past.h), an archive (archive_past.h) or files (file_past.h).
//
// Owner: the command. All calls block.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "client/messages.h"

namespace etcd::utl {

struct KeySelection {
  std::vector<std::string> prefixes;  // With a namespace, the roots of Kubernetes' keys.
  std::string kube_namespace = {};

  bool contains(std::string_view key) const;
};

class KeySource {
 public:
  virtual ~KeySource() = default;

  // The revision that --at has chosen. The other functions take no later revision.
  virtual Revision revision() const = 0;
  // Returns nothing if the key did not exist. Errors: kCompacted; those of reading.
  virtual Result<std::optional<client::KeyValue>> key_at(const std::string& key, Revision at) = 0;
  // The revision that last deleted the key, if any did.
  virtual Result<std::optional<Revision>> last_deletion(const std::string& key) = 0;

  // Names the source on stderr, and returns the keys in the order of their creation. A terminating
  // Kubernetes object has its last version without a deletionTimestamp, if the source has that.
  Result<std::vector<client::KeyValue>> read(const KeySelection& selection, Revision at);

 private:
  // Names the source, and returns the keys in any order, perhaps more than once.
  virtual Result<std::vector<client::KeyValue>> keys_at(const KeySelection& selection,
                                                        Revision at) = 0;
  // Replaces each object by its earlier versions, until it is not terminating or none is left.
  virtual Status rewind(std::vector<client::KeyValue*>& terminating);
};

// Whether `earlier` is an earlier version of the same Kubernetes object.
bool is_earlier_version(const client::KeyValue& earlier, const client::KeyValue& later);
// Warns on stderr if the keys of one cluster are about to go to another.
void warn_of_other_cluster(ClusterId source, ClusterId target);
// Decodes a record of a database or an archive. Errors: kCorrupt.
Result<client::KeyValue> decode_past_key(std::string_view record);

}  // namespace etcd::utl
