#include "mvcc/index_file.h"

#include <algorithm>
#include <limits>
#include <utility>

#include "base/crc32c.h"
#include "base/plant.h"
#include "base/rng.h"
#include "base/wire.h"
#include "bolt/schema.h"
#include "mvcc/index_node.h"

namespace etcd::mvcc {

namespace {

constexpr std::string_view kMark = "etcd++ index";
constexpr std::uint64_t kFileVersion = 2;
constexpr std::size_t kFileBlockBytes = 256 << 10;
constexpr std::size_t kBlockHead = 8;
constexpr std::size_t kMostPayload = std::numeric_limits<std::uint32_t>::max();
constexpr std::uint64_t kMostEarlier = (std::uint64_t{1} << 30) - 1;

std::uint64_t mixed(IndexFileId id, std::uint64_t txid) {
  if (PLANTED(trusts_the_file_after_other_writers)) return id;
  return id ^ base::Rng(txid).next();
}

void put_u32(std::string& out, std::uint32_t number) {
  for (int shift = 0; shift < 32; shift += 8) out.push_back(static_cast<char>(number >> shift));
}

std::uint32_t load_u32(const char* from) {
  std::uint32_t number = 0;
  for (int i = 3; i >= 0; --i) number = number << 8 | static_cast<std::uint8_t>(from[i]);
  return number;
}

void put_difference(std::string& out, std::int64_t a, std::int64_t b) {
  base::put_varint(out, static_cast<std::uint64_t>(a) - static_cast<std::uint64_t>(b));
}

std::uint32_t with_payload(std::uint32_t checksum, std::string_view size,
                           std::string_view payload) {
  return base::crc32c(base::crc32c(checksum, size), payload);
}

tl::unexpected<Error> corrupt(const char* what) {
  return fail(Errc::kCorrupt, std::string("index file: ") + what);
}

// Reads the numbers of a payload. A start reads hundreds of millions, so the caller looks for a
// fault once after several of them. A number that is at fault reads as 0.
class Numbers {
 public:
  explicit Numbers(std::string_view& rest) : rest_(rest) {}

  [[gnu::always_inline]] std::uint64_t take(std::uint64_t most = ~std::uint64_t{0}) {
    std::uint64_t number = 0;
    if (base::read_varint(rest_, number) && number <= most) [[likely]]
      return number;
    is_sound_ = false;
    return 0;
  }
  std::uint32_t take_u32() {
    if (rest_.size() < sizeof(std::uint32_t)) {
      is_sound_ = false;
      return 0;
    }
    // NOLINTNEXTLINE(bugprone-suspicious-stringview-data-usage): the size is checked above.
    const std::uint32_t number = load_u32(rest_.data());
    rest_.remove_prefix(sizeof number);
    return number;
  }
  bool is_sound() const { return is_sound_; }

