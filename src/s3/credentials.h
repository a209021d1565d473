// Credentials, and the search for their source in the variables and files that AWS's tools read.
// Nothing here makes a request or starts a program: credential_provider.h does that.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/result.h"
#include "s3/dependencies.h"
#include "s3/endpoint.h"
#include "s3/target.h"

namespace etcd::s3 {

struct Credentials {
  std::string access_key = {};
  std::string secret_key = {};
  std::string session_token = {};                  // Only temporary credentials have one.
  std::optional<std::int64_t> expiration_ms = {};  // It counts from 1970.
  std::string source = {};                         // Messages name this origin.

  friend bool operator==(const Credentials&, const Credentials&) = default;
};

// An IAM role that STS is asked for.
struct Role {
  Endpoint sts = {};
  std::string region = {};  // Requests to STS are signed for this region.
  std::string arn = {};
  std::string session_name = {};
  std::string external_id = {};       // It may be empty.
  std::string duration_seconds = {};  // It may be empty.

  friend bool operator==(const Role&, const Role&) = default;
};

// A token that STS exchanges for a role, as Kubernetes' service accounts have it (IRSA).
struct WebIdentity {
  Role role;
  std::string token_file;

  friend bool operator==(const WebIdentity&, const WebIdentity&) = default;
};

struct CredentialProcess {
  std::string command;

  friend bool operator==(const CredentialProcess&, const CredentialProcess&) = default;
};

// The agent of ECS or of EKS Pod Identity.
struct ContainerAgent {
  Endpoint endpoint;
  std::string token_file;  // It takes precedence over `token`. Both may be empty.
  std::string token;

  friend bool operator==(const ContainerAgent&, const ContainerAgent&) = default;
};

struct InstanceMetadata {
  Endpoint endpoint;

  friend bool operator==(const InstanceMetadata&, const InstanceMetadata&) = default;
};

struct CredentialSource {
  using Origin =
      std::variant<Credentials, WebIdentity, CredentialProcess, ContainerAgent, InstanceMetadata>;

  Origin origin;
  std::vector<Role> roles = {};  // Each is assumed with the credentials of the step before it.

  friend bool operator==(const CredentialSource&, const CredentialSource&) = default;
};

// Returns the first of these sources that is configured: keys in variables, the profile, a web
// identity in variables, a container's agent and, only if the target allows it, the instance
// metadata service. `target` must be complete. Errors: kPermissionDenied if there is none, kInvalid
// if it is misconfigured.
Result<CredentialSource> find_credential_source(const Target& target,
                                                const Environment& environment);

// Errors: kInvalid if a key is missing, or if a header cannot carry one of the parts.
Result<Credentials> validated(Credentials credentials);

}  // namespace etcd::s3
