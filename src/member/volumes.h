// Volumes: the file systems of the database and of the WAL, and the node's options that follow from
// them.
//
// Owner: the member. Any thread may measure them.
#pragma once

#include <optional>

#include "base/clock.h"
#include "base/file.h"
#include "base/volume.h"
#include "datadir/paths.h"
#include "node/node_options.h"

namespace etcd::member {

class Volumes {
 public:
  // `files` and `clock` must outlive it, and it must outlive the node that it has configured.
  Volumes(datadir::Paths paths, const base::FileSystem& files, base::Clock& clock);

  base::Volume& data() { return data_; }
  // Returns null if the WAL shares the volume of the database.
  base::Volume* wal() { return wal_ ? &*wal_ : nullptr; }
  void configure(node::NodeOptions& options);

 private:
  std::optional<base::VolumeSpace> measure_with_reserve();

  const datadir::Paths paths_;
  base::Volume data_;
  std::optional<base::Volume> wal_;
};

// If a directory of the member is read-only, adds the usual cause and its remedy to the error.
Status explain_read_only(Status status, const datadir::Paths& paths);

}  // namespace etcd::member
