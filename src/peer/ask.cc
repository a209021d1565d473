// The part of the network that asks other members something and waits for the whole answer.
#include <utility>

#include "peer/network.h"
#include "rpc/http_text.h"

namespace etcd::peer {

namespace {

constexpr std::size_t kMaxAnswerBytes = 16 * 1024 * 1024;

// What a kept connection is good for. Whose certificate the other side has shown follows from it, too.
std::string place_of(const base::Url& url) { return url.scheme + "://" + url.address(); }

// One request to several URLs in turn. Held by the network until it is done.
class Asking : public std::enable_shared_from_this<Asking> {
 public:
  Asking(Network& network, std::vector<std::string> urls, rpc::HttpFields fields, std::string method, std::string target, std::string body,
         std::int64_t limit_ns, std::function<void(Result<Answer>)> done)
      : network_(network),
        urls_(std::move(urls)),
        fields_(std::move(fields)),
        method_(std::move(method)),
        target_(std::move(target)),
        body_(std::move(body)),
        limit_ns_(limit_ns),
        done_(std::move(done)) {}

  void ask_next(Error last) {
    if (next_ == urls_.size()) return finish(fail(std::move(last)));
    const auto url = base::Url::parse(rpc::trimmed(urls_[next_++]));
    if (!url) return ask_next(url.error());
    ask_one(*url, network_.idle().take(place_of(*url)));
  }

 private:
  // `kept`: a connection that another request has left, or none.
  void ask_one(const base::Url& url, std::unique_ptr<rpc::Channel> kept) {
    const bool is_kept = kept != nullptr;
    answer_.was_connected = is_kept;
    rpc::ClientRequest request{.method = method_, .target = target_, .fields = fields_, .body = base::Rope(body_), .connection = std::move(kept)};
    rpc::ClientEvents events =
        rpc::fetch(answer_, kMaxAnswerBytes, [this, url, is_kept](Status outcome) {
          const auto keep = shared_from_this();
          // The other side may have closed it while the request was on its way: that says nothing
          // of the member.
          const bool was_closed =
              is_kept && answer_.status == 0 && !outcome && outcome.error().code == Errc::kIo;
          was_closed ? ask_one(url, nullptr) : ended(std::move(outcome));
        });
    events.on_idle = [this, url](std::unique_ptr<rpc::Channel> left) {
      pass_on(place_of(url), std::move(left));
    };
    stop_waiting();
    if (!is_kept) wait_for_connection(url);
    call_ = std::make_unique<Call>(network_, url, std::move(request), rpc::ClientLimits{.connect_ns = network_.dial_ns(), .total_ns = limit_ns_},
                                   std::move(events));
  }

  // A firewall may drop new connections, and pass those that exist.
  void wait_for_connection(const base::Url& url) {
    waiting_ = network_.dialling().emplace(place_of(url),
                                           [this, url](std::unique_ptr<rpc::Channel>& left) {
                                             if (call_->has_reached_host()) return false;
                                             ask_one(url, std::move(left));
                                             return true;
                                           });
  }
  void stop_waiting() {
    if (waiting_) network_.dialling().erase(*std::exchange(waiting_, std::nullopt));
  }
  void pass_on(const std::string& place, std::unique_ptr<rpc::Channel> left) {
    stop_waiting();
    for (auto [one, end] = network_.dialling().equal_range(place); one != end; ++one) {
      const Network::Taker take = one->second;  // It removes itself.
      if (take(left)) return;
    }
    network_.idle().put(place, std::move(left));
  }

  void ended(Status outcome) {
    if (!outcome && outcome.error().code == Errc::kUnsupported)
      return finish(fail(Errc::kInvalid, outcome.error().detail));
    if (!outcome) return ask_next(outcome.error());
    finish(std::move(answer_));
  }
  void finish(Result<Answer> result) {
    auto done = std::exchange(done_, nullptr);
    stop_waiting();
    call_.reset();
    network_.release(shared_from_this());
    done(std::move(result));
  }

  Network& network_;
  std::vector<std::string> urls_;
  rpc::HttpFields fields_;
  std::string method_, target_, body_;
  std::int64_t limit_ns_;
  std::function<void(Result<Answer>)> done_;
  std::size_t next_ = 0;
  Answer answer_;
  std::unique_ptr<Call> call_;
  std::optional<std::multimap<std::string, Network::Taker>::iterator> waiting_;
};

}  // namespace

void ask(Network& network, std::vector<std::string> urls, const rpc::HttpFields& fields, std::string method, std::string target, std::string body,
         std::int64_t limit_ns, std::function<void(Result<Answer>)> done) {
  const auto asking = std::make_shared<Asking>(network, std::move(urls), fields, std::move(method), std::move(target), std::move(body), limit_ns, std::move(done));
  network.hold(asking);
  asking->ask_next({Errc::kNotExist, "no URLs"});
}

}  // namespace etcd::peer
