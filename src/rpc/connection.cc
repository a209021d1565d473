#include "rpc/connection.h"

#include <algorithm>
#include <array>
#include <chrono>
#include <optional>
#include <utility>

#include "rpc/h1_calls.h"
#include "rpc/h2_calls.h"
#include "rpc/tcp_options.h"

namespace etcd::rpc {

namespace {

constexpr std::string_view kPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
constexpr std::size_t kReadBytes = 64 * 1024;
constexpr std::size_t kSmallReadBytes = 4096;
constexpr int kReadsAtOnce = 4;    // from one connection in one pass
constexpr int kBatchesAtOnce = 4;  // written to one connection in one pass
constexpr std::size_t kPiecesAtOnce = 64;
constexpr std::int64_t kLinger = kSecond;  // for the client to read the last output
constexpr std::chrono::nanoseconds kReadersInterval = std::chrono::milliseconds(100);
// A client is stalled if it has read nothing for so long, or for the shorter time while the process
// exceeds its budget. A client's kernel may show its reading only after each 64 KiB.
constexpr std::chrono::nanoseconds kStalledReaderTime = std::chrono::seconds(5);
constexpr std::chrono::nanoseconds kShortStalledReaderTime = std::chrono::seconds(2);
constexpr std::int64_t kConnectionBytes = 30'000;  // About what a busy one takes by itself.
constexpr std::size_t kMinProgressBytes = 4096;  // Answers to pings are not progress.

// Whether other work waits for the memory that unread answers hold.
bool is_awaited(const base::MemoryBudget& memory) {
  return memory.has_waiters(MemoryKind::kAnswers) && !memory.is_plentiful();
}

enum class Opening : std::uint8_t { kTooShort, kHttp1, kHttp2, kNeither };

// HTTP/1 begins with a request line.
Opening http1_opening(std::string_view first) {
  constexpr std::size_t kLongLine = 4096;  // the parser judges longer ones
  const std::size_t end = first.find('\n');
  const std::string_view line = first.substr(0, end);
  const auto is_text = [](char c) {
    return static_cast<unsigned char>(c) >= ' ' || c == '\r' || c == '\t';
  };
  if (!std::ranges::all_of(line.substr(0, kLongLine), is_text)) return Opening::kNeither;
  if (end == std::string_view::npos) {
    return first.size() < kLongLine ? Opening::kTooShort : Opening::kHttp1;
  }
  const std::size_t version = line.rfind(" HTTP/1.");
  const bool has_target = version != std::string_view::npos && line.find(' ') < version;
  return has_target ? Opening::kHttp1 : Opening::kNeither;
}

// HTTP/2 begins with its preface.
Opening opening_of(std::string_view first) {
  if (first.starts_with(kPreface)) return Opening::kHttp2;
  return kPreface.starts_with(first) ? Opening::kTooShort : http1_opening(first);
}

}  // namespace

Connection::Connection(Connections& owner, Shard& shard, std::unique_ptr<Channel> channel,
                       std::shared_ptr<const Peer> peer, Serves serves)
    : owner_(owner),
      shard_(shard),
      channel_(std::move(channel)),
      peer_(std::move(peer)),
      serves_(serves),
      interest_(EPOLLIN),
      timer_([this] { check_time(); }),
      deadline_ns_(later(shard.now_ns(), shard.options().header_timeout_ns)) {
  const auto ready = [this](std::uint32_t events) { on_ready(events); };
  shard_.loop().watch(channel_->fd(), interest_, ready);
  keep_time();
}

Connection::~Connection() {
  stage_ = Stage::kDead;
  shard_.loop().unwatch(channel_->fd());
  protocol_.reset();
}

// ---- Input

void Connection::on_ready(std::uint32_t events) {
  if (stage_ == Stage::kDead) return;
  if ((events & EPOLLOUT) != 0) {
    more_to_write_ = false;
    note_output();
  }
  if ((events & (EPOLLIN | EPOLLHUP | EPOLLERR)) != 0) read_in_turn();
}

// Parking costs two system calls. So a connection is parked only if epoll reports it a second time
// while it waits, and only if its events could crowd out those of another client.
void Connection::read_in_turn() {
  if (waits_to_read_) {
    is_parked_ = !shard_.has_one_client();
    return update_interest();
  }
  if (protocol_ == nullptr || !protocol_->turns().must_wait()) return read_some();
  waits_to_read_ = true;
  protocol_->turns().defer([this] { resume_reading(); });
}

void Connection::resume_reading() {
  if (stage_ == Stage::kDead) return;
  if (protocol_->has_backlog()) return protocol_->turns().defer([this] { resume_reading(); });
  waits_to_read_ = is_parked_ = false;
  read_some();
  update_interest();
}

// Requests that are read beyond the turn wait in memory, where they take far more than in the
// socket. So a client whose connections wait for each other is read in small pieces.
void Connection::read_some() {
  std::optional<TurnMeter> meter;
  if (protocol_ != nullptr) meter.emplace(protocol_->turns(), Work::kRequests);
  std::span<char> buffer = owner_.read_buffer_;
  if (protocol_ == nullptr || protocol_->turns().has_rivals())
    buffer = buffer.first(kSmallReadBytes);
  for (std::size_t asked = 0; asked < kReadsAtOnce * kReadBytes; asked += buffer.size()) {
    const auto got = channel_->read(buffer);
    if (got.outcome == Channel::Outcome::kWouldBlock) return;
    if (got.outcome == Channel::Outcome::kEnded) return end_input();
    if (stage_ == Stage::kOpen) receive({owner_.read_buffer_.data(), got.bytes});
    if (stage_ == Stage::kDead) return;
    if (got.bytes < buffer.size() && !channel_->has_input()) return;
    if (protocol_ != nullptr && protocol_->turns().must_wait()) break;
    if (!wants_input()) break;
  }
  note_unread();
}

// Bytes that the channel itself holds cause no event, so the next pass reads them without one.
void Connection::note_unread() {
  if (!channel_->has_input()) return;
  if (owner_.unread_.empty()) shard_.post([&owner = owner_] { owner.read_unread(); });
  owner_.unread_.push_back(this);
}

// The client has shut its side, but it may still wait for an answer.
void Connection::end_input() {
  const bool may_wait = stage_ == Stage::kOpen && protocol_ != nullptr && !input_ended_;
  input_ended_ = true;
  if (!may_wait || !protocol_->end_input()) stage_ = Stage::kDead;
  note_output();
  update_interest();  // at once: epoll may report the socket again in this pass
}

void Connection::receive(std::string_view bytes) {
  if (protocol_ == nullptr) return sniff(bytes);
  protocol_->receive(bytes);
  note_output();
  update_interest();  // at once, as above
}

// A connection that begins with neither HTTP/1 nor HTTP/2 is closed without an answer, as by etcd.
void Connection::sniff(std::string_view bytes) {
  first_bytes_.append(bytes);
  const Opening opening = opening_of(first_bytes_);
  if (opening == Opening::kTooShort) return;
  const bool is_h2 = opening == Opening::kHttp2;
  const Serves only_the_other = is_h2 ? Serves::kHttpOnly : Serves::kGrpcOnly;
  if (opening == Opening::kNeither || serves_ == only_the_other) {
    stage_ = Stage::kDead;
    return note_output();
  }
  const auto note = [this] { note_output(); };
  if (is_h2) {
    protocol_ = std::make_unique<H2Calls>(shard_, peer_, serves_ == Serves::kBoth, note);
  } else {
    protocol_ = std::make_unique<H1Calls>(shard_, peer_, note);
  }
  if (is_one_too_many()) {
    stage_ = Stage::kDead;
    return note_output();
  }
  const TurnMeter meter(protocol_->turns(), Work::kRequests);
  receive(std::exchange(first_bytes_, std::string()));
}

// Near the budget, a client's connections on one loop may take a sixteenth of it.
bool Connection::is_one_too_many() const {
  if (!shard_.memory().is_nearly_spent()) return false;
  std::int64_t left = shard_.memory().total() / 16 / kConnectionBytes;
  const std::shared_ptr<Account>& client = protocol_->turns().account();
  for (const Connection* one = owner_.first_; one != nullptr && left >= 0; one = one->next_)
    left -= one->protocol_ != nullptr && one->protocol_->turns().account() == client ? 1 : 0;
  return left < 0;
}

bool Connection::wants_input() const {
  if (input_ended_ || is_parked_) return false;
  return protocol_ == nullptr || protocol_->wants_input(socket_state());
}

void Connection::update_interest() {
  if (stage_ == Stage::kDead) return;
  const bool output = blocked_ != nullptr || more_to_write_;
  const std::uint32_t wanted =
      (wants_input() ? std::uint32_t{EPOLLIN} : 0) | (output ? std::uint32_t{EPOLLOUT} : 0);
  if (wanted == interest_) return;
  if ((wanted & ~interest_ & EPOLLIN) != 0) note_unread();
  interest_ = wanted;
  shard_.loop().change(channel_->fd(), wanted);
}

// ---- Output

std::size_t Connection::unsent_bytes() const {
  return (blocked_ != nullptr ? blocked_->size() : 0) +
         (protocol_ != nullptr ? protocol_->unsent_bytes() : 0);
}

void Connection::count_answers() {
  if (protocol_ == nullptr || stage_ == Stage::kDead) return;
  const std::size_t blocked = blocked_ != nullptr ? blocked_->held_bytes() : 0;
  answers_.set_roughly(protocol_->turns().account(), blocked + protocol_->answer_memory());
}

void Connection::note_backlog() {
  count_answers();
  const bool was_behind = std::exchange(is_behind_, unsent_bytes() > 0);
  if (!is_behind_) return;
  if (!was_behind || written_bytes_ >= kMinProgressBytes) {
    progress_ns_ = shard_.now_ns();
    written_bytes_ = 0;
  }
  owner_.watch_readers();
}

// A connection that makes progress is never closed. Neither is one closed only because its own
// answers exceed the limit, since its client would ask for them again.
bool Connection::must_be_closed() {
  constexpr MemoryKind kAnswers = MemoryKind::kAnswers;
  const base::MemoryBudget& memory = shard_.memory();
  const TurnQueue& turns = protocol_->turns();
  if (turns.account()->held(kAnswers) == 0) return false;
  const std::chrono::nanoseconds stalled = time_without_progress();
  const auto of_others = memory.used(kAnswers) - static_cast<std::int64_t>(answers_.bytes());
  if (memory.is_nearly_spent() && of_others > memory.limit(kAnswers))
    return stalled >= (memory.is_exceeded() ? kShortStalledReaderTime : kStalledReaderTime);
  return stalled >= kStalledReaderTime && (is_awaited(memory) || turns.has_overdue_answers());
}

// A socket may take nothing for a while although its client reads, since it has a buffer.
std::chrono::nanoseconds Connection::time_without_progress() {
  if (blocked_ != nullptr && shard_.now_ns() - progress_ns_ >= kReadersInterval.count()) {
    const std::uint64_t acknowledged = acknowledged_bytes(channel_->fd());
    if (acknowledged != std::exchange(acknowledged_bytes_, acknowledged))
      progress_ns_ = shard_.now_ns();
  }
  return std::chrono::nanoseconds(shard_.now_ns() - progress_ns_);
}

// If the socket is blocked, every stream waits for that, and the connection is judged as a whole.
std::size_t Connection::reset_stalled_streams() {
  if (blocked_ != nullptr || !is_awaited(shard_.memory())) return 0;
  const std::size_t count = protocol_->reset_stalled_streams(kStalledReaderTime);
  if (count > 0) note_output();
  return count;
}

void Connection::note_output() {
  count_answers();
  if (std::exchange(noted_, true)) return;
  owner_.noted_.push_back(this);
}

bool Connection::flush() {
  noted_ = false;
  if (stage_ != Stage::kDead && !more_to_write_) write_some();
  if (stage_ == Stage::kDead) return false;
  note_backlog();
  keep_time();
  update_interest();
  return true;
}

bool Connection::must_postpone_output() const {
  return wants_output() && protocol_->turns().is_turn_over(Work::kOutput);
}

void Connection::write_some() {
  std::optional<TurnMeter> meter;
  if (wants_output()) meter.emplace(protocol_->turns(), Work::kOutput);
  if (blocked_ != nullptr && !write_out(*blocked_)) return;
  blocked_.reset();
  for (int i = 0; wants_output(); ++i) {
    if (i == kBatchesAtOnce || (i > 0 && must_postpone_output())) {
      more_to_write_ = true;
      return;
    }
    OutputBatch& batch = owner_.scratch_;
    batch.set_full_bytes(shard_.queue_limit(OutputBatch::kFullBytes));
    protocol_->produce(batch);
    if (batch.empty()) break;
    if (write_out(batch)) continue;
    if (stage_ == Stage::kDead) return;
    blocked_ = std::make_unique<OutputBatch>(std::exchange(batch, OutputBatch()));
    if (blocked_->full_bytes() < OutputBatch::kFullBytes) blocked_->shrink();
    return;
  }
  if (protocol_ != nullptr && protocol_->is_over()) finish_output();
}

// True when all of `batch` was written; it is empty then, and also when the connection broke.
bool Connection::write_out(OutputBatch& batch) {
  std::array<iovec, kPiecesAtOnce> pieces;
  while (!batch.empty()) {
    const std::size_t count = batch.describe(pieces);
    const auto put = channel_->write({pieces.data(), count});
    if (put.outcome == Channel::Outcome::kWouldBlock) return false;
    if (put.outcome == Channel::Outcome::kEnded) {
      batch.clear();
      stage_ = Stage::kDead;
      return false;
    }
    batch.drop(put.bytes);
    written_bytes_ += put.bytes;
  }
  return true;
}

bool Connection::wants_output() const {
  return stage_ == Stage::kOpen && protocol_ != nullptr && protocol_->wants_output();
}

// All output was sent. If the client has sent bytes that were not read, closing the socket at once
// could destroy output that is still on its way.
void Connection::finish_output() {
  if (stage_ != Stage::kOpen) return;
  if (input_ended_) {
    stage_ = Stage::kDead;
    return;
  }
  stage_ = Stage::kLingering;
  channel_->end_output();
  deadline_ns_ = shard_.now_ns() + kLinger;
}

void Connection::drain() {
  const bool is_busy = protocol_ != nullptr && protocol_->drain();
  if (!is_busy && blocked_ == nullptr) stage_ = Stage::kDead;
  note_output();
}

// ---- Time

// A timer that fires too early stays: check_time() starts it again. So most calls need no timer.
void Connection::keep_time() {
  const std::int64_t at_ns = next_check_ns();
  if (at_ns == kNoDeadline || (timer_.started() && timer_at_ns_ <= at_ns)) return;
  timer_at_ns_ = at_ns;
  shard_.loop().timers().start(timer_, at_ns);
}

std::int64_t Connection::next_check_ns() const {
  if (stage_ == Stage::kDead) return kNoDeadline;
  if (stage_ == Stage::kLingering || protocol_ == nullptr) return deadline_ns_;
  return protocol_->next_check_ns(socket_state());
}

void Connection::check_time() {
  if (next_check_ns() <= shard_.now_ns()) {
    if (is_late()) {
      read_some();  // the client's bytes may wait behind those of thousands of connections
      if (is_late()) stage_ = Stage::kDead;
    }
    note_output();
  }
  keep_time();
}

bool Connection::is_late() {
  if (stage_ == Stage::kOpen && protocol_ != nullptr) return !protocol_->check_time();
  return next_check_ns() <= shard_.now_ns();
}

// ---- All connections of a loop

Connections::Connections(std::shared_ptr<Shard> shard, std::function<void()> on_closed)
    : shard_(std::move(shard)), on_closed_(std::move(on_closed)), read_buffer_(kReadBytes) {
  flush_hook_ = shard_->loop().at_flush([this] { flush(); });
}

Connections::~Connections() {
  close_all();
  shard_->loop().remove_flush_hook(flush_hook_);
}

void Connections::adopt(std::unique_ptr<Channel> channel, std::shared_ptr<const Peer> peer,
                        Serves serves) {
  if (draining_) return on_closed_();
  auto* const connection =
      new Connection(*this, *shard_, std::move(channel), std::move(peer), serves);
  connection->next_ = first_;
  if (first_ != nullptr) first_->previous_ = connection;
  first_ = connection;
  shard_->count_connection(/*opened=*/true);
  connection->note_unread();
}

void Connections::read_unread() {
  for (Connection* connection : std::exchange(unread_, {})) {
    if ((connection->interest_ & EPOLLIN) != 0) connection->on_ready(EPOLLIN);
  }
}

// Handlers that run during a flush may answer calls of other connections. Their output leaves in
// the same pass, unless their client has used its turn for output.
void Connections::flush() {
  while (!noted_.empty()) {
    flushing_.swap(noted_);
    for (Connection* connection : flushing_) {
      if (connection->must_postpone_output()) {
        postponed_.push_back(connection);
      } else if (!connection->flush()) {
        destroy(connection);
      }
    }
    flushing_.clear();
  }
  if (!postponed_.empty()) {
    noted_.swap(postponed_);
    shard_->post([] {});  // The next pass begins at once, and they come first.
  }
  shard_->end_pass();
}

void Connections::watch_readers() {
  if (readers_timer_.started()) return;
  shard_->loop().timers().start(readers_timer_, shard_->now_ns() + kReadersInterval.count());
}

// Stalled readers go if their memory is needed, the one with most output first.
void Connections::disconnect_stalled_readers() {
  std::vector<Connection*> behind;
  for (Connection* one = first_; one != nullptr; one = one->next_) {
    if (one->is_behind_ && one->protocol_ != nullptr) behind.push_back(one);
  }
  if (!behind.empty()) watch_readers();
  std::ranges::sort(behind, std::greater<>(), &Connection::unsent_bytes);
  std::size_t closed = 0;
  std::string largest;
  for (Connection* one : behind) {
    if (one->must_be_closed()) {
      if (closed++ == 0) largest = one->peer_->address;
      destroy(one);
    } else if (const std::size_t streams = one->reset_stalled_streams(); streams > 0) {
      shard_->logger().warn("reset streams that do not read their answers; memory is short",
                            {{"streams", streams},
                             {"remote-addr", one->peer_->address},
                             {"memory-budget-bytes", shard_->memory().total()}});
    }
  }
  if (closed == 0) return;
  shard_->logger().warn("closed connections that do not read their answers; memory is short",
                        {{"connections", closed},
                         {"remote-addr", largest},
                         {"memory-budget-bytes", shard_->memory().total()}});
}

void Connections::destroy(Connection* connection) {
  if (connection->previous_ != nullptr) connection->previous_->next_ = connection->next_;
  if (connection->next_ != nullptr) connection->next_->previous_ = connection->previous_;
  if (first_ == connection) first_ = connection->next_;
  std::erase(noted_, connection);
  if (!unread_.empty()) std::erase(unread_, connection);
  connection->noted_ = true;  // cancelled calls can't put it into noted_ again
  delete connection;
  shard_->count_connection(/*opened=*/false);
  on_closed_();
}

void Connections::drain() {
  draining_ = true;
  for (Connection* one = first_; one != nullptr; one = one->next_) one->drain();
}

void Connections::close_all() {
  draining_ = true;
  readers_timer_.cancel();
  noted_.clear();
  while (first_ != nullptr) destroy(first_);
  noted_.clear();
}

}  // namespace etcd::rpc
