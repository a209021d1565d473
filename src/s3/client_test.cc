// Requests against storages that respond slowly, wrongly or not at all.
#include "s3/client.h"

#include <poll.h>
#include <sys/socket.h>

#include <thread>

#include "rpc/listener.h"
#include "s3/testing/fixture.h"
#include "s3/testing/mock_bucket.h"

namespace etcd::s3::testing {
namespace {

// A server that runs a script for each connection, and keeps the connection open afterwards.
class RawServer {
 public:
  struct Connection {
    int socket;
    int number;  // counts from 0

    // Reads `size` bytes, unless the client goes away.
    std::string read(std::size_t size) const {
      std::string bytes(size, '\0');
      for (std::size_t done = 0; done < size;) {
        pollfd readable{.fd = socket, .events = POLLIN, .revents = 0};
        ::poll(&readable, 1, 60'000);
        const ssize_t got = ::recv(socket, bytes.data() + done, size - done, 0);
        if (got <= 0) return bytes.substr(0, done);
        done += static_cast<std::size_t>(got);
      }
      return bytes;
    }
    void write(const std::string& text) const {
      ::send(socket, text.data(), text.size(), MSG_NOSIGNAL);
    }
  };

  // The script begins after the head of the request.
  explicit RawServer(std::function<void(const Connection&)> script) : script_(std::move(script)) {
    const int buffer_bytes = 64 << 10;
    ::setsockopt(listener_.fd(), SOL_SOCKET, SO_RCVBUF, &buffer_bytes, sizeof buffer_bytes);
    EXPECT_TRUE(listener_.listen());
    loop_.watch(listener_.fd(), EPOLLIN, [this](std::uint32_t) { accept(); });
    thread_ = std::thread([this] { loop_.run(); });
  }
  ~RawServer() {
    loop_.stop();
    thread_.join();
    loop_.unwatch(listener_.fd());
  }
  RawServer(const RawServer&) = delete;
  RawServer& operator=(const RawServer&) = delete;
  std::string url() const { return "http://" + listener_.address(); }

 private:
  void accept() {
    bool out_of_descriptors = false;
    auto accepted = listener_.accept(out_of_descriptors);
    if (!accepted.socket.is_open()) return;
    const Connection connection{accepted.socket.get(), static_cast<int>(sockets_.size())};
    sockets_.push_back(std::move(accepted.socket));
    for (std::string head; !head.ends_with("\r\n\r\n");) {
      const std::string byte = connection.read(1);
      if (byte.empty()) return;
      head += byte;
    }
    script_(connection);
  }

