#include "api/services/snapshot_sender.h"

#include <memory>
#include <utility>

#include "api/errors.h"
#include "api/fence.h"
#include "base/big_endian.h"
#include "base/crc32c.h"
#include "base/go_text.h"
#include "base/proto_fields.h"
#include "base/sha256.h"
#include "client/fields.h"

namespace etcd::api {

namespace {

constexpr std::size_t kMessageBytes = 32 * 1024;
constexpr int kMessagesPerSlice = 64;

// The blob is shared, not copied.
base::Rope encode_snapshot(std::uint64_t left, std::string blob, const std::string& version,
                           const std::string& crc32c = {}) {
  std::string front = base::to_proto(client::SnapshotResponse{{}, left, {}, {}, {}});
  base::WireWriter(front).bytes_header(3, blob.size());
  base::Rope message(std::move(front));
  message.append(base::SharedBytes(std::move(blob)));
  message.append(base::to_proto(client::SnapshotResponse{{}, 0, {}, version, crc32c}));
  return message;
}

struct SnapshotSender {
  rpc::Task<Status> run();
  Result<bool> send_slice(node::SnapshotStream& snapshot);

  Context& context;
  rpc::StreamCall& call;
  bool wants_crc32c;
  base::Sha256 digest = {};
  std::uint32_t crc32c = 0;
  std::uint64_t left = 0;
};

rpc::Task<Status> SnapshotSender::run() {
  Lane& lane = context.lanes.here();
  const std::int64_t begun_ns = context.clock.monotonic_ns();
  const auto open = [&](auto resume) { context.node.snapshot(std::move(resume)); };
  CO_TRY_ASSIGN(const auto snapshot,
                co_await lane.wait_for<std::unique_ptr<node::SnapshotStream>>(open));
  const std::uint64_t total = left = snapshot->total_bytes();
  const std::string& version = snapshot->storage_version();
  context.logger.info(
      "sending database snapshot to client",
      {{"total-bytes", total}, {"size", base::human_bytes(total)}, {"storage-version", version}});
  const auto on_worker = std::bind_front(&node::Node::run_in_background, &context.node);
  do {
    rpc::Wait<> has_read = rpc::writable(lane.loop(), call);
    CO_TRY_ASSIGN(const bool takes_more, co_await rpc::run_elsewhere<bool>(lane.loop(), on_worker, [&] {
                    return send_slice(*snapshot);
                  }));
    if (!takes_more && left > 0) CO_TRY(co_await has_read);
  } while (left > 0);
  if (!wants_crc32c) {
    std::string sum = digest.finish();
    context.logger.info("sending database sha256 checksum to client",
                        {{"total-bytes", total}, {"checksum-size", sum.size()}});
    (void)call.send(encode_snapshot(0, std::move(sum), version));
  }
  const std::int64_t took_ns = context.clock.monotonic_ns() - begun_ns;
  context.metrics.snapshot_seconds.observe(static_cast<double>(took_ns) * 1e-9);
  context.logger.info("successfully sent database snapshot to client",
                      {{"total-bytes", total},
                       {"size", base::human_bytes(total)},
                       {"took", base::format_duration(base::Duration(took_ns))},
                       {"storage-version", version}});
  co_return Status();
}

// It runs on the worker, and returns false if the client takes no more for now.
Result<bool> SnapshotSender::send_slice(node::SnapshotStream& snapshot) {
  for (int i = 0; i < kMessagesPerSlice; ++i) {
    if (call.is_cancelled()) return fail(Errc::kCanceled);
    TRY(check_not_fenced(context.node));
    TRY_ASSIGN(std::string bytes, snapshot.read(kMessageBytes));
    if (bytes.empty() || bytes.size() > left)
      return fail(Errc::kCorrupt, "the snapshot is not as long as it said");
    left -= bytes.size();
    wants_crc32c ? void(crc32c = base::crc32c(crc32c, bytes)) : digest.update(bytes);
    const std::string sum = wants_crc32c ? base::big_endian(crc32c) : std::string();
    if (!call.send(encode_snapshot(left, std::move(bytes), snapshot.storage_version(), sum)))
      return false;
    if (left == 0) break;
  }
  return true;
}

}  // namespace

rpc::Task<> send_snapshot(Context& context, rpc::StreamCall call, [[maybe_unused]] LeaderWatch watch,
                          client::SnapshotRequest request) {
  SnapshotSender sender{context, call, request.wants_crc32c};
  const Status sent = co_await sender.run();
  call.finish(sent ? rpc::GrpcStatus() : to_status(sent.error()));
}

}  // namespace etcd::api
