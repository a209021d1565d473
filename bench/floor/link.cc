#include "bench/floor/link.h"

#include <array>
#include <cstdlib>
#include <cstring>
#include <utility>

namespace etcd::bench {

using Outcome = tls::Session::Outcome;

std::size_t size_of(Kind kind) {
  constexpr std::size_t kHeadBytes = 80;
  constexpr std::size_t kObjectBytes = 4096 + 100;
  switch (kind) {
    case Kind::kEvent: return kHeadBytes + 2 * kObjectBytes;
    case Kind::kReadAnswer:
    case Kind::kWrite:
    case Kind::kProposal:
    case Kind::kAppend: return kHeadBytes + kObjectBytes;
    default: return kHeadBytes;
  }
}

Link::Link(rpc::Loop& loop, int socket, std::unique_ptr<tls::Session> session, Receiver receiver)
    : loop_(loop), session_(std::move(session)), receiver_(std::move(receiver)) {
  loop.watch(socket, EPOLLIN, [this](std::uint32_t) { receive(); });
  loop.at_flush([this] { flush(); });
}

void Link::send(Message message) {
  const std::size_t start = output_.size();
  output_.resize(start + size_of(message.kind));
  std::memcpy(&output_[start], &message, sizeof message);
}

void Link::flush() {
  while (!output_.empty()) {
    const tls::Session::Transfer written = session_->write(output_);
    if (written.outcome == Outcome::kWantsOutput) return loop_.post([] {});
    if (written.outcome != Outcome::kDone) std::_Exit(1);
    output_.erase(0, written.bytes);
  }
}

void Link::receive() {
  std::array<char, 65536> buffer;  // NOLINT(cppcoreguidelines-pro-type-member-init)
  do {
    const tls::Session::Transfer got = session_->read(buffer);
    if (got.outcome == Outcome::kWantsInput) break;
    if (got.outcome != Outcome::kDone) std::_Exit(1);
    input_.append(buffer.data(), got.bytes);
  } while (session_->has_input());
  std::size_t used = 0;
  for (Message message; input_.size() - used >= sizeof message; used += size_of(message.kind)) {
    std::memcpy(&message, &input_[used], sizeof message);
    if (input_.size() - used < size_of(message.kind)) break;
    receiver_(*this, message);
  }
  input_.erase(0, used);
}

}  // namespace etcd::bench
