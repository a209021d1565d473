// A program that has nothing of etcd++ but its installed package: writes, reads, watches and locks
// at the endpoint that it is given.
#include <etcdpp/client/claim.h>
#include <etcdpp/client/client.h>
#include <etcdpp/client/watch.h>

#include <iostream>

namespace client = etcd::client;

namespace {

template <typename T>
void expect(const client::Result<T>& result, const char* what) {
  if (result) return;
  std::cerr << what << ": " << result.error().text() << "\n";
  std::exit(1);
}

}  // namespace

int main(int, char** argv) {
  client::EventLoop loop;
  client::Options options;
  options.endpoints = {argv[1]};
  const auto opened = client::Client::open(loop, options);
  expect(opened, "open");
  client::Client& etcd = **opened;

  std::string seen;
  client::WatchCreateRequest request;
  request.key = "greeting";
  request.start_revision = 1;
  const client::Watch watch(etcd, request,
                            {.on_response = [&seen](const client::WatchResponse& response) {
                              for (const client::Event& event : response.events)
                                seen += event.kv.value;
                            }});
  expect(etcd.put("greeting", "hello"), "put");
  const auto kv = etcd.get("greeting");
  expect(kv, "get");
  client::Claim claim(etcd, "lock", "me", std::chrono::seconds(10));
  expect(claim.acquire(), "lock");
  claim.release();
  loop.run_until([&seen] { return !seen.empty(); });
  std::cout << (*kv)->value << " " << seen << "\n";
}
