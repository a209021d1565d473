#include "cli/terminal.h"

#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>

#include "base/clock.h"
#include "base/escaped_text.h"
#include "base/go_text.h"
#include "base/hex.h"
#include "base/wire.h"

namespace etcd::cli {

namespace {

constexpr std::int64_t kSecond = 1'000'000'000;
constexpr std::size_t kMaxPasswordBytes = std::size_t{64} * 1024;

std::int64_t now_ns() {
  return base::system_clock().monotonic_ns();
}

constexpr std::array kEndingSignals{SIGINT, SIGTERM, SIGHUP, SIGQUIT};
volatile std::sig_atomic_t ending_signal = 0;

// While it exists, signals that would end the process only interrupt read(). The destructor raises
// the signal again, after the terminal's settings have been restored.
class LateSignals {
 public:
  LateSignals() {
    struct sigaction note {};
    note.sa_handler = [](int signal) { ending_signal = signal; };
    for (std::size_t i = 0; i < before_.size(); ++i)
      ::sigaction(kEndingSignals[i], &note, &before_[i]);
  }
  ~LateSignals() {
    for (std::size_t i = 0; i < before_.size(); ++i)
      ::sigaction(kEndingSignals[i], &before_[i], nullptr);
    const int signal = ending_signal;
    ending_signal = 0;
    if (signal != 0) ::raise(signal);
  }
  LateSignals(const LateSignals&) = delete;
  LateSignals& operator=(const LateSignals&) = delete;

 private:
  std::array<struct sigaction, kEndingSignals.size()> before_{};
};

// Turns off a terminal's echo while it exists. Input that was typed earlier is kept.
class Silence {
 public:
  explicit Silence(int fd) : fd_(fd), is_on_(::tcgetattr(fd, &before_) == 0) {
    if (!is_on_) return;
    termios silent = before_;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    ::tcsetattr(fd_, TCSADRAIN, &silent);
  }
  ~Silence() {
    if (is_on_) ::tcsetattr(fd_, TCSADRAIN, &before_);
  }
  Silence(const Silence&) = delete;
  Silence& operator=(const Silence&) = delete;

 private:
  int fd_;
  termios before_{};
  bool is_on_;
};

// Reads byte by byte, so that the input after the line stays for the next reader.
Result<std::string> read_line(int fd) {
  std::string line;
  for (char c = 0;;) {
    const ssize_t got = ::read(fd, &c, 1);
    if (got < 0 && errno == EINTR && ending_signal == 0) continue;
    if (got < 0) return fail(Errc::kIo, "read /dev/stdin: " + base::error_text(errno));
    if (got == 0) return line.empty() ? Result<std::string>(fail(Errc::kTruncated, "EOF")) : line;
    if (c == '\n') return line;
    if (line.size() == kMaxPasswordBytes)
      return fail(Errc::kInvalid, "the password is longer than 64 KiB");
    line.push_back(c);
  }
}

// True for C0, DEL and C1 (in UTF-8), which can change a terminal's state.
bool is_control(std::string_view character) {
  const auto first = static_cast<unsigned char>(character[0]);
  if (character.size() == 1)
    return (first < 0x20 && first != '\n' && first != '\t') || first == 0x7f;
  return character.size() == 2 && first == 0xc2 && static_cast<unsigned char>(character[1]) < 0xa0;
}

}  // namespace

bool is_terminal(int fd) {
  return ::isatty(fd) == 1;
}

std::string printable(std::string_view bytes) {
  std::string out;
  while (!bytes.empty()) {
    const std::size_t length = std::max<std::size_t>(base::character_length(bytes), 1);
    const std::string_view character = bytes.substr(0, length);
    if (base::character_length(bytes) == 0 || is_control(character)) {
      for (const char byte : character) out += "\\x" + base::to_hex({&byte, 1});
    } else {
      out += character;
    }
    bytes.remove_prefix(length);
  }
  return out;
}

std::string listed_name(std::string_view bytes) {
  static const bool is_for_people = is_terminal(STDOUT_FILENO);
  const bool has_control =
      std::ranges::any_of(bytes, [](unsigned char byte) { return byte < 0x20 || byte == 0x7f; });
  return is_for_people || has_control ? base::escaped_text(bytes) : std::string(bytes);
}

Result<std::string> ask_password(std::string_view prompt) {
  const LateSignals late_signals;
  const Silence silence(STDIN_FILENO);
  std::fwrite(prompt.data(), 1, prompt.size(), stderr);
  auto line = read_line(STDIN_FILENO);
  if (is_terminal(STDIN_FILENO)) std::fputs("\n", stderr);
  if (!line) return line;
  if (line->starts_with("\xff\xfe") || line->starts_with("\xfe\xff"))
    return fail(Errc::kInvalid, "the password is in UTF-16; save it as UTF-8");
  constexpr std::string_view kMark = "\ufeff";
  if (line->starts_with(kMark)) line->erase(0, kMark.size());
  if (line->ends_with('\r')) line->pop_back();
  return line;
}

Progress::Progress(std::string_view title, Unit unit)
    : title_(title), unit_(unit), is_shown_(is_terminal(STDERR_FILENO)), begun_ns_(now_ns()) {}

void Progress::update(std::uint64_t done, std::uint64_t total) {
  if (!is_shown_) return;
  const std::int64_t now = now_ns();
  // Short operations get no progress bar.
  if (now - begun_ns_ < kSecond / 2 || now - drawn_ns_ < kSecond / 10) return;
  drawn_ns_ = now;
  is_drawn_ = true;
  draw(done, total);
}

void Progress::draw(std::uint64_t done, std::uint64_t total) const {
  constexpr std::uint64_t kBarWidth = 30;
  const auto amount = [&](std::uint64_t value) {
    return unit_ == Unit::kBytes ? base::human_bytes(value) : std::to_string(value);
  };
  const double seconds = static_cast<double>(now_ns() - begun_ns_) / static_cast<double>(kSecond);
  std::string line = "\r\x1b[K" + title_ + " ";
  if (total > 0) {
    const std::uint64_t filled = std::min(done, total) * kBarWidth / total;
    line += "[" + std::string(filled, '#') + std::string(kBarWidth - filled, ' ') + "] ";
    line += std::to_string(std::min(done, total) * 100 / total) + "% ";
  }
  line += amount(done) + ", " +
          amount(static_cast<std::uint64_t>(static_cast<double>(done) / seconds)) + "/s";
  std::fwrite(line.data(), 1, line.size(), stderr);
}

void Progress::finish() {
  if (is_drawn_) std::fputs("\r\x1b[K", stderr);
  is_drawn_ = false;
}

}  // namespace etcd::cli
