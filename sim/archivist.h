// Archivist: what of a member writes the archive: the product's own writer and keeper, stepped as
// late as the storage takes. SharedArchive: the storage of all members.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "archive/keeper.h"
#include "archive/log_writer.h"
#include "archive/store.h"
#include "base/clock.h"
#include "base/rng.h"
#include "base/testing/crash_fs.h"
#include "node/local_node.h"
#include "sim/scheduler.h"

namespace etcd::sim {

// Outlives all members. While it is troubled, calls fail at times, also after they have stored.
// One archive in two is encrypted. At times all members then restart their archivists without the
// key, and later with it.
class SharedArchive : public archive::Store {
 public:
  SharedArchive(Scheduler& scheduler, std::uint64_t seed);

  // The archive as a program with the right settings sees it.
  archive::Store& with_settings() { return sealed_ ? *sealed_ : *this; }
  // The archive as a member that starts now sees it. A call may begin a loss of the key.
  archive::Store& for_members();
  // The first object that a member without the key has stored or removed; empty if there is none.
  const std::string& changed_without_key() const { return changed_without_key_; }

  void set_troubled(bool is_troubled) { is_troubled_ = is_troubled; }
  // How long it keeps what newer bases make superfluous.
  std::int64_t keeps_ms() const { return keeps_ms_; }
  // It stands for the members' reports to each other, which arrive at once here.
  const std::vector<archive::KnownWriter>& writers() const { return writers_; }
  void report(std::vector<archive::KnownWriter> writers) { writers_ = std::move(writers); }
  // Whether a second history began while that list vouched for no file of the archive.
  // docs/reference/archive-limits.md describes the restarts that lead there.
  bool has_lacked_proof() const { return has_lacked_proof_; }
  // It stands for the file in which a member keeps its list across its lives.
  archive::WriterList& saved_writers(MemberId member) { return saved_writers_[member]; }
  // How long the next calls of a member take.
  std::int64_t delay_ns();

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

  bool fails();
  void note_new_history(const std::string& name);
  std::vector<archive::StoredObject> objects_with(const std::string& prefix) const;

  Scheduler& scheduler_;
  base::Rng rng_;
  std::int64_t keeps_ms_;
  base::Rng key_rng_;
  std::unique_ptr<archive::Store> sealed_;  // Both are null unless the archive is encrypted.
  std::unique_ptr<archive::Store> keyless_;
  bool has_encrypted_base_ = false;
  std::int64_t key_lost_until_ns_ = 0;
  std::string changed_without_key_;
  bool is_troubled_ = true;
  std::int64_t gone_until_ns_ = 0;
  std::map<std::string, Object> objects_;
  std::vector<archive::KnownWriter> writers_;
  bool has_lacked_proof_ = false;
  std::map<MemberId, archive::WriterList> saved_writers_;
};

// Owner: the Member, one for each of its lives. The leader writes.
class Archivist : public apply::DeltaSink {
 public:
  Archivist(SharedArchive& store, base::Clock& clock, base::Logger& log, std::uint32_t number)
      : store_(store), clock_(clock), log_(log), ids_(number) {}

  // The node must outlive it.
  void start(node::LocalNode& node);
  void step();
  // The chain that it writes, if it does.
  std::optional<archive::Writing> writing() const { return writer_->writing(); }

  bool wants_deltas() const override { return writer_ && writer_->wants_deltas(); }
  void take(apply::Delta delta) override { writer_->take(std::move(delta)); }

 private:
  void start_on(archive::Store& access);

  SharedArchive& store_;
  archive::Store* access_ = nullptr;
  base::Clock& clock_;
  base::Logger& log_;
  base::Rng ids_;
  std::optional<archive::KnownWriters> writers_;
  base::CrashFs no_files_;
  node::LocalNode* node_ = nullptr;
  std::unique_ptr<archive::LogWriter> writer_;
  std::unique_ptr<archive::Keeper> keeper_;
};

}  // namespace etcd::sim
