// SharedArchive: the storage of all members, and the archive settings that the operator gives them.
//
// While it is troubled, calls fail at times, also after they have stored, and settings change. One
// archive in two is encrypted, and then all members lose the key at times. In one world in two,
// members differ in their key, retention and checks, or have no archive.
//
// Owner: the World. It outlives all members.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "archive/store.h"
#include "base/rng.h"
#include "policy/archive/formats.h"
#include "sim/scheduler.h"

namespace etcd::sim {

// Adds the key of the simulated archives.
std::unique_ptr<archive::Store> with_key(std::unique_ptr<archive::Store> store);

class SharedArchive : public archive::Store {
 public:
  SharedArchive(Scheduler& scheduler, std::uint64_t seed);

  bool is_encrypted() const { return common_.has_key; }
  // The archive as a program with the right settings sees it.
  archive::Store& with_settings() { return sealed_ ? *sealed_ : *this; }
  // The archive as it is stored. This never fails.
  std::vector<archive::Chain> catalog() const { return archive::read_catalog(objects_with("")); }

  // The present settings of the member with that number; nothing if it has no --archive-to.
  std::optional<policy::ArchiveSettings> settings_of(int member);
  void give_all_the_same_settings();
  // Whether some member has run without --archive-to.
  bool was_unknown_to_a_member() const { return was_unknown_to_a_member_; }

  void set_troubled(bool is_troubled) { is_troubled_ = is_troubled; }
  // How long a step takes that has called the storage.
  std::int64_t delay_ns();
  // Whether a member has begun a second history while it could prove no file to be its cluster's.
  // docs/reference/archive-limits.md describes the ways that lead there.
  bool has_lacked_proof() const { return has_lacked_proof_; }
  // Call it before such a member stores `name`.
  void note_put_without_proof(const std::string& name);

  Status put(const std::string& name, std::string_view content) override;
  Result<std::string> get(const std::string& name) override;
  Result<std::vector<archive::StoredObject>> list(const std::string& prefix) override;
  Status remove(const std::string& name) override;
  void stop() override {}

 private:
  struct Object {
    std::string content;
    std::int64_t time_ms;
  };
  class Access;

  std::optional<policy::ArchiveSettings> draw_settings();
  void change_settings();
  bool fails();
  std::vector<archive::StoredObject> objects_with(const std::string& prefix) const;

  Scheduler& scheduler_;
  base::Rng rng_;
  base::Rng settings_rng_;
  policy::ArchiveSettings common_;
  bool are_unequal_;
  std::map<int, std::optional<policy::ArchiveSettings>> settings_;
  std::int64_t next_change_ns_ = 5 * kSecond;
  std::int64_t key_lost_until_ns_ = 0;
  std::unique_ptr<archive::Store> sealed_;  // It is null unless the archive is encrypted.
  bool is_troubled_ = true;
  std::int64_t gone_until_ns_ = 0;
  std::map<std::string, Object> objects_;
  bool has_lacked_proof_ = false;
  bool was_unknown_to_a_member_ = false;
};

}  // namespace etcd::sim
