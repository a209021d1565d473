// Makes a TLS context from a client's options, for connections that do not go through Client.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "client/client.h"
#include "client/endpoint.h"
#include "tls/context.h"

namespace etcd::client {

// Whether a client with these files uses TLS if this is its first endpoint.
bool wants_tls(const Endpoint& first, const TlsFiles& files);
// Whether the user has chosen TLS with the `given` endpoints and these files, and a connection to
// `url` would lack it. That never holds for one of the given endpoints.
bool would_drop_tls(const std::vector<std::string>& given, const TlsFiles& files,
                    const std::string& url);
// Errors: kInvalidArgument with etcd's text if the files can't be used.
Result<std::shared_ptr<tls::Context>> open_tls(const TlsFiles& files);

}  // namespace etcd::client
