#include "ctl/keys/input_lines.h"

#include <sys/stat.h>
#include <unistd.h>

#include <array>
#include <utility>

#include "ctl/session.h"
#include "rpc/loop.h"

namespace etcd::ctl {

namespace {

// epoll refuses all other files, such as regular ones and /dev/null. They are always readable.
bool can_wait_for_input() {
  struct stat status {};
  if (::fstat(STDIN_FILENO, &status) != 0) return false;
  return S_ISFIFO(status.st_mode) || S_ISSOCK(status.st_mode) || ::isatty(STDIN_FILENO) == 1;
}

}  // namespace

InputLines::InputLines(client::EventLoop& loop, std::size_t limit, OnLine on_line, OnEnd on_end)
    : loop_(loop), limit_(limit), on_line_(std::move(on_line)), on_end_(std::move(on_end)) {
  if (can_wait_for_input()) {
    loop_.inner().watch(STDIN_FILENO, EPOLLIN, [this](std::uint32_t) { read(); });
    is_watched_ = true;
    return;
  }
  loop_.post([this, is_open = is_open_] {
    while (*is_open) read();
  });
}

InputLines::~InputLines() {
  stop();
}

void InputLines::stop() {
  if (std::exchange(is_watched_, false)) loop_.inner().unwatch(STDIN_FILENO);
  *is_open_ = false;
}

void InputLines::read() {
  std::array<char, 4096> buffer;
  const ssize_t got = ::read(STDIN_FILENO, buffer.data(), buffer.size());
  if (got <= 0) {
    stop();
    return on_end_("EOF");
  }
  for (const char byte : std::string_view(buffer.data(), static_cast<std::size_t>(got))) {
    if (!*is_open_) return;
    if (byte == '\n') {
      on_line_(std::exchange(partial_, {}));
    } else if (partial_.size() < limit_) {
      partial_ += byte;
    } else {
      stop();
      on_end_(too_large("the line", limit_));
    }
  }
}

}  // namespace etcd::ctl
