// KeySource: the place from which `put-back` and `export` read old keys: a cluster's own history
// (cluster_past.h), an archive (archive_past.h) or files (file_past.h).
//
// Owner: the command. All calls block.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/ids.h"
#include "base/result.h"
#include "client/messages.h"
#include "utl/past/past_keys.h"

namespace etcd::utl {

struct KeySelection {
  std::vector<std::string> prefixes;  // With a namespace, the roots of Kubernetes' keys.
  std::string kube_namespace = {};
  // If there are names, the selection is a search for keys that end with one, and prints nothing.
  std::set<std::string, std::less<>> names = {};
  // A terminating Kubernetes object gets its last version without a deletionTimestamp, if the
  // source has that.
  bool rewinds_terminating = false;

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

  // Names the source on stderr, and returns the keys.
  Result<PastKeys> read(const KeySelection& selection, Revision at);

 protected:
  using Terminating = std::vector<const PastKeys::Entry*>;

 private:
  // Adds the keys, and returns a sentence that names the source.
  virtual Result<std::string> add_keys(const KeySelection& selection, Revision at,
                                       PastKeys& keys) = 0;
  // Replaces each object by its earlier versions, until it is not terminating or none is left.
  virtual Status rewind(Terminating& objects, PastKeys& keys);
};

// Puts `earlier` in the place of a key, if it is an earlier version of the same Kubernetes object.
// Returns whether it is. Errors: those of PastKeys.
Result<bool> take_earlier_version(const client::KeyValue& earlier, PastKeys& keys);
// Warns on stderr if the keys of one cluster are about to go to another.
void warn_of_other_cluster(ClusterId source, std::optional<ClusterId> target);
// Decodes a record of a database or an archive. Errors: kCorrupt.
Result<client::KeyValue> decode_past_key(std::string_view record);

}  // namespace etcd::utl
