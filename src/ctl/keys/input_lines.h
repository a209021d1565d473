// InputLines: reads stdin line by line while the loop runs. Works for terminals, pipes and files.
//
// Owner: one command. The loop calls the handlers.
#pragma once

#include <functional>
#include <string>

#include "client/event_loop.h"

namespace etcd::ctl {

class InputLines {
 public:
  using OnLine = std::function<void(const std::string& line)>;
  using OnEnd = std::function<void(const std::string& reason)>;

  // `on_line` gets each line without its line break. `on_end` is called once: with "EOF" at the end
  // of the input, or for a line that exceeds `limit` bytes. An incomplete last line is dropped.
  InputLines(client::EventLoop& loop, std::size_t limit, OnLine on_line, OnEnd on_end);
  ~InputLines();
  InputLines(const InputLines&) = delete;
  InputLines& operator=(const InputLines&) = delete;

 private:
  void read();
  void stop();

  client::EventLoop& loop_;
  const std::size_t limit_;
  OnLine on_line_;
  OnEnd on_end_;
  std::string partial_;
  bool is_watched_ = false;
  std::shared_ptr<bool> is_open_ = std::make_shared<bool>(true);
};

}  // namespace etcd::ctl
