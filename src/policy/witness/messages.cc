#include "policy/witness/messages.h"

#include "base/json_fields.h"
#include "ticket/store.h"

namespace etcd::policy {

namespace {

// A name becomes part of a path.
constexpr auto kTicketNameOrEmpty =
    base::valid_if([](const std::string& name) { return name.empty() || ticket::is_name(name); });

}  // namespace

struct Denial {
  std::optional<TicketReport> report;
};

void each_json_field(base::Is<TicketReport> auto& m, auto&& visit) {
  visit.if_set("ticket", m.ticket, kTicketNameOrEmpty);
  visit.if_set("barrier", m.barrier);
  visit("committed", m.committed);
  visit.if_set("isCold", m.is_cold);
  visit.if_set("hasLost", m.has_lost);
  visit.if_set("counter", m.counter);
}

void each_json_field(base::Is<WitnessRequest> auto& m, auto&& visit) {
  visit("cluster", m.cluster, base::kHexTextOrZero);
  visit("from", m.from, base::kHexTextOrZero);
  visit("to", m.to, base::kHexTextOrZero);
  visit.if_set("offer", m.offer, kTicketNameOrEmpty);
  visit.if_set("term", m.term);
  visit.if_set("barrier", m.barrier);
  visit.if_set("word", m.word, kTicketNameOrEmpty);
  visit.if_set("race", m.race, kTicketNameOrEmpty);
  visit.if_set("version", m.version);
  visit("report", m.report);
}

void each_json_field(base::Is<WitnessReply> auto& m, auto&& visit) {
  visit("word", m.word, base::valid_if(&ticket::is_name));
  visit.if_set("armedTicket", m.armed_ticket, kTicketNameOrEmpty);
  visit.if_set("isTicketOpen", m.is_ticket_open);
  visit.if_set("hasNote", m.has_note);
  visit.if_set("isStorageReady", m.is_storage_ready);
  visit.if_set("isStorageUnfit", m.is_storage_unfit);
  visit.if_set("hasStorageError", m.has_storage_error);
  visit.if_set("isUnhealthy", m.is_unhealthy);
  visit.if_set("delaysPairing", m.delays_pairing);
  visit.if_set("isMissing", m.is_missing);
  visit.if_set("isAccepted", m.is_accepted);
  visit("winner", m.winner, base::kHexTextOrZero);
  visit.if_set("error", m.error);
  visit("report", m.report);
}

void each_json_field(base::Is<Denial> auto& m, auto&& visit) {
  visit("report", m.report);
}

std::string witness_request_json(const WitnessRequest& request) {
  return base::json_text(request);
}
std::string witness_reply_json(const WitnessReply& reply) {
  return base::json_text(reply);
}
std::string denial_json(const TicketReport& report) {
  return base::json_text(Denial{report});
}

Result<WitnessRequest> parse_witness_request(std::string_view json) {
  return base::from_json<WitnessRequest>(json);
}

Result<WitnessReply> parse_witness_reply(std::string_view json) {
  return base::from_json<WitnessReply>(json);
}

std::optional<TicketReport> report_in_denial(std::string_view body) {
  return base::from_json<Denial>(body).value_or(Denial()).report;
}

}  // namespace etcd::policy
