#include "config/flag_reference.h"

#include <set>
#include <string_view>

#include "config/flags.h"

namespace etcd::config {

namespace {

constexpr std::string_view kHead =
    "| flag | in the file | default | meaning |\n|---|---|---|---|\n";

// A '|' would end the cell.
std::string cell(std::string_view text) {
  std::string out;
  for (const char c : text) out.append(c == '|' ? "\\|" : std::string(1, c));
  return out;
}

std::string code(std::string_view text) {
  return text.empty() ? "" : "`" + cell(text) + "`";
}

std::string default_of(const Flag& flag) {
  return flag.name == "data-dir" ? "`NAME.etcd`" : code(print_value(flag.value));
}

std::string name_in_file(const Flag& flag) {
  if (flag.file_key == "-") return "not there";
  return flag.file_key.empty() ? "the same" : code(flag.file_key);
}

std::string meaning(const Flag& flag) {
  std::string out = cell(flag.help);
  if (flag.support == Support::kNoEffect) out.append(" Has no effect.");
  return out;
}

std::string row(const Flag& flag, std::string_view name) {
  std::string out = "| " + std::string(name);
  for (const std::string& text : {name_in_file(flag), default_of(flag), meaning(flag)}) {
    out.append(text.empty() ? " |" : " | ").append(text);
  }
  return out + " |\n";
}

}  // namespace

std::string flag_reference() {
  Config defaults;
  std::set<std::string_view> flags;
  std::string out;
  std::string_view section;
  const auto begin_section = [&](const Flag& flag) {
    if (flag.section == section) return;
    section = flag.section;
    out.append(out.empty() ? "" : "\n").append("### ").append(section).append("\n\n").append(kHead);
  };
  for (const Flag& flag : flag_table(defaults)) {
    flags.insert(flag.name);
    if (flag.help.empty()) continue;
    begin_section(flag);
    out.append(row(flag, "`--" + std::string(flag.name) + "`"));
  }
  section = "Settings that only the file has";
  out.append("\n### ").append(section).append("\n\n").append(kHead);
  for (const Flag& flag : file_table(defaults)) {
    if (flags.count(flag.name) == 0) out.append(row(flag, "no flag"));
  }
  return out;
}

}  // namespace etcd::config