 private:
  std::string_view& rest_;
  bool is_sound_ = true;
};

constexpr const char* kBadNumber = "a number is cut off or too large";

// `own`: the bytes of the next key from the first one on in which it differs from `key`.
bool ascends(std::string_view key, std::size_t shared, std::string_view own) {
  if (own.empty()) return false;
  return shared == key.size() || std::char_traits<char>::lt(key[shared], own.front());
}

// Adds the next change of a key to `changes`; false if it cannot follow them. `newest`: the
// revision of the file.
bool take_change(Numbers& numbers, Revision newest, std::vector<KeyChange>& changes) {
  const std::size_t earlier = changes.size();
  const Revision main_before = earlier == 0 ? Revision(0) : changes.back().state.modified.main;
  const auto distance = static_cast<std::int64_t>(
      numbers.take(static_cast<std::uint64_t>(newest.value - main_before.value)));
  const std::uint64_t sub = numbers.take(static_cast<std::uint64_t>(kMaxSub) << 1 | 1);
  const Revision main(earlier == 0 ? newest.value - distance : main_before.value + distance);
  const RevisionPair revision{main, static_cast<std::int64_t>(sub >> 1)};
  const bool is_tombstone = (sub & 1) != 0;
  if (earlier > 0 &&
      (revision <= changes.back().state.modified || (is_tombstone && changes.back().tombstone))) {
    return false;
  }
  if (is_tombstone) {
    changes.push_back(next_tombstone(revision));
    return true;
  }
  const auto value_bytes =
      static_cast<std::uint32_t>(numbers.take(std::numeric_limits<std::uint32_t>::max()));
  const LeaseId lease(static_cast<std::int64_t>(numbers.take()));
  const std::uint32_t sum = numbers.take_u32();
  if (earlier > 0) {
    changes.push_back(next_put(&changes.back(), revision, value_bytes, lease));
    changes.back().state.sum = sum;
    return true;
  }
  const std::uint64_t created = static_cast<std::uint64_t>(main.value) - numbers.take();
  const KeyState state{revision, Revision(static_cast<std::int64_t>(created)),
                       add_wrapping(static_cast<std::int64_t>(numbers.take()), 1), sum};
  changes.emplace_back() = {state, false, value_bytes, lease};
  return true;
}

}  // namespace

Result<IndexFileId> named_index_file(const bolt::ReadTx& db) {
  TRY_ASSIGN(const auto meta, db.bucket(bolt::schema::kMeta));
  if (!meta || meta->sequence() == 0) return IndexFileId{0};
  return mixed(meta->sequence(), db.txid());
}

Status name_index_file(bolt::WriteTx& tx, IndexFileId id) {
  TRY_ASSIGN(bolt::Bucket * meta, tx.create_bucket_if_missing(bolt::schema::kMeta));
  const std::uint64_t name = id == 0 ? 0 : mixed(id, tx.txid());
  if (meta->sequence() != name) meta->set_sequence(name);
  return {};
}

std::string index_block_head(std::string_view payload, std::uint32_t& checksum) {
  std::string head;
  put_u32(head, static_cast<std::uint32_t>(payload.size()));
  checksum = with_payload(checksum, head, payload);
  put_u32(head, checksum);
  return head;
}

std::string index_file_head(IndexFileId id, Revision revision) {
  std::string payload(kMark);
  base::put_varint(payload, kFileVersion);
  base::put_varint(payload, id);
  base::put_varint(payload, static_cast<std::uint64_t>(revision.value));
  return payload;
}

IndexFileWriter::IndexFileWriter(base::File& file, IndexFileId id, const IndexView& index,
                                 Revision revision)
    : file_(file),
      revision_(revision),
      cursor_(index.seek({})),
      payload_(index_file_head(id, revision)) {}

Result<bool> IndexFileWriter::step(std::uint64_t bytes) {
  const std::uint64_t end = written_ + bytes;
  if (written_ == 0) TRY(write_block());
  while (!done_ && written_ < end) {
    for (; cursor_.valid() && payload_.size() < kFileBlockBytes; cursor_.next()) {
      add_key(cursor_.key(), cursor_.history());
    }
    done_ = payload_.empty();
    TRY(write_block());
  }
  return done_;
}

void IndexFileWriter::add_key(std::string_view key, const HistoryView& history) {
  const std::size_t shared = shared_prefix(last_key_, key);
  base::put_varint(payload_, shared);
  base::put_varint(payload_, key.size() - shared);
  payload_.append(key.substr(shared));
  last_key_.assign(key);
  base::put_varint(payload_, history.earlier_count);
  if (history.earlier_count == 0) return add_change(history.newest, nullptr);
  KeyChange before = history.earlier->change(0);
  add_change(before, nullptr);
  for (std::uint32_t i = 1; i < history.earlier_count; ++i) {
    const KeyChange change = history.earlier->change(i);
    add_change(change, &before);
    before = change;
  }
  add_change(history.newest, &before);
}

void IndexFileWriter::add_change(const KeyChange& change, const KeyChange* before) {
  const KeyState& state = change.state;
  const std::int64_t main = state.modified.main.value;
  if (before == nullptr) {
    put_difference(payload_, revision_.value, main);
  } else {
    put_difference(payload_, main, before->state.modified.main.value);
  }
  const auto sub = static_cast<std::uint64_t>(state.modified.sub);
  base::put_varint(payload_, sub << 1 | static_cast<std::uint64_t>(change.tombstone));
  if (change.tombstone) return;
  base::put_varint(payload_, change.value_bytes);
  base::put_varint(payload_, static_cast<std::uint64_t>(change.lease.value));
  put_u32(payload_, state.sum);
  if (before != nullptr) return;
  put_difference(payload_, main, state.created.value);
  put_difference(payload_, state.version, 1);
}

Status IndexFileWriter::write_block() {
  // One key has so many changes.
  if (payload_.size() > kMostPayload)
    return fail(Errc::kUnsupported, "index file: a key too large");
  const std::string head = index_block_head(payload_, checksum_);
  TRY(file_.pwritev(written_, {head, payload_}));
  written_ += head.size() + payload_.size();
  payload_.clear();
  return {};
}

Result<IndexFileReader> IndexFileReader::open(base::File& file, IndexFileId id) {
  IndexFileReader reader(file);
  TRY_ASSIGN(reader.file_bytes_, file.size());
  TRY(reader.read_head(id));
  return reader;
}

Status IndexFileReader::read_head(IndexFileId id) {
  TRY(read_block());
  if (!rest_.starts_with(kMark)) return corrupt("it does not begin as one");
  rest_.remove_prefix(kMark.size());
  Numbers numbers(rest_);
  const std::uint64_t version = numbers.take();
  if (numbers.is_sound() && version != kFileVersion) {
    return fail(Errc::kUnsupported, "index file: version " + std::to_string(version));
  }
  const std::uint64_t own_id = numbers.take();
  revision_ = Revision(static_cast<std::int64_t>(numbers.take(std::uint64_t{1} << 62)));
  if (!numbers.is_sound()) return corrupt(kBadNumber);
  if (own_id != id) return corrupt("it has the name of another one");
  return rest_.empty() ? Status() : corrupt("its head is too long");
}

Status IndexFileReader::read_block() {
  char head[kBlockHead];
  TRY_ASSIGN(const std::size_t head_bytes, file_->pread(at_, head, sizeof head));
  if (head_bytes < sizeof head) return corrupt("it ends too early");
  const std::uint32_t size = load_u32(head);
  at_ += sizeof head;
  if (size > file_bytes_ - std::min(at_, file_bytes_)) return corrupt("a block is cut off");
  payload_.resize(size);
  TRY_ASSIGN(const std::size_t bytes, file_->pread(at_, payload_.data(), size));
  if (bytes < size) return corrupt("a block is cut off");
  at_ += size;
  checksum_ = with_payload(checksum_, {head, 4}, payload_);
  if (checksum_ != load_u32(head + 4)) return corrupt("a checksum does not match");
  rest_ = payload_;
  return {};
}

Result<const SavedKey*> IndexFileReader::next() {
  if (rest_.empty()) {
    TRY(read_block());
    if (rest_.empty()) return nullptr;
  }
  std::string_view rest = rest_;  // a local one stays in registers
  Numbers numbers(rest);
  const std::uint64_t shared = numbers.take(key_.key.size());
  const std::uint64_t own_size = numbers.take();
  if (!numbers.is_sound()) return corrupt(kBadNumber);
  if (own_size > rest.size()) return corrupt("a key is cut off");
  const std::string_view own = rest.substr(0, own_size);
  rest.remove_prefix(own_size);
  if (has_key_ && !ascends(key_.key, shared, own)) return corrupt("keys are out of order");
  key_.key.resize(shared + own_size);
  own.copy(key_.key.data() + shared, own_size);
  key_.shared = shared;
  has_key_ = true;

  // Each change takes two bytes at least.
  const std::uint64_t earlier = numbers.take(std::min(kMostEarlier, rest.size() / 2));
  key_.changes.clear();
  for (std::uint64_t i = 0; i <= earlier; ++i) {
    const bool follows = take_change(numbers, revision_, key_.changes);
    if (!numbers.is_sound()) return corrupt(kBadNumber);
    if (!follows) return corrupt("changes of a key are out of order");
  }
  rest_ = rest;
  return &key_;
}

}  // namespace etcd::mvcc
