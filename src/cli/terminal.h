// The user's terminal: password prompts, progress bars, escaping of control characters.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace etcd::cli {

bool is_terminal(int fd);

// Escapes control characters and bytes that are not UTF-8, for example as \x1b. Line breaks and
// tabs stay.
std::string printable(std::string_view bytes);

// A name as a field of a line on stdout: see base::escaped_text(). A pipe gets it unchanged, unless
// it has a control character, such as a line break.
std::string listed_name(std::string_view bytes);

// Prints `prompt` to stderr and reads a line from stdin; a terminal does not echo it. Errors:
// kTruncated at the end of input, kInvalid for a line in UTF-16 or above 64 KiB, kIo.
Result<std::string> ask_password(std::string_view prompt);

// A progress bar on stderr. Prints nothing if stderr is not a terminal.
class Progress {
 public:
  enum class Unit : std::uint8_t { kCount, kBytes };
  Progress(std::string_view title, Unit unit);
  ~Progress() { finish(); }
  Progress(const Progress&) = delete;
  Progress& operator=(const Progress&) = delete;

  // `total` is 0 if it is unknown. Redraws at most ten times a second.
  void update(std::uint64_t done, std::uint64_t total);
  // Erases the bar, so that other lines can be printed.
  void finish();

 private:
  void draw(std::uint64_t done, std::uint64_t total) const;

  std::string title_;
  Unit unit_;
  bool is_shown_;
  bool is_drawn_ = false;
  std::int64_t begun_ns_;
  std::int64_t drawn_ns_ = 0;
};

}  // namespace etcd::cli
