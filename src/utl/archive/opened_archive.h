// OpenedArchive: the archive that a command reads, and what is in it.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "archive/catalog.h"
#include "archive/history.h"
#include "archive/listing.h"
#include "archive/past.h"
#include "archive/store.h"
#include "archive/target.h"
#include "utl/archive/call.h"

namespace etcd::utl {

class OpenedArchive {
 public:
  // `call` must outlive it. Without --key-file, an archive with encrypted files is read with the
  // key of ETCD_ARCHIVE_KEY_FILE. Errors: kInvalid for wrong flags; those of s3::open_archive() and
  // of the store.
  static Result<OpenedArchive> open(const ArchiveCall& call, const archive::Listing& listing);
  // The same, with the listing for one moment, as archive::parse_target() reads it.
  static Result<OpenedArchive> open_at(const ArchiveCall& call, const std::string& moment);

  // Lists a large archive again, for other states. Errors: those of the store.
  Status list_again(const archive::Listing& listing);

  // Waits some seconds if a live history has yet to reach the target's time, which has passed.
  // Errors: those of the store and of the progress.
  Status wait_for_target();
  // Lists the archive again after a second. Errors: the same.
  Status refresh();

  // The last state of the listing, with the flags that choose a history.
  const archive::Target& target() const { return target_; }
  // Errors: those of archive::find_target().
  Result<archive::Source> find() const;
  // All histories, and those that the flags leave. Errors: those of the store; kNotExist.
  Result<std::vector<archive::HistoryPtr>> histories() const;
  Result<std::vector<archive::HistoryPtr>> select(
      const std::vector<archive::HistoryPtr>& all) const;

  // Calls `read` as archive::read_with_fallback() does, and warns of what was skipped.
  Result<archive::Source> read(const archive::Source& source,
                               const std::function<Status(const archive::PastState&)>& read) const;

  archive::Store& store() const { return *store_; }
  const std::vector<archive::Chain>& catalog() const { return catalog_; }

 private:
  OpenedArchive(const Settings& settings, const World& world)
      : settings_(&settings), world_(&world) {}

  Status open_store(const std::string& place, const std::string& key_file);
  Status list(const archive::Listing& listing);

  const Settings* settings_;
  const World* world_;
  std::unique_ptr<archive::Store> store_;
  archive::Listing listing_;
  archive::Target target_;
  std::vector<archive::Chain> catalog_;
};

// The value of --cluster, if it is given. Errors: kInvalid.
Result<std::optional<ClusterId>> read_cluster_flag(const Settings& settings);

std::int64_t wall_ms();
// The user may cancel it.
Status pause_for(base::Duration time, const World& world);

// Prints the objects that were skipped, and what --accept-less has let pass.
void warn_of_shortfall(const archive::Source& source);
// Returns a text like "history 5f3a of cluster f5a5b2a0d6e1c3b7".
std::string describe_history(const archive::History& history,
                             const std::vector<archive::HistoryPtr>& all);
// Returns a sentence that names the state which a command has read.
std::string describe_source(const archive::Source& source);

}  // namespace etcd::utl
