#include "rpc/h2_budget.h"

#include <algorithm>
#include <optional>
#include <utility>

namespace etcd::rpc {

namespace {

// Times max_queued_output_bytes: what a connection's slow answers may have beside the others.
constexpr std::size_t kSlowShare = 4;

}  // namespace

H2Budget::H2Budget(Shard& shard)
    : shard_(shard),
      lines_{Line{.mark = shard.options().max_queued_output_bytes},
             Line{.mark = shard.options().max_queued_small_bytes},
             Line{.mark = shard.options().max_queued_small_bytes},
             Line{.mark = kSlowShare * shard.options().max_queued_output_bytes}},
      guaranteed_calls_(shard.services().methods().size() + 1) {}

// ---- Requests

// The messages of an open stream may be renewals. A client may send two windows of them before it
// has our SETTINGS.
bool H2Budget::hold(Exchange& exchange, std::size_t bytes) {
  const std::size_t before = exchange.held_bytes;
  if (before == 0 && guaranteed_calls_of(exchange) < kGuaranteedCalls) {
    ++guaranteed_calls_of(exchange);
    exchange.is_guaranteed = true;
  }
  const std::size_t after = bytes + kCallBytes + exchange.info.metadata.list_size();
  const std::size_t window = exchange.is_guaranteed ? shard_.options().stream_window_bytes : 0;
  const bool is_exempt = exchange.handed_out
                             ? bytes <= 2 * window + kMaxSmallRequestBytes
                             : exchange.is_guaranteed && after <= kMaxSmallRequestBytes;
  const bool may_grow =
      after <= before || is_exempt ||
      has_free_memory(*exchange.info.origin.account, MemoryKind::kRequests, load_of(held_bytes_));
  count(exchange, after);
  return may_grow;
}

std::uint8_t& H2Budget::guaranteed_calls_of(const Exchange& exchange) {
  const Method* const method = exchange.info.method;
  return method == nullptr ? guaranteed_calls_.back() : guaranteed_calls_[method->index];
}

void H2Budget::count(Exchange& exchange, std::size_t bytes) {
  held_bytes_ += bytes - std::exchange(exchange.held_bytes, bytes);
  charge_.set_roughly(exchange.info.origin.account, held_bytes_);
}

void H2Budget::release(Exchange& exchange) {
  count(exchange, 0);
  if (std::exchange(exchange.is_guaranteed, false)) --guaranteed_calls_of(exchange);
  const auto place = std::exchange(exchange.place_in_line, std::nullopt);
  if (place) line_of(exchange).waiting.erase(*place);
}

H2Budget::Line& H2Budget::line_of(const Exchange& exchange) {
  const Method* const method = exchange.info.method;  // null: plain HTTP
  return lines_[static_cast<std::size_t>(method != nullptr ? method->answers : AnswerSize::kAny)];
}

bool H2Budget::admit(Exchange& exchange) {
  Line& line = line_of(exchange);
  if (line.waiting.empty() && fits(line, line.queued_bytes)) return true;
  enqueue(exchange);
  return false;
}

void H2Budget::enqueue(Exchange& exchange) {
  Line& line = line_of(exchange);
  exchange.place_in_line = line.waiting.insert(line.waiting.end(), &exchange);
}

Exchange* H2Budget::next(AnswerSize size, Limit limit) {
  if (!has_next(size, limit)) return nullptr;
  Line& line = lines_[static_cast<std::size_t>(size)];
  Exchange* const first = line.waiting.front();
  line.waiting.pop_front();
  first->place_in_line.reset();
  return first;
}

// ---- Answers

void H2Budget::charge(H2Stream& stream, AnswerSize size, std::size_t bytes) {
  if (stream.charged_bytes == 0) stream.charged_to = static_cast<std::uint8_t>(size);
  stream.charged_bytes += bytes;
  lines_[stream.charged_to].queued_bytes += bytes;
}

void H2Budget::subtract(H2Stream& stream, std::size_t bytes) {
  stream.charged_bytes -= bytes;
  lines_[stream.charged_to].queued_bytes -= bytes;
}

AnswerSize H2Budget::line_behind(const H2Stream& stream) {
  return stream.charged_to == kSlow ? AnswerSize::kAny : AnswerSize{stream.charged_to};
}

AnswerSize H2Budget::discharge(H2Stream& stream, std::size_t bytes) {
  const AnswerSize size = line_behind(stream);
  // A server stream was charged once, for all that it may queue until it is over.
  if (size != AnswerSize::kStream) subtract(stream, std::min(bytes, stream.charged_bytes));
  return size;
}

AnswerSize H2Budget::discharge_all(H2Stream& stream) {
  subtract(stream, stream.charged_bytes);
  return line_behind(stream);
}

void H2Budget::pass_over(H2Stream& stream) {
  if (stream.charged_bytes == 0 || stream.charged_to != kAny) return;
  Line& slow = lines_[kSlow];
  const std::size_t all = slow.queued_bytes + stream.charged_bytes;
  if (slow.queued_bytes != 0 && !fits(slow, all)) return;
  lines_[kAny].queued_bytes -= stream.charged_bytes;
  slow.queued_bytes = all;
  stream.charged_to = kSlow;
}

bool H2Budget::has_room_for_requests(std::size_t untold_streams) const {
  return fits(lines_[static_cast<std::size_t>(AnswerSize::kSmall)], small_bytes(untold_streams));
}

std::size_t H2Budget::small_bytes(std::size_t untold_streams) const {
  const Line& small = lines_[static_cast<std::size_t>(AnswerSize::kSmall)];
  return small.queued_bytes + untold_streams * kExchangeBytes;
}

std::size_t H2Budget::queued_bytes() const {
  std::size_t sum = 0;
  for (const Line& line : lines_) sum += line.queued_bytes;
  return sum;
}

}  // namespace etcd::rpc
