// Decides whether a command may connect to a URL that a member advertises.
#pragma once

#include <optional>
#include <string>

#include "client/tls_context.h"
#include "ctl/session.h"

namespace etcd::ctl {

// Returns the reason if the URL must not be used. A user who chose TLS does not expect a password
// or token to travel without it.
inline std::optional<std::string> reason_to_skip(const Session& session, const std::string& url) {
  if (!client::would_drop_tls(session.endpoints(), session.tls_files(), url)) return std::nullopt;
  return "not asked, because --endpoints uses TLS and " + url + " does not";
}

}  // namespace etcd::ctl
