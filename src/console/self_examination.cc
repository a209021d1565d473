#include "console/self_examination.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "base/check.h"
#include "base/go_text.h"
#include "client/encoding.h"
#include "doctor/readings.h"
#include "doctor/report.h"

namespace etcd::console {

namespace {

class SelfExamination : public std::enable_shared_from_this<SelfExamination> {
 public:
  SelfExamination(Host& host, const rpc::HttpRequest& request, rpc::LocalClient local,
                  Host::OnPage done)
      : host_(host), local_(std::move(local)), done_(std::move(done)) {
    request_.method = "GET";
    request_.peer = request.peer;
    if (const std::string login = request.header("authorization"); !login.empty())
      request_.headers.add("authorization", login);
  }

  void start() {
    call(client::MemberListRequest{}, list_);
    read(first_);
    end_step();
  }

 private:
  struct Round {
    client::StatusResponse status;
    std::string metrics;
    std::string clients;

    doctor::Reading reading() const {
      return {.status = status, .metrics = doctor::MetricsPage::parse(metrics)};
    }
  };

  template <typename Request>
  void call(const Request& message, typename Request::Response& response) {
    ++awaited_;
    rpc::HttpRequest request = request_;
    request.body = base::SharedBytes(client::encode(message));
    auto on_end = [this, &response](const rpc::GrpcStatus& status, const base::Rope& bytes) {
      if (status.ok()) CHECK(client::decode(bytes.flatten(), response));
      if (!status.ok()) call_error_ = status.message;
      end_step();
    };
    works_.push_back(host_.call(Request::kMethod.path, request, local_, std::move(on_end)));
  }

  // The host may answer on another thread, and after the browser has left.
  void read_page(const Page& page, std::string& body) {
    ++awaited_;
    auto on_page = [weak = weak_from_this(), local = local_, &body](rpc::HttpResponse response) {
      local.post([weak, &body, response = std::move(response)] {
        if (const auto self = weak.lock()) self->take_page(response, body);
      });
    };
    works_.push_back(host_.read_page(page, request_, std::move(on_page)));
  }

  void take_page(const rpc::HttpResponse& response, std::string& body) {
    (response.status == 200 ? body : pages_error_) = response.body.flatten();
    end_step();
  }

  void read(Round& round) {
    call(client::StatusRequest{.wants_etcdpp_version = true}, round.status);
    read_page({"/metrics"}, round.metrics);
    read_page({"/debug/clients"}, round.clients);
  }

  void read_again() {
    is_last_round_ = true;
    awaited_ = 1;
    read(last_);
    read_page({"/debug/watches"}, watches_);
    read_page({"/debug/space", "format=json"}, space_);
    end_step();
  }

  void end_step() {
    if (--awaited_ > 0) return;
    if (!call_error_.empty()) return done_(rpc::plain_error(503, call_error_));
    if (is_last_round_) {
      const doctor::Facts found = facts();
      return done_({.body = base::Rope(doctor::report_json(found, doctor::diagnose(found)))});
    }
    rpc::Loop& loop = host_.loop();
    loop.timers().start(timer_, loop.now_ns() + kExaminationInterval.count());
  }

  doctor::Facts facts() const {
    doctor::Facts found{.time_s = host_.loop().clock().wall_ns() / 1'000'000'000,
                        .interval = kExaminationInterval,
                        .cluster_id = list_.header.cluster_id,
                        .examiner = list_.header.member_id};
    for (const client::Member& listed : list_.members) {
      doctor::MemberFacts& member = found.members.emplace_back(doctor::facts_of(listed));
      if (!listed.clientURLs.empty()) member.endpoint = listed.clientURLs.front();
      if (member.id != found.examiner) continue;
      doctor::describe({.first = first_.reading(), .last = last_.reading()}, member);
      member.pages_error = base::trimmed(pages_error_);
      if (!pages_error_.empty()) continue;
      auto pages = doctor::debug_pages_of({first_.clients, last_.clients, watches_, space_});
      if (pages) member.pages = std::move(*pages);
      if (!pages) member.pages_error = pages.error().detail;
    }
    std::ranges::stable_sort(found.members, {}, &doctor::MemberFacts::name);
    return found;
  }

  Host& host_;
  const rpc::LocalClient local_;
  Host::OnPage done_;
  rpc::HttpRequest request_;
  int awaited_ = 1;  // Starting a round counts as a step, since answers may come at once.
  bool is_last_round_ = false;
  client::MemberListResponse list_;
  Round first_;
  Round last_;
  std::string watches_;
  std::string space_;
  std::string call_error_;
  std::string pages_error_;
  rpc::Timer timer_{[this] { read_again(); }};
  std::vector<Host::Work> works_;
};

}  // namespace

Host::Work examine_self(Host& host, const rpc::HttpRequest& request, const rpc::LocalClient& local,
                        Host::OnPage done) {
  auto examination = std::make_shared<SelfExamination>(host, request, local, std::move(done));
  examination->start();
  return examination;
}

}  // namespace etcd::console
