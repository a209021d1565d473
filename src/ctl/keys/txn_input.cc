#include "ctl/keys/txn_input.h"

#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>

#include "base/go_text.h"
#include "cli/terminal.h"
#include "text/format.h"

namespace etcd::ctl {

namespace {

// A parsed line takes about this much memory, however short it is.
constexpr std::size_t kBytesPerTxnLine = 512;
constexpr std::chrono::milliseconds kMaxWaitAfterTxn{1000};
constexpr std::string_view kTxnByteOrderMark = "\ufeff";

tl::unexpected<cli::Failure> bad_txn_text(const std::string& text) {
  return cli::failed(cli::kExitInvalidInput, text);
}

}  // namespace

TxnInput::TxnInput(std::size_t limit_bytes)
    : limit_(limit_bytes), is_terminal_(cli::is_terminal(STDIN_FILENO)) {}

cli::Outcome TxnInput::fill() {
  std::array<char, 65536> buffer;
  const ssize_t got = ::read(STDIN_FILENO, buffer.data(), buffer.size());
  if (got < 0 && errno == EINTR) return {};
  if (got < 0) return bad_txn_text("read /dev/stdin: " + base::error_text(errno));
  if (input_.size() + static_cast<std::size_t>(got) > limit_)
    return bad_txn_text(too_large("the transaction", limit_));
  input_.append(buffer.data(), static_cast<std::size_t>(got));
  if (input_.starts_with("\xff\xfe") || input_.starts_with("\xfe\xff"))
    return bad_txn_text("the input is in UTF-16; save it as UTF-8");
  if (next_ == 0 && input_.starts_with(kTxnByteOrderMark)) next_ = kTxnByteOrderMark.size();
  has_ended_ = got == 0;
  if (has_ended_ && !input_.contains('\n')) std::ranges::replace(input_, '\r', '\n');
  return {};
}

Answer<std::optional<std::string>> TxnInput::read_line() {
  if (const std::size_t max_lines = limit_ / kBytesPerTxnLine; ++lines_ > max_lines)
    return bad_txn_text(text::format("the transaction has more than {} lines", max_lines));
  std::size_t end = input_.find('\n', next_);
  while (end == std::string::npos && !has_ended_) {
    const std::size_t searched = input_.size();
    TRY(fill());
    end = input_.find('\n', has_ended_ ? next_ : searched);
  }
  std::string line(base::trimmed(std::string_view(input_).substr(next_, end - next_)));
  if (end != std::string::npos) {
    next_ = end + 1;
    has_text_ = has_text_ || !line.empty();
    return std::optional(std::move(line));
  }
  if (is_terminal_ || (line.empty() && !has_text_)) return bad_txn_text("EOF");
  if (line.empty()) return std::optional<std::string>();
  return bad_txn_text(text::format(
      "EOF within line {}: the input may be truncated; if it is not, add a line break", lines_));
}

cli::Outcome TxnInput::read_part(const std::function<cli::Outcome(const std::string&)>& take) {
  for (;;) {
    TRY_ASSIGN(const std::optional<std::string> line, read_line());
    if (!line || line->empty()) return {};
    TRY(take(*line));
  }
}

cli::Outcome TxnInput::finish() {
  if (is_terminal_) return {};
  for (;;) {
    const std::size_t found = input_.find_first_not_of(" \t\r\n", next_);
    if (found != std::string::npos) {
      const auto line = std::ranges::count(std::string_view(input_).substr(0, found), '\n') + 1;
      return bad_txn_text(text::format(
          "line {} follows the end of the transaction; each empty line ends one of its three "
          "parts, so there is probably one too many",
          line));
    }
    next_ = input_.size();
    pollfd input{.fd = STDIN_FILENO, .events = POLLIN, .revents = 0};
    const auto wait_ms = static_cast<int>(kMaxWaitAfterTxn.count());
    if (has_ended_ || ::poll(&input, 1, wait_ms) == 0) return {};
    TRY(fill());
  }
}

}  // namespace etcd::ctl
