#include "s3/aws_config.h"

#include <algorithm>
#include <utility>

#include "base/go_text.h"
#include "base/url.h"
#include "base/whole_file.h"

namespace etcd::s3 {

namespace {

constexpr std::uint64_t kMaxConfigBytes = 1 << 20;

// `line` begins with '['.
std::string section_name(std::string_view line) {
  constexpr std::string_view kProfile = "profile ";
  const std::string_view name = base::trimmed(line.substr(1, line.find(']') - 1));
  return std::string(name.starts_with(kProfile) ? base::trimmed(name.substr(kProfile.size()))
                                                : name);
}

}  // namespace

ConfigSections parse_config(std::string_view text) {
  ConfigSections sections;
  ConfigSection* section = nullptr;
  std::string parent;  // the key above, if it has no value and so may have nested settings
  std::size_t parent_indent = 0;
  for (const std::string_view raw : base::split(text, '\n')) {
    const std::string_view line = base::trimmed(raw);
    if (line.starts_with('[')) {
      section = &sections[section_name(line)];
      parent.clear();
      continue;
    }
    const std::size_t equals = line.find('=');
    if (section == nullptr || equals == line.npos || line[0] == '#' || line[0] == ';') continue;
    const std::string key = base::lower_case(base::trimmed(line.substr(0, equals)));
    const std::string_view value = base::trimmed(line.substr(equals + 1));
    const std::size_t indent = raw.find_first_not_of(" \t");
    if (!parent.empty() && indent > parent_indent) {
      (*section)[parent + "." + key] = value;
      continue;
    }
    (*section)[key] = value;
    parent = value.empty() ? key : "";
    parent_indent = indent;
  }
  return sections;
}

std::string read_variable(const Environment& environment, const std::string& name) {
  const char* const value = environment.variable(name.c_str());
  return value == nullptr ? "" : std::string(base::trimmed(value));
}

std::string AwsConfig::File::value(const std::string& section, const std::string& key) const {
  const auto settings = sections.find(section);
  if (settings == sections.end()) return "";
  const auto found = settings->second.find(key);
  return found == settings->second.end() ? "" : found->second;
}

AwsConfig::AwsConfig(const Environment& environment) : environment_(environment) {
  const std::string home = variable("HOME");
  for (const auto& [name, in_home] : {std::pair("AWS_SHARED_CREDENTIALS_FILE", ".aws/credentials"),
                                      std::pair("AWS_CONFIG_FILE", ".aws/config")}) {
    std::string path = variable(name);
    if (path.empty() && !home.empty()) path = base::join_path(home, in_home);
    const auto text = base::read_whole_file(environment.files, path, kMaxConfigBytes);
    files_.push_back({std::move(path), parse_config(text.value_or(""))});
  }
}

std::string AwsConfig::profile() const {
  const std::string name = variable("AWS_PROFILE");
  return name.empty() ? "default" : name;
}

bool AwsConfig::has_section(const std::string& section) const {
  return std::ranges::any_of(files_,
                             [&](const File& file) { return file.sections.contains(section); });
}

std::string AwsConfig::value(const std::string& section, const std::string& key) const {
  for (const File& file : files_) {
    if (std::string found = file.value(section, key); !found.empty()) return found;
  }
  return "";
}

std::string AwsConfig::setting(const std::string& name, const std::string& key) const {
  const std::string found = variable(name);
  return found.empty() ? value(profile(), key) : found;
}

std::string AwsConfig::region() const {
  const std::string found = variable("AWS_REGION");
  return found.empty() ? setting("AWS_DEFAULT_REGION", "region") : found;
}

std::string AwsConfig::endpoint_url(const std::string& service) const {
  const std::string ignore =
      setting("AWS_IGNORE_CONFIGURED_ENDPOINT_URLS", "ignore_configured_endpoint_urls");
  if (base::lower_case(ignore) == "true") return "";
  const std::string services = "services " + value(profile(), "services");
  for (const std::string& url :
       {variable("AWS_ENDPOINT_URL_" + service), variable("AWS_ENDPOINT_URL"),
        value(services, base::lower_case(service) + ".endpoint_url")}) {
    if (!url.empty()) return url;
  }
  return value(profile(), "endpoint_url");
}

}  // namespace etcd::s3
