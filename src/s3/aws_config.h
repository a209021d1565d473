// AwsConfig: the settings that AWS's own tools read, from environment variables and from the
// profiles in ~/.aws/credentials and ~/.aws/config (or AWS_SHARED_CREDENTIALS_FILE and
// AWS_CONFIG_FILE). It is a snapshot of the files. A missing or unreadable file counts as empty.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "s3/dependencies.h"

namespace etcd::s3 {

// A setting that is indented below "s3 =" has the key "s3.name".
using ConfigSection = std::map<std::string, std::string>;
// The key of [NAME] and of [profile NAME] is "NAME". The key of [services NAME] is "services NAME".
using ConfigSections = std::map<std::string, ConfigSection>;

// Skips the lines that it does not understand.
ConfigSections parse_config(std::string_view text);

// Returns the variable without surrounding white space; it is empty if the variable is not set.
std::string read_variable(const Environment& environment, const std::string& name);

// All getters return an empty string for a setting that is missing.
class AwsConfig {
 public:
  struct File {
    std::string path;
    ConfigSections sections;

    std::string value(const std::string& section, const std::string& key) const;
  };

  // `environment` must outlive it.
  explicit AwsConfig(const Environment& environment);

  // The credentials file, then the config file.
  const std::vector<File>& files() const { return files_; }
  // AWS_PROFILE, or "default".
  std::string profile() const;
  bool has_section(const std::string& section) const;
  std::string value(const std::string& section, const std::string& key) const;

  std::string variable(const std::string& name) const { return read_variable(environment_, name); }
  // Returns the variable `name` if it is set, else `key` of the profile.
  std::string setting(const std::string& name, const std::string& key) const;
  std::string region() const;
  // Returns the configured URL of the service "S3" or "STS".
  std::string endpoint_url(const std::string& service) const;

 private:
  const Environment& environment_;
  std::vector<File> files_;
};

}  // namespace etcd::s3
