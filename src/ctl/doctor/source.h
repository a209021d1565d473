// Source: one endpoint that the doctor examines, with all that it has answered so far.
//
// Owner: the collector, on the session's loop. No call waits: the owner runs the loop while
// is_busy().
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "ctl/session.h"
#include "doctor/facts.h"
#include "doctor/metrics_page.h"
#include "doctor/readings.h"
#include "reach/pages.h"

namespace etcd::doctor {

class Source {
 public:
  // `timeout` limits each request of a reading.
  Source(ctl::Session& session, std::string endpoint, std::unique_ptr<client::Client> client,
         Duration timeout)
      : session_(session),
        endpoint_(std::move(endpoint)),
        timeout_(timeout),
        client_(std::move(client)) {}
  Source(const Source&) = delete;
  Source& operator=(const Source&) = delete;

  void start_first_reading();
  // Does nothing if the first reading is empty.
  void start_last_reading();
  void start_hash(std::int64_t revision);
  bool is_busy() const { return awaited_ > 0 && !is_refused_; }

  // The owner does not wait for probes. `probes` must outlive the source.
  void probe_log(LogProbes& probes);
  void probe_read();

  const std::string& endpoint() const { return endpoint_; }
  client::Client& connection() const { return *client_; }
  const Reading& first() const { return first_; }
  const Reading& last() const { return last_; }
  // Returns 0 if it is unknown.
  std::uint64_t member_id() const;
  const client::Result<client::MemberListResponse>& member_list() const { return member_list_; }
  // Fills in all facts that come from this endpoint, except for the debug pages.
  void describe(MemberFacts& member) const;

 private:
  struct Download;
  using OnBody = std::function<void(Result<std::string>)>;

  void start_reading(Reading& reading);
  void download(const std::string& target, OnBody done);

  ctl::Session& session_;
  const std::string endpoint_;
  const Duration timeout_;
  int awaited_ = 0;
  // The client would keep trying to connect until its timeout, so the owner does not wait for it.
  bool is_refused_ = false;
  Reading first_;
  Reading last_;
  client::Result<client::MemberListResponse> member_list_ = tl::unexpected(client::Error{});
  std::optional<ClockOffset> clock_;
  std::optional<CertificateExpiry> certificate_;
  std::optional<KeySpaceHash> hash_;
  FlagsSeen flags_;

  bool is_probing_read_ = false;
  std::int64_t reads_ = 0;
  Duration fastest_read_ = Duration::max();
  Duration fastest_status_ = Duration::max();

  std::unique_ptr<client::Client> client_;
  std::vector<std::shared_ptr<Download>> downloads_;
};

}  // namespace etcd::doctor
