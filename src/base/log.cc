#include "base/log.h"

#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <optional>
#include <span>

#include "base/time_text.h"
#include "base/wire.h"

namespace etcd::base {

namespace {

std::string_view name_of(LogLevel level) {
  switch (level) {
    case LogLevel::kDebug: return "debug";
    case LogLevel::kInfo: return "info";
    case LogLevel::kWarn: return "warn";
    case LogLevel::kError: return "error";
    case LogLevel::kPanic: return "panic";
    case LogLevel::kFatal: return "fatal";
  }
  return "info";
}

void append_escaped_ascii(std::string& out, char c) {
  constexpr char kHex[] = "0123456789abcdef";
  switch (c) {
    case '"': out += "\\\""; return;
    case '\\': out += "\\\\"; return;
    case '\n': out += "\\n"; return;
    case '\r': out += "\\r"; return;
    case '\t': out += "\\t"; return;
    default: break;
  }
  if (static_cast<unsigned char>(c) >= 0x20) {
    out.push_back(c);
    return;
  }
  out += "\\u00";
  out.push_back(kHex[c >> 4 & 0xf]);
  out.push_back(kHex[c & 0xf]);
}

// The name of a user fits, even if each of its 32,768 bytes is escaped.
constexpr std::size_t kMaxFieldBytes = 6 * 32768 + 2;
// This much is left of a longer value.
constexpr std::size_t kTruncatedFieldBytes = 8192;
// A line omits the fields after so many bytes, so that it fits the queue of any output.
constexpr std::size_t kMaxBytesOfFields = std::size_t{1} << 20;

// Escapes whole characters until `out` has `size` bytes. Returns how many bytes it has taken.
std::size_t escape_up_to(std::string& out, std::string_view text, std::size_t size) {
  std::string_view rest = text;
  while (!rest.empty() && out.size() < size) {
    const std::size_t length = character_length(rest);
    if (length == 0) {
      out += "\\ufffd";
    } else if (length == 1) {
      append_escaped_ascii(out, rest.front());
    } else {
      out.append(rest.substr(0, length));
    }
    rest.remove_prefix(length == 0 ? 1 : length);
  }
  return text.size() - rest.size();
}

// Returns the beginning of a long text, in whole characters, and its size.
std::string truncated(std::string_view text) {
  std::string escaped;
  const std::size_t kept = escape_up_to(escaped, text, kTruncatedFieldBytes);
  return std::string(text.substr(0, kept)) + "... (" + std::to_string(text.size()) + " bytes)";
}

std::string bounded_json(std::string_view text) {
  std::string out = "\"";
  if (escape_up_to(out, text, kMaxFieldBytes - 1) == text.size() && out.size() < kMaxFieldBytes)
    return out + '"';
  return json_string(truncated(text));
}

// A list that is too long stays a list. Its last item says how many are missing.
std::string bounded_json(const std::vector<std::string>& texts) {
  std::string out = "[";
  for (std::size_t i = 0; i < texts.size(); ++i) {
    const std::string item = bounded_json(texts[i]);
    constexpr std::size_t kReserve = 64;  // This is for the last item.
    if (i > 0) out.push_back(',');
    if (out.size() + item.size() + kReserve > kMaxFieldBytes)
      return out + "\"... (" + std::to_string(texts.size() - i) + " more)\"]";
    out += item;
  }
  return out + ']';
}

// Returns nothing if the fields fit a line.
std::optional<Logger::Fields> without_excess(std::span<const LogField> fields) {
  std::size_t bytes = 0;
  const auto excess = std::ranges::find_if(fields, [&](const LogField& field) {
    return (bytes += field.encoded().size()) > kMaxBytesOfFields;
  });
  if (excess == fields.end()) return std::nullopt;
  Logger::Fields kept(fields.begin(), excess);
  kept.emplace_back("omitted-fields", fields.end() - excess);
  return kept;
}

std::string json_number(double value) {
  if (std::isnan(value)) return "\"NaN\"";
  if (std::isinf(value)) return value > 0 ? "\"+Inf\"" : "\"-Inf\"";
  char digits[512];  // 1e308 has 309 digits, 5e-324 some 330
  const auto end = std::to_chars(digits, digits + sizeof digits, value, std::chars_format::fixed);
  return std::string(digits, end.ptr);
}

// "dir/file.cc:line" from a path of any length.
std::string caller_of(const std::source_location& place) {
  std::string_view path = place.file_name();
  const std::size_t file = path.rfind('/');
  if (file != std::string_view::npos && file > 0) {
    const std::size_t folder = path.rfind('/', file - 1);
    if (folder != std::string_view::npos) path.remove_prefix(folder + 1);
  }
  return std::string(path) + ":" + std::to_string(place.line());
}

struct Line {
  LogLevel level;
  std::string time;
  std::string_view name;  // of the logger, as JSON; empty: it has none
  std::string caller;
  std::string_view message;
  std::span<const LogField> fields;
};

// A first field "logger" is the logger's name: zap has that before the caller.
std::string_view logger_name(const Logger::Fields& fields) {
  const bool named = !fields.empty() && fields.front().encoded().starts_with("\"logger\":\"");
  return named ? fields.front().value() : std::string_view();
}

std::string json_line(const Line& line) {
  std::string out = "{\"level\":\"";
  out.append(name_of(line.level)).append("\",\"ts\":\"").append(line.time).append("\"");
  if (!line.name.empty()) out.append(",\"logger\":").append(line.name);
  out += ",\"caller\":";
  append_json_string(out, line.caller);
  out += ",\"msg\":";
  append_json_string(out, line.message);
  for (const LogField& field : line.fields) out.append(",").append(field.encoded());
  out += "}\n";
  return out;
}

// Appends JSON with a space after each colon and comma.
void append_spaced(std::string& out, std::string_view json) {
  bool is_in_text = false;
  for (std::size_t i = 0; i < json.size(); ++i) {
    out.push_back(json[i]);
    if (json[i] == '"') is_in_text = !is_in_text;
    if (json[i] == '\\' && i + 1 < json.size()) out.push_back(json[++i]);
    if (!is_in_text && (json[i] == ',' || json[i] == ':')) out.push_back(' ');
  }
}

// zap's console encoding: columns between tabs, the fields as spaced JSON.
std::string console_line(const Line& line) {
  std::string out = line.time;
  out.append("\t").append(name_of(line.level));
  if (!line.name.empty()) out.append("\t").append(line.name, 1, line.name.size() - 2);
  out.append("\t").append(line.caller).append("\t").append(line.message);
  const char* before = "\t{";
  for (const LogField& field : line.fields) {
    out.append(before);
    append_spaced(out, field.encoded());
    before = ", ";
  }
  out += line.fields.empty() ? "\n" : "}\n";
  return out;
}

class NullSink : public LogSink {
 public:
  void write(std::string_view) override {}
};

// A line that can't be written is lost: there is nobody left to tell.
class FdSink : public LogSink {
 public:
  explicit FdSink(int descriptor) : descriptor_(descriptor) {}

