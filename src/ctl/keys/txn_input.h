// TxnInput: reads the three parts of a transaction from stdin, and limits their size.
//
// An empty line ends a part. The end of a file or pipe ends all parts if it follows a complete
// line. On a terminal, it cancels the transaction. Lines end with LF or CRLF, or all with CR.
// Errors have the status kExitInvalidInput.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "cli/failure.h"
#include "ctl/session.h"

namespace etcd::ctl {

class TxnInput {
 public:
  explicit TxnInput(std::size_t limit_bytes);

  std::size_t limit() const { return limit_; }
  bool is_terminal() const { return is_terminal_; }

  // Calls `take` with each line of the next part, without white space around it.
  cli::Outcome read_part(const std::function<cli::Outcome(const std::string&)>& take);
  // Fails if text follows the last part. It does not read a terminal, and waits at most a second
  // for more input from a pipe that stays open.
  cli::Outcome finish();

 private:
  // Returns nothing at the end of the input.
  Answer<std::optional<std::string>> read_line();
  cli::Outcome fill();

  const std::size_t limit_;
  const bool is_terminal_;
  std::string input_;     // all bytes so far
  std::size_t next_ = 0;  // the start of the next line
  std::size_t lines_ = 0;
  bool has_text_ = false;
  bool has_ended_ = false;
};

}  // namespace etcd::ctl
