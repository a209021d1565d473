// Dependencies: what the objects of a run need, and the order in which they are written.
//
// An object needs its owners and its namespace, and a token Secret needs its account. Kubernetes
// deletes an object that lacks one of them. A run can be interrupted, so these come first. Volumes
// come last, because Kubernetes may erase the disk of a volume whose claim is missing.
//
// Owner: one command. It keeps no values.
#pragma once

#include <compare>
#include <cstddef>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "kube/object.h"
#include "kube/target.h"

namespace etcd::kube {

class Dependencies {
 public:
  struct Options {
    bool trusts_unreadable_owners = false;  // Their name and kind then suffice.
    bool needs_all_namespaces = false;      // Otherwise only those that the source has.
  };
  explicit Dependencies(const Options& options) : options_(options) {}

  // Adds an object of the run. Objects are numbered from 0. `key` and `root` must outlive this.
  void add(std::string_view key, std::string_view root, const Object& object);
  // Looks for the needs of all objects in the run and in the target. Errors: those of `target`.
  Status resolve(Target& target);

  // The prefixes and names below which the source may have something that the target lacks.
  struct Search {
    std::set<std::string> prefixes;
    std::set<std::string, std::less<>> names;
  };
  Search search_in_source() const;
  void note_in_source(std::string_view key, const Object& object);

  // The reason for each object that lacks something, also through another such object.
  std::map<std::size_t, std::string> lacking() const;
  // The numbers of all objects. A step begins when all writes of the step before are acknowledged.
  std::vector<std::vector<std::size_t>> steps() const;

 private:
  struct Entry {
    std::string_view key;
    std::size_t uid_hash;  // It is 0 if the object is unreadable.
    int lowest_step;
  };
  struct Wanted {
    std::string name;
    std::string_view root;
    std::string kube_namespace;
    std::string_view resource;  // It is empty for an owner: a reference does not name its resource.
    std::string uid;            // Any UID will do if it is empty.
    std::string kind;

    friend auto operator<=>(const Wanted&, const Wanted&) = default;
  };
  struct Need {
    std::vector<std::size_t> dependents = {};
    std::optional<std::size_t> provider = {};
    bool is_live = false;
    bool is_in_source = false;
    std::string key = {};  // The key that has or had it, if that is known.
    std::string_view problem = "is missing";
  };
  enum class Match : std::uint8_t { kSame, kOtherUid, kUnreadable };

  // Calls `take` for each need that the key may meet.
  template <typename Take>
  void match(std::string_view key, std::size_t uid_hash, const Take& take);
  void note_live(const client::KeyValue& kv);

  const Options options_;
  std::vector<Entry> entries_;
  std::set<std::string_view> roots_;
  std::map<Wanted, Need> needs_;
};

}  // namespace etcd::kube