  void write(std::string_view line) override {
    while (!line.empty()) {
      const ssize_t n = ::write(descriptor_, line.data(), line.size());
      if (n < 0 && errno == EINTR) continue;
      if (n <= 0) return;
      line.remove_prefix(static_cast<std::size_t>(n));
    }
  }

 private:
  int descriptor_;
};

}  // namespace

std::string log_time(std::int64_t wall_ns) {
  return host_time(wall_ns);
}

std::string json_string(std::string_view text) {
  std::string out;
  append_json_string(out, text);
  return out;
}

std::string json_strings(const std::vector<std::string>& texts) {
  std::string out = "[";
  for (const std::string& text : texts) {
    if (out.size() > 1) out.push_back(',');
    append_json_string(out, text);
  }
  out.push_back(']');
  return out;
}

void append_json_string(std::string& out, std::string_view text) {
  out.push_back('"');
  escape_up_to(out, text, std::string::npos);
  out.push_back('"');
}

LogField::LogField(std::string_view key, std::string_view json, Raw) {
  append_json_string(encoded_, key);
  encoded_.push_back(':');
  value_at_ = encoded_.size();
  if (json.size() > kMaxFieldBytes) {
    append_json_string(encoded_, truncated(json));
  } else {
    encoded_.append(json);
  }
}

LogField::LogField(std::string_view key, std::string_view text)
    : LogField(key, bounded_json(text), Raw{}) {}
LogField::LogField(std::string_view key, bool value) : LogField(key, value ? "true" : "false", Raw{}) {}
LogField::LogField(std::string_view key, double value) : LogField(key, json_number(value), Raw{}) {}
LogField::LogField(std::string_view key, const std::vector<std::string>& texts)
    : LogField(key, bounded_json(texts), Raw{}) {}
LogField::LogField(const Error& error) : LogField("error", std::string_view(describe(error))) {}

Logger::Logger(std::shared_ptr<LogSink> sink, LogLevel level, LogFormat format, Clock& clock)
    : sink_(std::move(sink)), level_(level), format_(format), clock_(clock) {}

void Logger::log(LogLevel level, const LogMessage& message, const Fields& fields) {
  if (!enabled(level)) return;
  const std::int64_t now_ns = clock_.wall_ns();
  if (sampler_ && level < LogLevel::kPanic && !sampler_->take(static_cast<unsigned>(level), message.text, now_ns)) return;
  const std::string_view name = logger_name(fields);
  const std::span others = std::span(fields).subspan(name.empty() ? 0 : 1);
  Line line{level, log_time(now_ns), name, caller_of(message.place), message.text, others};
  std::string short_message;
  if (line.message.size() > kMaxFieldBytes) line.message = short_message = truncated(message.text);
  const std::optional<Fields> fewer = without_excess(others);
  if (fewer) line.fields = *fewer;
  sink_->write(format_ == LogFormat::kJson ? json_line(line) : console_line(line));
}

void Logger::fatal(const LogMessage& message, const Fields& fields) {
  log(LogLevel::kFatal, message, fields);
  if (on_fatal_) on_fatal_();
  std::_Exit(1);
}

Logger& null_logger() {
  static Logger logger(std::make_shared<NullSink>(), LogLevel::kFatal, LogFormat::kJson, system_clock());
  return logger;
}

std::shared_ptr<LogSink> fd_log_sink(int fd) { return std::make_shared<FdSink>(fd); }

}  // namespace etcd::base
