// The model of the accident test: every state that any cluster has had, as a tree. It shares no
// code with the state machine or the archive.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "archive/testing/same_state.h"
#include "base/big_endian.h"
#include "bolt/read_tx.h"

namespace etcd::archive::testing {

// What a client can see of a cluster.
struct Content {
  std::int64_t revision = 1;
  std::map<std::string, std::pair<std::string, std::int64_t>>
      keys;  // Each has a value and a lease.
  std::set<std::int64_t> leases;
  std::set<std::string> roles;

  friend bool operator==(const Content&, const Content&) = default;
};

inline Content content_of(const bolt::ReadTx& db) {
  Content content;
  for (const auto& [id, record] : records_of(db, bolt::schema::kKey)) {
    const mvcc::ChangeId change = mvcc::parse_revision_key(id).value();
    const mvcc::KeyValue kv = mvcc::decode_key_value(record).value();
    content.revision = change.revision.main.value;
    content.keys.erase(std::string(kv.key));
    if (!change.tombstone && !kv.key.empty())
      content.keys[std::string(kv.key)] = {std::string(kv.value), kv.lease.value};
  }
  for (const auto& [id, lease] : records_of(db, bolt::schema::kLease)) {
    std::int64_t number = 0;
    for (const char byte : id) number = number << 8 | static_cast<unsigned char>(byte);
    content.leases.insert(number);
  }
  for (const auto& [name, role] : records_of(db, bolt::schema::kAuthRoles))
    content.roles.insert(name);
  return content;
}

struct TrueState {
  const TrueState* parent =
      nullptr;  // For a restored cluster, this is the state that was restored.
  Content content;
  std::size_t writes = 0;  // This hash covers all changes of keys that have led here.

  // Whether all writes of `other` have been made on the way to this state.
  bool has_writes_of(const TrueState& other) const {
    for (const TrueState* state = this; state != nullptr; state = state->parent) {
      if (state->writes == other.writes) return true;
    }
    return false;
  }
  bool descends_from(const TrueState& other) const {
    for (const TrueState* state = parent; state != nullptr; state = state->parent) {
      if (state == &other) return true;
    }
    return false;
  }
};

class TrueHistory {
 public:
  const TrueState& begin() { return states_.emplace_back(); }
  const TrueState& add(const TrueState& parent, Content content) {
    std::size_t writes = parent.writes;
    if (content.keys != parent.content.keys) {
      std::string text = std::to_string(writes);
      for (const auto& [key, value] : content.keys) text += key + "=" + value.first + ",";
      writes = std::hash<std::string>()(text);
    }
    return states_.emplace_back(TrueState{&parent, std::move(content), writes});
  }
  // Whether a cluster has had that content in a state for which `fits` is true.
  template <typename Fits>
  const TrueState* find(const Content& content, Fits fits) const {
    for (const TrueState& state : states_) {
      if (state.content.revision == content.revision && state.content == content && fits(state))
        return &state;
    }
    return nullptr;
  }

 private:
  std::deque<TrueState> states_;
};

}  // namespace etcd::archive::testing
