#include "api/kv/read_ranges.h"

#include "apply/read_only.h"

namespace etcd::api {

namespace {

void add_previous(ReadRanges& ranges, const apply::PutRequest& request, Reads reads) {
  const bool keeps = request.ignore_value || request.ignore_lease;
  if (request.prev_kv || (keeps && reads == Reads::kAll)) ranges.push_back({.key = request.key});
}

void add_previous(ReadRanges& ranges, const apply::DeleteRangeRequest& request) {
  if (request.prev_kv) ranges.push_back({.key = request.key, .range_end = request.range_end});
}

}  // namespace

ReadRanges read_ranges(const apply::PutRequest& request, Reads reads) {
  ReadRanges ranges;
  add_previous(ranges, request, reads);
  return ranges;
}

ReadRanges read_ranges(const apply::DeleteRangeRequest& request, Reads /*reads*/) {
  ReadRanges ranges;
  add_previous(ranges, request);
  return ranges;
}

ReadRanges read_ranges(const apply::TxnRequest& request, Reads reads) {
  ReadRanges ranges;
  for (const apply::Compare& compare : request.compares) {
    const bool needs_record = compare.target == apply::CompareTarget::kValue ||
                              compare.target == apply::CompareTarget::kLease;
    if (needs_record && reads == Reads::kAll)
      ranges.push_back({.key = compare.key, .range_end = compare.range_end});
  }
  for (const apply::RangeRequest& range : request.ranges) {
    if (!range.count_only) ranges.push_back(apply::range_options(range));
  }
  for (const apply::PutRequest& put : request.puts) add_previous(ranges, put, reads);
  for (const apply::DeleteRangeRequest& erase : request.deletes) add_previous(ranges, erase);
  return ranges;
}

}  // namespace etcd::api
