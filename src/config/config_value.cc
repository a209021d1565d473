#include "config/config_value.h"

#include <yaml-cpp/yaml.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <optional>

#include "base/go_text.h"
#include "base/log.h"

namespace etcd::config {

namespace {

// The words that YAML 1.1 takes for booleans.
std::optional<bool> yaml_bool(std::string_view text) {
  for (const std::string_view yes :
       {"y", "Y", "yes", "Yes", "YES", "true", "True", "TRUE", "on", "On", "ON"}) {
    if (text == yes) return true;
  }
  for (const std::string_view no :
       {"n", "N", "no", "No", "NO", "false", "False", "FALSE", "off", "Off", "OFF"}) {
    if (text == no) return false;
  }
  return std::nullopt;
}

bool looks_like_number(std::string_view text) {
  if (base::parse_int(text).fault != base::NumberFault::kSyntax) return true;
  const std::string copy(text);
  char* end = nullptr;
  if (copy.find_first_of("0123456789") == std::string::npos ||
      copy.find_first_not_of("+-.0123456789eE_") != std::string::npos) {
    return false;
  }
  const double value = std::strtod(copy.c_str(), &end);
  return end == copy.c_str() + copy.size() && std::isfinite(value);
}

// "8.5e+09", as templates write large numbers, is 8500000000; nothing if it is not whole.
std::optional<std::string> without_exponent(const std::string& text) {
  constexpr double kExponentInJson = 1e21;  // from there on Go's encoding/json has one
  const double value = std::strtod(text.c_str(), nullptr);
  if (value != std::floor(value) || std::abs(value) >= kExponentInJson) return std::nullopt;
  char digits[32];
  std::snprintf(digits, sizeof digits, "%.0f", value);
  return digits;
}

// YAML 1.1 allows a plus sign, -0, and underscores everywhere but at the beginning.
std::string whole_number(const std::string& text) {
  std::string number(base::trimmed(text));
  if (!number.starts_with('_')) std::erase(number, '_');
  const auto parsed = base::parse_int(number);
  if (!parsed.fault) return std::to_string(parsed.value);
  if (parsed.fault != base::NumberFault::kSyntax || !looks_like_number(number)) return number;
  return without_exponent(number).value_or(number);
}

bool is_decimal(std::string_view text) {
  return text.find_first_not_of("0123456789") == text.npos;
}

// Numbers of a unit of time may be written as durations: 100ms.
std::string in_unit_of(std::string_view setting, const std::string& text) {
  using namespace std::chrono_literals;
  const Duration unit = setting == "heartbeat-interval" || setting == "election-timeout"
                            ? Duration(1ms)
                        : setting == "auth-token-ttl" ? Duration(1s)
                                                      : Duration(0);
  const auto duration = base::parse_duration(text);
  if (unit == Duration(0) || !duration || *duration % unit != Duration(0)) return text;
  return std::to_string(*duration / unit);
}

// {maxsize: 100, compress: true}, of which --log-rotation-config-json is the text.
std::string json_object(const YAML::Node& map) {
  std::string json;
  for (const auto& item : map) {
    const std::string& text = item.second.Scalar();
    const std::optional<bool> truth = yaml_bool(text);
    json += (json.empty() ? "{" : ",") + base::json_string(item.first.Scalar()) + ":";
    json += truth                     ? (*truth ? "true" : "false")
            : looks_like_number(text) ? text
                                      : base::json_string(text);
  }
  return json.empty() ? "{}" : json + "}";
}

class Reader {
 public:
  Reader(const std::string& file, const Flag& flag, const YAML::Node& node)
      : file_(file), flag_(flag), node_(node) {}

  Status read() const { return std::visit(*this, flag_.value); }

