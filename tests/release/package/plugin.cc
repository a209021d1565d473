// A shared library that contains the client library.
#include <etcdpp/client/shared_client.h>

extern "C" bool put_through_plugin(const char* endpoint) {
  const auto etcd = etcd::client::SharedClient::open({.endpoints = {endpoint}});
  return etcd && etcd->put("plugin", "loaded").get();
}
