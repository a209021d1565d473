// Writes bases: copies of the db that a restore begins with.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>

#include "archive/base_description.h"
#include "archive/catalog.h"
#include "archive/store.h"
#include "base/result.h"
#include "bolt/read_tx.h"

namespace etcd::archive {

struct NewBase {
  const Chain& chain;
  const bolt::ReadTx& db;
  MemberId member;
  std::int64_t time_ms = 0;
  std::optional<BaseHash> hash = {};
  // It gets the errors of reading `db`, as opposed to those of the store.
  std::function<void(const Error&)> on_damage = [](const Error&) {};
};

// Stores the parts and then base.json, which makes them count. Returns the base without its parts.
// Errors: kCorrupt, and those of `store`. What is stored by then stays, and counts for nothing; but
// a full storage (kNoSpace) gets its space back.
Result<Base> write_base(Store& store, const NewBase& base);

}  // namespace etcd::archive
