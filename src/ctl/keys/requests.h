// Builds requests from the flags and arguments of `get`, `put` and `del`, for these commands and
// for the lines of `txn`.
#pragma once

#include <string>

#include "cli/command.h"
#include "client/messages.h"
#include "ctl/session.h"

namespace etcd::ctl {

struct GetOptions {
  std::string consistency = "l", order, sort_by;
  std::int64_t limit = 0, rev = 0;
  bool prefix = false, from_key = false, keys_only = false, count_only = false,
       print_value_only = false;
  bool stream = false;
  std::int64_t min_create_rev = 0, max_create_rev = 0, min_mod_rev = 0, max_mod_rev = 0;
};
std::vector<cli::Flag> flags_of(GetOptions& options);
Answer<client::RangeRequest> range_request(const GetOptions& options,
                                           const cli::Arguments& arguments);

struct PutOptions {
  std::string lease = "0";
  bool prev_kv = false, ignore_value = false, ignore_lease = false;
};
std::vector<cli::Flag> flags_of(PutOptions& options);
// If the value is not among the arguments, reads it from stdin, up to `input_limit` bytes.
Answer<client::PutRequest> put_request(const PutOptions& options, const cli::Arguments& arguments,
                                       std::size_t input_limit);

struct DelOptions {
  bool prefix = false, prev_kv = false, from_key = false, range = false;
};
std::vector<cli::Flag> flags_of(DelOptions& options);
// For a range without --range, prints a warning and waits two seconds, so that the user can cancel.
Answer<client::DeleteRangeRequest> delete_request(const DelOptions& options,
                                                  const cli::Arguments& arguments);

// --consistency: true for "s", false for "l".
Answer<bool> is_serializable(const std::string& consistency);

}  // namespace etcd::ctl
