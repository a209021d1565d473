#include "policy/witness/messages.h"

#include "base/json_reader.h"
#include "base/json_writer.h"
#include "cluster/member.h"
#include "ticket/store.h"

namespace etcd::policy {

namespace {

Status read_message_id(const base::JsonReader& object, std::string_view key, std::uint64_t& id) {
  std::string text = "0";
  TRY(object.read(key, text));
  const auto parsed = cluster::parse_hex_id(text);
  if (!parsed) return fail(Errc::kInvalid, std::string(key) + " is not a hex number");
  id = *parsed;
  return {};
}

// A name becomes part of a path.
Status read_ticket_name(const base::JsonReader& object, std::string_view key, std::string& name) {
  TRY(object.read(key, name));
  if (name.empty() || ticket::is_name(name)) return {};
  return fail(Errc::kInvalid, std::string(key) + " is not a valid name");
}

void write_ticket_report(const std::optional<TicketReport>& report, base::JsonWriter& json) {
  if (!report) return;
  json.key("report");
  json.begin_object();
  json.field_if("ticket", report->ticket);
  json.field_if("barrier", report->barrier.value);
  json.field("committed", report->committed.value);
  json.field_if("isCold", report->is_cold);
  json.field_if("hasLost", report->has_lost);
  json.field_if("counter", report->counter);
  json.end_object();
}

Result<std::optional<TicketReport>> read_ticket_report(const base::JsonReader& message) {
  TRY_ASSIGN(const base::JsonReader object, message.object("report"));
  if (object.keys().empty()) return std::nullopt;
  TicketReport report;
  TRY(read_ticket_name(object, "ticket", report.ticket));
  TRY(object.read("barrier", report.barrier.value));
  TRY(object.read("committed", report.committed.value));
  TRY(object.read("isCold", report.is_cold));
  TRY(object.read("hasLost", report.has_lost));
  TRY(object.read("counter", report.counter));
  return report;
}

}  // namespace

std::string witness_request_json(const WitnessRequest& request) {
  base::JsonWriter json;
  json.begin_object();
  json.field("cluster", cluster::to_hex(request.cluster));
  json.field("from", cluster::to_hex(request.from));
  json.field("to", cluster::to_hex(request.to));
  json.field_if("offer", request.offer);
  json.field_if("term", request.term.value);
  json.field_if("barrier", request.barrier.value);
  json.field_if("word", request.word);
  json.field_if("race", request.race);
  json.field_if("version", request.version);
  write_ticket_report(request.report, json);
  return json.end_object().take();
}

Result<WitnessRequest> parse_witness_request(std::string_view json) {
  TRY_ASSIGN(const base::JsonReader object, base::JsonReader::parse(json));
  WitnessRequest request;
  TRY(read_message_id(object, "cluster", request.cluster.value));
  TRY(read_message_id(object, "from", request.from.value));
  TRY(read_message_id(object, "to", request.to.value));
  TRY(read_ticket_name(object, "offer", request.offer));
  TRY(object.read("term", request.term.value));
  TRY(object.read("barrier", request.barrier.value));
  TRY(read_ticket_name(object, "word", request.word));
  TRY(read_ticket_name(object, "race", request.race));
  TRY(object.read("version", request.version));
  TRY_ASSIGN(request.report, read_ticket_report(object));
  return request;
}

std::string witness_reply_json(const WitnessReply& reply) {
  base::JsonWriter json;
  json.begin_object();
  json.field("word", reply.word);
  json.field_if("armedTicket", reply.armed_ticket);
  json.field_if("isTicketOpen", reply.is_ticket_open);
  json.field_if("hasNote", reply.has_note);
  json.field_if("isStorageReady", reply.is_storage_ready);
  json.field_if("isStorageUnfit", reply.is_storage_unfit);
  json.field_if("hasStorageError", reply.has_storage_error);
  json.field_if("isUnhealthy", reply.is_unhealthy);
  json.field_if("delaysPairing", reply.delays_pairing);
  json.field_if("isMissing", reply.is_missing);
  json.field_if("isAccepted", reply.is_accepted);
  json.field("winner", cluster::to_hex(reply.winner));
  json.field_if("error", reply.error);
  write_ticket_report(reply.report, json);
  return json.end_object().take();
}

Result<WitnessReply> parse_witness_reply(std::string_view json) {
  TRY_ASSIGN(const base::JsonReader object, base::JsonReader::parse(json));
  WitnessReply reply;
  TRY(read_ticket_name(object, "word", reply.word));
  if (reply.word.empty()) return fail(Errc::kInvalid, "the reply has no word");
  TRY(read_ticket_name(object, "armedTicket", reply.armed_ticket));
  TRY(object.read("isTicketOpen", reply.is_ticket_open));
  TRY(object.read("hasNote", reply.has_note));
  TRY(object.read("isStorageReady", reply.is_storage_ready));
  TRY(object.read("isStorageUnfit", reply.is_storage_unfit));
  TRY(object.read("hasStorageError", reply.has_storage_error));
  TRY(object.read("isUnhealthy", reply.is_unhealthy));
  TRY(object.read("delaysPairing", reply.delays_pairing));
  TRY(object.read("isMissing", reply.is_missing));
  TRY(object.read("isAccepted", reply.is_accepted));
  TRY(read_message_id(object, "winner", reply.winner.value));
  TRY(object.read("error", reply.error));
  TRY_ASSIGN(reply.report, read_ticket_report(object));
  return reply;
}

std::string denial_json(const TicketReport& report) {
  base::JsonWriter json;
  json.begin_object();
  write_ticket_report(report, json);
  return json.end_object().take();
}

std::optional<TicketReport> report_in_denial(std::string_view body) {
  const auto object = base::JsonReader::parse(body);
  return object ? read_ticket_report(*object).value_or(std::nullopt) : std::nullopt;
}

}  // namespace etcd::policy
