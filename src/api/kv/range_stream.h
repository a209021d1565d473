// RangeStream: a Range whose answer comes in chunks, for ranges too large to hold at once.
//
// The first chunk's revision holds for all of them; each chunk reads the newest view at that revision, so a slow client keeps no old state
// alive (and may meet a compaction, as in etcd). Only the last message has header, count and more. A client that does not read stops the next
// chunk from being made. Between two chunks the loop serves others, so none has more keys than a Range that is read on the loop; one that has
// to pass over or count more of them is read where long Ranges are.
#pragma once

#include "api/calls/methods.h"
#include "api/context.h"
#include "api/requests/recorder.h"

namespace etcd::api {

class RangeStreams {
 public:
  // All must outlive it.
  RangeStreams(Context& context, Gate& gate, Callers& callers, Recorder& recorder)
      : context_(context), gate_(gate), callers_(callers), recorder_(recorder) {}

  void register_methods(Methods& methods);

 private:
  rpc::Task<> serve(rpc::StreamCall call, base::SharedBytes bytes);

  Context& context_;
  Gate& gate_;
  Callers& callers_;
  Recorder& recorder_;
};

// How many keys the next chunk should have, from how large the last one was: doubled below half of `target_bytes`, halved above twice as much.
std::int64_t next_chunk_limit(std::int64_t limit, std::size_t bytes, std::size_t target_bytes);

}  // namespace etcd::api
