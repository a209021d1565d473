// DbSnapshotStream: one version of the db, as the bytes of a client's snapshot.
#pragma once

#include <string>
#include <utility>

#include "bolt/snapshot_reader.h"
#include "node/node.h"
#include "node/report_damage.h"

namespace etcd::node {

class DbSnapshotStream : public SnapshotStream {
 public:
  DbSnapshotStream(bolt::ReadTx db, std::string version, Integrity& integrity)
      : reader_(std::move(db)), version_(std::move(version)), integrity_(integrity) {}

  std::uint64_t total_bytes() const override { return reader_.total_bytes(); }
  Result<std::string> read(std::size_t limit) override {
    const auto bytes = reader_.next(limit);
    if (bytes) return std::string(*bytes);
    report_damage(integrity_, Finder::kSnapshot, bytes.error());
    return fail(bytes.error());
  }
  const std::string& storage_version() const override { return version_; }

 private:
  bolt::SnapshotReader reader_;
  std::string version_;
  Integrity& integrity_;
};

}  // namespace etcd::node
