#include "node/read_barrier.h"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

#include "base/plant.h"

namespace etcd::node {

namespace {

constexpr std::int64_t kAskAgainNs = 500'000'000;
constexpr std::int64_t kMinPauseNs = 2'000'000;
constexpr std::int64_t kNever = std::numeric_limits<std::int64_t>::max();

base::SharedBytes context_of(std::uint64_t question) {
  std::string bytes;
  for (int shift = 56; shift >= 0; shift -= 8) bytes.push_back(static_cast<char>(question >> shift));
  return base::SharedBytes(std::move(bytes));
}

// 0 for a context that is none of ours.
std::uint64_t question_of(const base::SharedBytes& context) {
  if (context.size() != 8) return 0;
  std::uint64_t question = 0;
  for (const char byte : context.view())
    question = question << 8 | static_cast<unsigned char>(byte);
  return question;
}

}  // namespace

// While a question is under way, in_flight_ is not empty.
std::int64_t ReadBarrier::repeat_at_ns() const {
  return std::max(in_flight_.front().sent_ns, repeated_ns_) + kAskAgainNs;
}

std::int64_t ReadBarrier::next_question_ns() const {
  if (asking_.empty()) return repeat_at_ns();
  const std::int64_t pause_ns = std::max(kMinPauseNs, (sent_ns_ - in_flight_.front().sent_ns) / 8);
  return std::min(repeat_at_ns(), sent_ns_ + pause_ns);
}

std::optional<base::SharedBytes> ReadBarrier::next_question(std::int64_t now_ns) {
  if (under_way_ ? now_ns < next_question_ns() : asking_.empty()) return std::nullopt;
  if (under_way_ && now_ns >= repeat_at_ns()) {
    ++counts_.repeated;
    repeated_ns_ = now_ns;
  }
  if (!under_way_ || !PLANTED(asks_again_with_the_same_context)) ++question_;
  under_way_ = true;
  sent_ns_ = now_ns;
  for (Reader& reader : asking_) {
    reader.question = question_;
    reader.sent_ns = now_ns;
  }
  std::move(asking_.begin(), asking_.end(), std::back_inserter(in_flight_));
  asking_.clear();
  return context_of(question_);
}

void ReadBarrier::answered(const base::SharedBytes& context, LogIndex index) {
  const std::uint64_t question = question_of(context);
  const auto others = std::ranges::partition_point(
      in_flight_, [question](const Reader& reader) { return reader.question <= question; });
  if (question > question_ || others == in_flight_.begin()) {
    ++counts_.late;
    return;
  }
  std::vector<Reader> later(std::make_move_iterator(others),
                            std::make_move_iterator(in_flight_.end()));
  in_flight_.erase(others, in_flight_.end());
  confirmed_.push_back({index, std::exchange(in_flight_, std::move(later))});
  under_way_ = !in_flight_.empty();
  applied(PLANTED(reads_ahead_of_apply) ? index : applied_);
}

void ReadBarrier::dropped(const base::SharedBytes& context) {
  if (under_way_ && context == context_of(question_)) take_back();
}

void ReadBarrier::leader_changed() {
  if (under_way_) take_back();
}

void ReadBarrier::take_back() {
  under_way_ = false;
  ++counts_.failed;
  std::move(asking_.begin(), asking_.end(), std::back_inserter(in_flight_));
  asking_ = std::exchange(in_flight_, {});
}

void ReadBarrier::applied(LogIndex index) {
  applied_ = index;
  while (!confirmed_.empty() && confirmed_.front().index <= applied_) {
    std::vector<Reader> readers = std::move(confirmed_.front().readers);
    confirmed_.pop_front();
    for (Reader& reader : readers) reader.done({});
  }
}

void ReadBarrier::expire(std::int64_t now_ns) {
  const auto is_late = [now_ns](const Reader& reader) { return reader.deadline_ns <= now_ns; };
  if (fail_everywhere(is_late, Error{Errc::kTimeout})) ++counts_.timed_out;
}

void ReadBarrier::send_away(Outage outage) {
  const auto leaves = [outage](const Reader& one) { return is_sent_away(one.requester, outage); };
  fail_everywhere(leaves, error_of(outage));
}

template <typename Condition>
bool ReadBarrier::fail_everywhere(Condition condition, const Error& error) {
  fail_those(asking_, condition, error);
  fail_those(in_flight_, condition, error);
  for (Confirmed& confirmed : confirmed_) fail_those(confirmed.readers, condition, error);
  return in_flight_.empty() && std::exchange(under_way_, false);
}

void ReadBarrier::refuse_unasked(std::int64_t asked_by_ns, const Error& error) {
  const auto is_refused = [asked_by_ns](const Reader& reader) {
    return reader.requester == Requester::kMember && reader.asked_ns <= asked_by_ns;
  };
  fail_those(asking_, is_refused, error);
}

void ReadBarrier::fail_all(const Error& error) {
  under_way_ = false;
  fail_readers(asking_, error);
  fail_readers(in_flight_, error);
  for (Confirmed& confirmed : std::exchange(confirmed_, {})) fail_readers(confirmed.readers, error);
}

std::int64_t ReadBarrier::wake_at_ns() const {
  std::int64_t at = under_way_ ? next_question_ns() : kNever;
  for (const auto* readers : {&asking_, &in_flight_}) {
    for (const Reader& reader : *readers) at = std::min(at, reader.deadline_ns);
  }
  for (const Confirmed& confirmed : confirmed_) {
    for (const Reader& reader : confirmed.readers) at = std::min(at, reader.deadline_ns);
  }
  return at;
}

void ReadBarrier::fail_readers(std::vector<Reader>& readers, const Error& error) {
  for (Reader& reader : std::exchange(readers, {})) reader.done(fail(error));
}

template <typename Condition>
void ReadBarrier::fail_those(std::vector<Reader>& readers, Condition condition, const Error& error) {
  const auto first = std::stable_partition(readers.begin(), readers.end(), [&](const Reader& reader) { return !condition(reader); });
  std::vector<Reader> failing(std::make_move_iterator(first), std::make_move_iterator(readers.end()));
  readers.erase(first, readers.end());
  fail_readers(failing, error);
}

}  // namespace etcd::node