  Status operator()(std::string* at) const {
    const bool is_list = flag_.name == "initial-cluster" || flag_.name == "auth-token";
    if (flag_.name == "log-rotation-config-json" && node_.IsMap()) {
      *at = json_object(node_);
    } else if (is_list) {
      TRY_ASSIGN(const Texts parts, this->parts());
      *at = base::join(parts, ",");
    } else {
      TRY_ASSIGN(*at, text());
      // Its text is a number or a duration. Digits stay as they are: 012 is not octal.
      if (flag_.name == "auto-compaction-retention" && !is_decimal(*at)) *at = whole_number(*at);
    }
    return {};
  }
  Status operator()(bool* at) const {
    TRY_ASSIGN(const std::string text, this->text());
    if (text.empty()) return {};
    const auto in_yaml = yaml_bool(text);
    const auto value = in_yaml ? in_yaml : base::parse_bool(text);
    if (!value) return refuse(base::go_quote(text) + " is neither true nor false");
    *at = *value;
    return {};
  }
  Status operator()(std::int64_t* at) const {
    return read_number([](const std::string& text) { return base::parse_int(text); }, at);
  }
  Status operator()(std::uint64_t* at) const {
    return read_number([](const std::string& text) { return base::parse_uint(text); }, at);
  }
  Status operator()(std::uint32_t* at) const {
    std::uint64_t wide = 0;
    TRY(read_number([](const std::string& text) { return base::parse_uint(text, UINT32_MAX); },
                    &wide));
    *at = static_cast<std::uint32_t>(wide);
    return {};
  }
  Status operator()(base::ByteSize size) const {
    TRY_ASSIGN(const std::string text, this->text());
    if (text.empty()) return {};
    const auto bytes = base::parse_byte_size(whole_number(text));
    if (!bytes) return refuse(base::go_quote(text) + ": " + bytes.error().detail);
    *size.at = *bytes;
    return {};
  }
  // A number counts nanoseconds, as in etcd.
  Status operator()(Duration* at) const {
    TRY_ASSIGN(const std::string text, this->text());
    if (text.empty()) return {};
    const auto number = base::parse_int(whole_number(text));
    const auto duration =
        number.fault ? base::parse_duration(base::trimmed(text)) : Duration(number.value);
    if (!duration) {
      return refuse(base::go_quote(text) +
                    " is neither a duration such as 10s nor a number of nanoseconds");
    }
    *at = *duration;
    return {};
  }
  Status operator()(Urls* at) const {
    TRY_ASSIGN(const Texts parts, this->parts());
    if (parts.empty()) return {};
    auto urls = base::parse_member_urls(base::join(parts, ","));
    if (!urls) {
      return refuse("unexpected error setting up " + std::string(flag_.name) + ": " +
                    urls.error().detail);
    }
    *at = std::move(*urls);
    return {};
  }
  Status operator()(std::set<std::string>* at) const {
    TRY_ASSIGN(const Texts parts, this->parts());
    if (!parts.empty() || flag_.name != "host-whitelist") *at = {parts.begin(), parts.end()};
    return {};
  }
  Status operator()(Texts* at) const {
    TRY_ASSIGN(*at, parts());
    return {};
  }
  Status operator()(FeatureGates* at) const {
    TRY_ASSIGN(const Texts parts, this->parts());
    return in_place(at->set(base::join(parts, ",")));
  }
  Status operator()(const Choice& choice) const {
    if (!choice.is_checked_in_file) return (*this)(choice.at);
    TRY_ASSIGN(const std::string text, this->text());
    if (text.empty() || set_value(choice, text)) return {};
    return refuse(base::go_quote(text) + " is not one of " + list_choices(choice));
  }
  Status operator()(const ChoiceList& choice) const { return (*this)(choice.at); }
  Status operator()(const OriginSet& origins) const {
    TRY_ASSIGN(const Texts parts, this->parts());
    if (parts.empty()) return {};
    origins.at->clear();
    return in_place(set_value(flag_.value, base::join(parts, ",")));
  }
  Status operator()(Ignored) const { return {}; }

 private:
  tl::unexpected<Error> refuse(const std::string& why) const {
    return refuse_value(file_, node_, std::string(key_of(flag_)), why);
  }
  Status in_place(const Status& status) const {
    return status ? status : refuse(status.error().detail);
  }

  // Of a single value, which may stand in a list of its own.
  Result<std::string> text() const {
    if (node_.IsScalar()) return node_.Scalar();
    if (node_.IsSequence() && node_.size() == 1 && node_[0].IsScalar()) return node_[0].Scalar();
    return refuse(node_.IsMap() ? "is a map, but must be one value"
                                : "is a list, but must be one value");
  }