  std::function<void(const Connection&)> script_;
  std::vector<rpc::Descriptor> sockets_;
  rpc::Listener listener_ = *rpc::Listener::bind("127.0.0.1:0");
  rpc::Loop loop_{base::system_clock()};
  std::thread thread_;
};

std::string response_head(std::size_t body_bytes) {
  return "HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: " + std::to_string(body_bytes) +
         "\r\n\r\n";
}

class ClientTest : public Fixture {
 protected:
  ClientTest() { set_keys(); }
  // Lets a second pass on the client's clock.
  void tick() {
    clock_.monotonic_offset_ns += rpc::kSecond;
    std::this_thread::sleep_for(5ms);
  }
};

TEST_F(ClientTest, KeepsItsConnection) {
  serve(MockBucket());
  EXPECT_TRUE(store_->put("x", "y") && store_->put("z", "y"));
  EXPECT_EQ(storage_->request(0).peer->address, storage_->request(1).peer->address);
}

TEST_F(ClientTest, RetriesTransientErrors) {
  serve([this](const rpc::HttpRequest&) {
    return storage_->count() < 3 ? error_response(503, "SlowDown") : ok();
  });
  EXPECT_TRUE(store_->put("x", "y"));
  EXPECT_EQ(storage_->count(), 3u);
}

TEST_F(ClientTest, LimitsRetriesAndDoesNotRetryPermanentErrors) {
  serve([](const rpc::HttpRequest&) { return error_response(500, "InternalError"); });
  EXPECT_EQ(store_->put("x", "y").error().code, Errc::kIo);
  EXPECT_EQ(storage_->count(), 6u);
  serve([](const rpc::HttpRequest&) { return error_response(507, "XMinioStorageFull"); });
  EXPECT_EQ(store_->put("x", "y").error().code, Errc::kNoSpace);
  EXPECT_EQ(storage_->count(), 1u);
}

TEST_F(ClientTest, RetriesADownloadThatStallsAtAnyPoint) {
  limits_.request.min_stall_timeout = 20ms;
  const std::string whole = response_head(10) + "0123456789";
  for (const std::size_t sent : {std::size_t{0}, std::size_t{10}, whole.size() - 5}) {
    const RawServer server([&](const RawServer::Connection& connection) {
      connection.write(connection.number == 0 ? whole.substr(0, sent) : whole);
    });
    open(server.url());
    EXPECT_EQ(store_->get("x").value_or("failed"), "0123456789") << sent;
  }
}

TEST_F(ClientTest, RetriesAnUploadThatStallsAtAnyPoint) {
  limits_.request.min_stall_timeout = 20ms;
  const std::string content(8 << 20, 'x');
  for (const std::size_t taken : {std::size_t{0}, content.size() / 2, content.size()}) {
    const RawServer server([&](const RawServer::Connection& connection) {
      connection.read(connection.number == 0 ? taken : content.size());
      if (connection.number > 0) connection.write(response_head(0));
    });
    open(server.url());
    EXPECT_TRUE(succeeds(store_->put("x", content))) << taken;
  }
}

TEST_F(ClientTest, FinishesTransfersThatAreSlowButMakeProgress) {
  limits_.request = {.min_stall_timeout = 18s, .max_stall_timeout = 20s};
  constexpr std::size_t kSeconds = 50, kBytesPerSecond = 32 << 10;
  const RawServer sender([&](const RawServer::Connection& connection) {
    connection.write(response_head(kSeconds));
    for (std::size_t i = 0; i < kSeconds; ++i, tick()) connection.write("x");
  });
  open(sender.url());
  EXPECT_EQ(store_->get("x").value_or("failed"), std::string(kSeconds, 'x'));
  const RawServer receiver([&](const RawServer::Connection& connection) {
    for (std::size_t i = 0; i < kSeconds; ++i, tick()) connection.read(kBytesPerSecond);
    connection.write(response_head(0));
  });
  open(receiver.url());
  EXPECT_TRUE(succeeds(store_->put("x", std::string(kSeconds * kBytesPerSecond, 'x'))));
}

TEST_F(ClientTest, LearnsThatAStorageIsAlwaysSlow) {
  limits_.request.min_stall_timeout = 10s;
  std::atomic<int> attempts = 0;
  const RawServer server([&](const RawServer::Connection& connection) {
    ++attempts;
    for (int i = 0; i < 40; ++i) tick();
    connection.write(response_head(0));
  });
  open(server.url());
  EXPECT_TRUE(store_->get("x"));
  attempts = 0;
  EXPECT_TRUE(store_->get("x"));
  EXPECT_EQ(attempts, 1);
}

TEST_F(ClientTest, GivesUpOnASilentStorage) {
  limits_.request = {.min_stall_timeout = 10ms, .max_stall_timeout = 40ms};
  const RawServer server([](const RawServer::Connection&) {});
  open(server.url());
  EXPECT_TRUE(fails(store_->put("x", "y"), Errc::kTimeout, "i/o timeout"));
}

TEST_F(ClientTest, SignsWithTheStoragesTimeWhenTheLocalClockIsWrong) {
  serve([](const rpc::HttpRequest& request) {
    const std::int64_t now_ms = base::system_clock().wall_ns() / 1'000'000;
    const std::string sent = request.header("x-amz-date").substr(0, 11);  // up to the hour
    for (const std::int64_t time_ms : {now_ms, now_ms - 60'000}) {
      if (request_time(time_ms).starts_with(sent)) return ok();
    }
    return error_response(403, "RequestTimeTooSkewed");
  });
  clock_.wall_offset_ns = -3 * rpc::kHour;
  EXPECT_TRUE(store_->put("x", "y") && store_->put("x", "y"));
  EXPECT_EQ(storage_->count(), 3u);
  clock_.wall_offset_ns = 0;  // somebody has set the clock
  EXPECT_TRUE(store_->put("x", "y"));
  EXPECT_EQ(storage_->count(), 5u);
}

TEST_F(ClientTest, UsesNewCredentialsAtOnce) {
  serve([](const rpc::HttpRequest& request) {
    const bool is_new =
        request.header("authorization").find("Credential=NEW/") != std::string::npos;
    return is_new ? ok() : error_response(403, "InvalidAccessKeyId");
  });
  EXPECT_EQ(store_->put("x", "y").error().code, Errc::kPermissionDenied);
  EXPECT_EQ(storage_->count(), 1u);
  variables_["AWS_ACCESS_KEY_ID"] = "NEW";
  EXPECT_TRUE(store_->put("x", "y"));
}

TEST_F(ClientTest, UsesAVirtualHostIfTheTargetOrTheStorageSaysSo) {
  const RecordingServer server([bucket = MockBucket()](const rpc::HttpRequest& request) mutable {
    if (request.host.starts_with("bucket.")) return bucket(request);
    return error_response(403, "SecondLevelDomainForbidden");
  });
  const std::string host = "storage.test:" + server.port();
  open("http://" + host, "&addressing=virtual");
  EXPECT_TRUE(succeeds(store_->put("x", "y")));
  EXPECT_EQ(server.last().host + server.last().path, "bucket." + host + "/etcd/x");
  open("http://" + host);
  EXPECT_TRUE(store_->get("x") && store_->get("x"));
  EXPECT_EQ(server.count(), 4u);
  open("http://" + host, "&addressing=path");
  EXPECT_TRUE(fails(store_->get("x"), Errc::kInvalid, "write addressing=virtual"));
}

TEST_F(ClientTest, RejectsTruncatedAndMalformedResponses) {
  limits_.request.max_retries = 0;
  const std::string head = response_head(100);
  for (const std::string& text : std::vector<std::string>{
           "", head.substr(0, 20), head, head + "half", "SSH-2.0-x\r\n\r\n",
           "HTTP/1.1 200 OK\r\nTransfer-Encoding: chunked\r\n\r\nffffffffffffffffff\r\nx"}) {
    const RawServer server([&](const RawServer::Connection& connection) {
      connection.write(text);
      ::shutdown(connection.socket, SHUT_WR);
    });
    open(server.url());
    EXPECT_TRUE(fails(store_->get("x"), Errc::kIo, "get s3://bucket/etcd/x: 127.0.0.1:")) << text;
  }
}

TEST_F(ClientTest, RejectsObjectsThatAreTooLarge) {
  limits_.request.max_object_bytes = 1000;
  serve([](const rpc::HttpRequest&) { return ok(std::string(1 << 20, 'x')); });
  EXPECT_EQ(store_->get("x").error().code, Errc::kUnsupported);
}

TEST_F(ClientTest, StopsCallsInFlightAndLaterOnes) {
  const RawServer server([this](const RawServer::Connection&) { store_->stop(); });
  open(server.url());
  EXPECT_EQ(store_->put("x", "y").error().code, Errc::kStopped);
  EXPECT_EQ(store_->get("x").error().code, Errc::kStopped);
}

TEST_F(ClientTest, StopsDuringABackoff) {
  limits_.request.first_backoff = 1h;
  const RawServer server([this](const RawServer::Connection& connection) {
    ::shutdown(connection.socket, SHUT_WR);
    connection.read(1);  // returns when the client has closed the connection
    store_->stop();
  });
  open(server.url());
  EXPECT_EQ(store_->get("x").error().code, Errc::kStopped);
}

TEST_F(ClientTest, TrustsTheCaBundleOrElseTheSystemsCas) {
  tls::testing::Authority ca(folder_), other(folder_, "other");
  const auto pair = ca.issue("server", {.names = {"DNS:*.storage.test"}});
  tls::Settings settings;
  settings.cert_file = pair.cert_file;
  settings.key_file = pair.key_file;
  const RecordingServer server(
      MockBucket(),
      std::make_shared<const rpc::TlsListen>(rpc::TlsListen{
          .context = *tls::Context::open(tls::Role::kServer, settings, {}, base::system_clock(),
                                         base::null_logger())}));
  limits_.request.max_retries = 0;
  const auto put = [&](const std::string& system_cas) {
    ::setenv("SSL_CERT_FILE", system_cas.c_str(), 1);
    open("https://storage.test:" + server.port(), "&addressing=virtual");
    const Status outcome = store_->put("x", "y");
    ::unsetenv("SSL_CERT_FILE");
    return outcome;
  };
  const std::string untrusted = "certificate signed by unknown authority";
  EXPECT_TRUE(succeeds(put(ca.ca_file())));
  EXPECT_TRUE(fails(put(other.ca_file()), Errc::kIo, untrusted));
  write("config", "[default]\nca_bundle = " + ca.ca_file());
  EXPECT_TRUE(succeeds(put(other.ca_file())));
  variables_["AWS_CA_BUNDLE"] = other.ca_file();
  EXPECT_TRUE(fails(put(ca.ca_file()), Errc::kIo, untrusted));
  variables_["AWS_CA_BUNDLE"] = folder_.path("missing");
  EXPECT_TRUE(fails(S3Store::open(*parse_target("s3://b?endpoint=https://a.test"), dependencies_),
                    Errc::kInvalid, "AWS_CA_BUNDLE"));
}

}  // namespace
}  // namespace etcd::s3::testing
