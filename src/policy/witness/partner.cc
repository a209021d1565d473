#include "policy/witness/partner.h"

#include <utility>

#include "policy/witness/storage.h"

namespace etcd::policy {

namespace {

Result<WitnessReply> witness_reply_in(const Result<node::PeerResponse>& response) {
  if (!response) return fail(response.error());
  if (response->status == 200) return parse_witness_reply(response->body);
  return fail(response->status == 404 ? Errc::kNotExist : Errc::kIo,
              "the other member has answered with the status " + std::to_string(response->status));
}

}  // namespace

void Partner::ask(WitnessRequest request, Done done) {
  request.cluster = member_.cluster_id;
  request.from = member_.id;
  const bool is_question = request.offer.empty() && request.race.empty();
  const auto view = member_.node.cluster();
  const cluster::Member* const partner = view->find(request.to);
  const auto take =
      member_.jobs.then([this, is_question, asked_at = member_.jobs.now(),
                         done = std::move(done)](const Result<node::PeerResponse>& response) {
        const Result<WitnessReply> reply = witness_reply_in(response);
        reply_ = reply ? std::optional(*reply) : std::nullopt;
        lacks_witness_ = !reply && reply.error().code == Errc::kNotExist;
        denies_the_pair_ = response && response->status == 412;
        report_ = reply ? reply->report : std::nullopt;
        if (denies_the_pair_) report_ = report_in_denial(response->body);
        if (reply && is_question) round_trip_ = member_.jobs.now() - asked_at;
        done(reply);
      });
  if (partner == nullptr) return take(Result<node::PeerResponse>(fail(Errc::kMemberNotFound)));
  const std::chrono::nanoseconds storage_time =
      is_question ? std::chrono::seconds(0) : WitnessStorage::kCallTimeout / 4;
  member_.ask({.urls = partner->peer_urls,
               .method = "POST",
               .target = std::string(kWitnessPath),
               .body = witness_request_json(request),
               .timeout = member_.election_timeout + storage_time},
              take);
}

}  // namespace etcd::policy