  // Of a list, which may also be written as one text with commas, or, where it has "name=value", as
  // a map or a list of maps with one entry each.
  Result<Texts> parts() const {
    Texts parts;
    if (node_.IsMap()) {
      if (!has_pairs()) return refuse("is a map, but must be a list");
      TRY(add_map(node_, parts));
    } else if (node_.IsSequence()) {
      TRY(add_items("", node_, parts));
    } else if (!node_.Scalar().empty()) {
      for (const std::string_view part : base::split(node_.Scalar(), ',')) {
        parts.emplace_back(base::trimmed(part));
      }
    }
    return parts;
  }
  bool has_pairs() const {
    return flag_.name == "initial-cluster" || flag_.name == "feature-gates";
  }
  Status add_map(const YAML::Node& map, Texts& parts) const {
    for (const auto& item : map) TRY(add_pairs(item.first.Scalar() + "=", item.second, parts));
    return {};
  }
  Status add_pairs(const std::string& name, const YAML::Node& value, Texts& parts) const {
    if (value.IsSequence()) return add_items(name, value, parts);
    if (kind_of(value) == YamlKind::kNull || value.IsMap()) return refuse(name + " has no value");
    parts.push_back(name + (kind_of(value) == YamlKind::kBool
                                ? (*yaml_bool(value.Scalar()) ? "true" : "false")
                                : value.Scalar()));
    return {};
  }
  Status add_items(const std::string& name, const YAML::Node& list, Texts& parts) const {
    for (const YAML::Node& item : list) {
      if (kind_of(item) == YamlKind::kNull) continue;
      if (item.IsScalar()) {
        parts.push_back(name + item.Scalar());
      } else if (item.IsMap() && item.size() == 1 && name.empty() && has_pairs()) {
        TRY(add_map(item, parts));
      } else {
        return refuse("has a list item that is not a text");
      }
    }
    return {};
  }

  template <typename Parse, typename Integer>
  Status read_number(Parse parse, Integer* at) const {
    TRY_ASSIGN(const std::string text, this->text());
    if (text.empty()) return {};
    const auto number = parse(whole_number(in_unit_of(flag_.name, text)));
    if (number.fault == base::NumberFault::kRange) return refuse(text + " is too large");
    if (number.fault) {
      return refuse(base::go_quote(text) + " is not a whole number" +
                    (std::is_signed_v<Integer> ? "" : " from 0 on") +
                    advice_for_size(flag_.name, text));
    }
    *at = number.value;
    return {};
  }

  const std::string& file_;
  const Flag& flag_;
  const YAML::Node& node_;
};

}  // namespace

YamlKind kind_of(const YAML::Node& node) {
  if (!node.IsDefined() || node.IsNull()) return YamlKind::kNull;
  if (node.IsSequence()) return YamlKind::kList;
  if (node.IsMap()) return YamlKind::kMap;
  const std::string& text = node.Scalar();
  if (node.Tag() != "?" && !node.Tag().empty()) return YamlKind::kString;
  if (text == "~" || text == "null" || text == "Null" || text == "NULL" || text.empty()) {
    return YamlKind::kNull;
  }
  if (yaml_bool(text)) return YamlKind::kBool;
  return looks_like_number(text) ? YamlKind::kNumber : YamlKind::kString;
}

std::string_view name_of(YamlKind kind) {
  constexpr std::string_view kNames[] = {"null", "bool", "number", "string", "array", "object"};
  return kNames[static_cast<std::size_t>(kind)];
}

std::string_view key_of(const Flag& flag) {
  return flag.file_key.empty() ? flag.name : flag.file_key;
}

tl::unexpected<Error> refuse_value(const std::string& file, const YAML::Node& node, std::string key,
                                   const std::string& why) {
  std::ranges::replace(key, '/', '.');
  return fail(Errc::kInvalid,
              file + ": line " + std::to_string(node.Mark().line + 1) + ": " + key + ": " + why);
}

Status read_value(const std::string& file, const Flag& flag, const YAML::Node& node) {
  return Reader(file, flag, node).read();
}

}  // namespace etcd::config
